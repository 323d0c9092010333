#include "actors/front/actor_probe.hpp"

#include "actors/seams/actor_list.hpp"
#include "tests/support/deterministic_node.hpp"

#include <gmock/gmock.h>

#include <algorithm>

namespace overwatch::test {

class ActorProbeTest : public deterministic_node {
protected:
  actor_group group_of(const std::string& kind) {
    auto response = self_->request(caf::actor_cast<caf::actor>(gateway_handle), caf::infinite, actors_request{});
    settle();
    advance(actor_probe_limit);
    const auto groups = receive_reply<actors_reply>(response).groups;
    const auto found = std::ranges::find_if(groups, [&](const auto& x) { return x.kind == kind; });
    return found == groups.end() ? actor_group{} : *found;
  }
};

TEST_F(ActorProbeTest, ActorsOfOneKindAreOneGroupBelowTheirSupervisor) {
  start();
  EXPECT_EQ(group_of("root").depth, 0U);
  EXPECT_EQ(group_of("replica_host").depth, 1U);
  const auto readers = group_of("task_reader");
  EXPECT_EQ(readers.depth, 2U);
  EXPECT_EQ(readers.count, 2U);
  EXPECT_THAT(readers.serves, testing::ElementsAre("partition 0"));
  EXPECT_EQ(readers.unanswered, 0U);
}

TEST_F(ActorProbeTest, ARestartIsCountedAndTheFailedActorIsGone) {
  start();
  caf::anon_send_exit(links.metrics, caf::exit_reason::kill);
  settle();
  EXPECT_EQ(group_of("metrics").restarts, 1U);
  EXPECT_EQ(group_of("metrics").count, 1U);
  EXPECT_EQ(group_of("event_hub").restarts, 0U);
}

TEST_F(ActorProbeTest, AnActorThatDoesNotAnswerIsNamedAndGetsOnlyOneProbe) {
  start();
  const caf::scoped_actor stuck{system_, true};
  const caf::scoped_actor working{system_, true};
  list_actor(nullptr, caf::actor_cast<caf::strong_actor_ptr>(stuck), {"stuck", "orders"});
  list_actor(nullptr, caf::actor_cast<caf::strong_actor_ptr>(working), {"working", {}, true});
  EXPECT_THAT(group_of("stuck").silent_for, testing::ElementsAre("orders"));
  EXPECT_EQ(group_of("stuck").unanswered, 1U);
  EXPECT_EQ(group_of("working").unanswered, 0U);
  EXPECT_EQ(group_of("working").busy, 1U);
  EXPECT_EQ(stuck->mailbox().size(), 1U);
}

} // namespace overwatch::test
