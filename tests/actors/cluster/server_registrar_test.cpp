#include "actors/cluster/server_registrar.hpp"

#include "tests/support/virtual_actors.hpp"

#include <caf/event_based_actor.hpp>
#include <gmock/gmock.h>

using namespace std::chrono_literals;

namespace overwatch::test {

class ServerRegistrarTest : public virtual_actors {
protected:
  void TearDown() override { end_actors(); }

  /// Plays the router and the replicas of two partitions, whose leaders have committed 10 and 20 entries.
  caf::behavior play() {
    return {
      [this](const cluster_request& x) {
        cluster_status result;
        auto& group = result.partitions.emplace_back();
        group.committed = x.confirmed == control_partition ? 10 : 20;
        group.members.push_back({"a", 1, is_voter, 0, {}});
        return result;
      },
      [this](const group_request&) {
        group_status result;
        result.applied = applied;
        return result;
      },
      [this](const put_edge_document_request& x) {
        stored.push_back(x.name);
        return edge_receipt{};
      },
    };
  }

  bool is_voter = false;
  uint64_t applied = 20;
  std::vector<std::string> stored;
};

TEST_F(ServerRegistrarTest, StoresTheRecordOnceTheServerVotesAndHasCaughtUpEverywhere) {
  const auto peer = keep(system_.spawn([this] { return play(); }));
  const auto replica = caf::actor_cast<replica_actor>(peer);
  keep(
    spawn_server_registrar(system_, {"a", 1, {}, caf::actor_cast<partition_gateway_actor>(peer), {replica, replica}}));
  advance(3s, 1s);
  is_voter = true;
  applied = 19;
  advance(3s, 1s);
  EXPECT_THAT(stored, testing::IsEmpty());
  applied = 20;
  advance(30s, 1s);
  EXPECT_THAT(stored, testing::ElementsAre("member/a"));
}

} // namespace overwatch::test
