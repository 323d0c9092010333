#include "actors/state/documents/edge_documents.hpp"
#include "tests/actors/scheduling/played_fleet.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;

namespace overwatch::test {

/// Edge nodes in `fleet`, `attempts`, `ready_queue` and the state machine.
class EdgeSchedulingTest : public played_fleet {
protected:
  fleet::pool& connect(const std::string& node, bool any_work = false, timestamp remembers_since = {}) {
    edge_offer x{{{}, node, 4, true, edge_worker(600s)}, {node, 4, 1, 1, {{"fleet", "vans"}}}, {"noop"}, 1, any_work};
    x.remembers_since = remembers_since;
    auto& added = nodes.put({}, {++last_pool, {}}, x);
    nodes.update(added, x.pool);
    return added;
  }

  /// The session is asked what its node holds, and answers.
  attempts::outcomes agree(fleet::pool& session, std::vector<held_attempt> held = {}) {
    pool_offer x;
    x.held = std::move(held);
    running.agree(session, x);
    x.heard = {7, 1'000};
    return running.agree(session, x);
  }

  held_attempt run(uint64_t n, fleet::pool& on, std::vector<std::string> names = {}) {
    auto task = spec(n);
    task->resources.exclusive = std::move(names);
    running.start(task->id, on, {});
    running.follow(started(task, on));
    talk.send_entry();
    return {task->id, {1, 1}};
  }

  void disconnect(const fleet::pool& session) {
    EXPECT_THAT(running.remove(*nodes.remove(fleet::address{session.who}), clock), testing::IsEmpty());
  }

  fleet::pool* place(task_placement where, const std::string& task_type = "noop") {
    auto task = spec(1);
    task->placement = std::move(where);
    return nodes.free_pool(task_type, ready_key_of(*task, {}));
  }

  time_point clock{};
  attempts running{{5s, 3}, nodes, talk, {}};
};

TEST_F(EdgeSchedulingTest, ANodeTakesOnlyWorkOfItsTypesThatIsPlacedOnIt) {
  auto& van = connect("van");
  agree(van);
  EXPECT_EQ(place({"van", {}}), &van);
  EXPECT_EQ(place({{}, {{"fleet", "vans"}}}), &van);
  EXPECT_EQ(place({}), nullptr);
  EXPECT_EQ(place({{}, {{"fleet", "kiosks"}}}), nullptr);
  EXPECT_EQ(place({"van", {}}, "other"), nullptr);
}

TEST_F(EdgeSchedulingTest, ServersGoBeforeNodesThatTakeAnyWork) {
  auto& van = connect("van", true);
  agree(van);
  auto& server = add_pool("here", 1);
  EXPECT_EQ(place({}), &server);
  nodes.take(server, {});
  EXPECT_EQ(place({}), &van);
}

TEST_F(EdgeSchedulingTest, AttemptsWaitForTheAllowanceAndLongerWithAClusterWideName) {
  auto& van = connect("van");
  const auto plain = run(1, van);
  run(2, van, {"door"});
  disconnect(van);
  EXPECT_THAT(running.take_lost(clock + 599s), testing::IsEmpty());
  EXPECT_THAT(running.take_lost(clock + 689s), testing::ElementsAre(testing::Field(&attempt_outcome::id, plain.id)));
  EXPECT_EQ(running.take_lost(clock + 690s).size(), 2U);
}

TEST_F(EdgeSchedulingTest, ANewSessionKeepsWhatItNamesAndTheRestIsRequeued) {
  auto& van = connect("van");
  const auto received = run(1, van);
  const auto missed = run(2, van);
  disconnect(van);
  auto& again = connect("van");
  const auto gone = agree(again, {received});
  ASSERT_EQ(gone.size(), 1U);
  EXPECT_EQ(gone[0].id, missed.id);
  EXPECT_TRUE(gone[0].requeue);
  EXPECT_EQ(running.find(received.id)->pool, &again);
}

TEST_F(EdgeSchedulingTest, APinnedCommandWithOneAttemptRunsAgainOnlyIfItNeverBegan) {
  auto& van = connect("van");
  auto task = spec(1);
  task->task_type = "user_task";
  task->placement.node = "van";
  running.start(task->id, van, {});
  running.follow(started(task, van));
  talk.send_entry();
  auto runs_again = [this](const attempt_outcome& x) {
    const auto command = running.finish(x, rollback_status::none, {}, {}, [] { return 0.5; });
    return command.requeue || command.retry_at;
  };
  disconnect(van);
  EXPECT_FALSE(runs_again(running.take_lost(clock + 600s).at(0)));
  auto& same = connect("van");
  auto unreceived = agree(same).at(0);
  EXPECT_TRUE(runs_again(unreceived));
  unreceived.started_at = timestamp{};
  EXPECT_FALSE(runs_again(unreceived)) << "a stop of the node has interrupted it";
  disconnect(same);
  EXPECT_FALSE(runs_again(agree(connect("van", false, timestamp{1s})).at(0))) << "a copy of the node has connected";
}

TEST_F(EdgeSchedulingTest, ADisconnectBeforeTheStartDoesNotCountAgainstTheTask) {
  auto& van = connect("van");
  const auto start = started(spec(1), van);
  running.start(start.spec->id, van, {});
  disconnect(van);
  EXPECT_TRUE(running.follow(start).at(0).requeue);
}

TEST_F(EdgeSchedulingTest, ANodeCannotClaimTheAttemptsOfOthers) {
  auto& van = connect("van");
  auto& server = add_pool("here");
  const auto of_van = run(1, van);
  const auto of_server = run(2, server);
  agree(connect("kiosk"), {of_van, of_server});
  EXPECT_EQ(running.find(of_van.id)->pool, &van);
  EXPECT_EQ(running.find(of_server.id)->pool, &server);
  EXPECT_EQ(running.find_on_edge(of_van.id, 1, "kiosk"), nullptr);
  EXPECT_EQ(running.find_on_edge(of_server.id, 1, "here"), nullptr);
}

TEST_F(EdgeSchedulingTest, AParkedTaskStartsOnlyAfterItsPromotion) {
  played_partition x;
  x.apply({submit(1), park_command{id_of(1), "van"}});
  x.flush();
  x.crash();
  EXPECT_EQ(x.waits_for(1), "node:van");
  EXPECT_FALSE(x.starts(1));
  x.apply({promote_command{id_of(1)}});
  EXPECT_TRUE(x.starts(1));
  EXPECT_EQ(x.code(park_command{id_of(1), "van"}), ec::conflict);
}

} // namespace overwatch::test
