#include "actors/edge/agent.hpp"

#include "actors/edge/stop_controls.hpp"
#include "tests/actors/edge/played_peer.hpp"
#include "tests/support/memory_store.hpp"

using namespace std::chrono_literals;

namespace overwatch::test {

/// The agent has no pools, so each attempt fails at once.
class EdgeAgentTest : public played_peer {
protected:
  /// Only what is synced survives.
  void boot(bool with_full_disk = false) {
    caf::anon_send_exit(subject, caf::exit_reason::kill);
    settle();
    db = db->lose_unsynced(memory_store::survival::none);
    db->fill_disk(with_full_disk);
    edge_agent_options x;
    x.db = db.get();
    x.identity = *open_edge_identity(edge_outbox{*db, 0}.values(), join_token{"join", "f", {"a:1"}, {}}, "van", "own");
    x.port = peer;
    x.uptime = [this] { return std::chrono::duration_cast<milliseconds>(time() - virtual_beginning); };
    x.clock = [this]() -> timestamp { return time() + clock_error; };
    subject = system_.spawn(edge_agent, std::move(x));
    settle();
  }

  void welcome(std::optional<edge_credential> renewed = {}) {
    receive(edge_welcome{{}, "van", time(), std::move(renewed)});
  }

  /// With a schedule that runs every 10 s from `start` on.
  void receive_charter(edge_charter x, std::chrono::seconds start = 0s) {
    auto& schedule = x.schedules.emplace_back();
    schedule.name = "sweep";
    schedule.created_at = virtual_beginning;
    schedule.handled = time();
    schedule.definition.interval = 10s;
    schedule.definition.starts_at = virtual_beginning + start;
    schedule.definition.task = {std::make_shared<task_spec>(), std::make_shared<const std::string>("{}")};
    edge_orders orders;
    orders.charter = std::make_shared<edge_charter>(std::move(x));
    receive(orders);
  }

  /// The attempts that have started, by the outcomes in the outbox.
  size_t runs() const { return edge_outbox{*db, 0}.next().size(); }

  void reconnect() {
    tell(subject, edge_hangup{connection, "closed"});
    advance(3s);
  }

  std::unique_ptr<memory_store> db = std::make_unique<memory_store>();
  milliseconds clock_error{0};
};

TEST_F(EdgeAgentTest, RepeatsAnOutcomeUntilItIsAcknowledgedAlsoAfterAPowerCut) {
  boot();
  welcome();
  edge_orders orders;
  orders.attempts.push_back({{std::make_shared<task_spec>(), nullptr}, {1, 1}, virtual_beginning, {}});
  receive(orders);
  const auto outcome = sent<edge_report>().entries.at(0).body;
  boot();
  welcome();
  EXPECT_EQ(sent<edge_report>().entries.at(0).body, outcome);
  orders = {};
  orders.acknowledged = true;
  receive(orders);
  boot();
  welcome();
  EXPECT_THAT(sent<edge_report>().entries, testing::IsEmpty());
}

TEST_F(EdgeAgentTest, UsesARenewedCredentialOnlyOnceItIsStored) {
  boot();
  db->fill_disk(true);
  welcome(edge_credential{"renewed", 1});
  reconnect();
  EXPECT_EQ(sent<edge_hello>().credential.secret, "own");
  db->fill_disk(false);
  advance(6s);
  reconnect();
  EXPECT_EQ(sent<edge_hello>().credential.secret, "renewed");
}

TEST_F(EdgeAgentTest, DialsWithAFullDiskOnlyIfItHasJoined) {
  boot(true);
  EXPECT_THAT(frames, testing::IsEmpty()) << "a restart would lose the secret that it joins with";
  boot();
  welcome();
  frames.clear();
  boot(true);
  EXPECT_EQ(sent<edge_hello>().node, "van");
}

TEST_F(EdgeAgentTest, APausedTaskTypeHoldsItsSchedulesAlsoOfflineAndAfterARestart) {
  boot();
  welcome();
  edge_charter paused;
  paused.paused_types = {"user_task"};
  receive_charter(paused);
  advance(25s);
  boot();
  advance(60s);
  EXPECT_EQ(runs(), 0U);
  welcome();
  receive_charter({});
  EXPECT_EQ(runs(), 1U);
}

TEST(EdgeCharterTest, APausedTenantHoldsBackOnlyItsOwnTasks) {
  stop_controls controls;
  EXPECT_TRUE(controls.set("paused_tenants.acme", "1"));
  edge_charter sent;
  controls.add_to(sent, "van");
  edge_charter received;
  ASSERT_TRUE(decode(encode(sent), received));
  task_spec task;
  EXPECT_FALSE(received.holds_back(task));
  task.fairness_key = "acme";
  EXPECT_TRUE(received.holds_back(task));
}

TEST_F(EdgeAgentTest, TheWaitingRunOfADeletedScheduleIsReportedAsCancelled) {
  boot();
  welcome();
  edge_charter paused;
  paused.held = true;
  receive_charter(paused);
  advance(15s);
  edge_orders resumed;
  resumed.charter = std::make_shared<edge_charter>();
  receive(resumed);
  ASSERT_EQ(runs(), 1U);
  edge_run_request run;
  ASSERT_TRUE(decode(sent<edge_report>().entries.at(0).body, run));
  EXPECT_EQ(run.task->state.status, task_status::cancelled);
  EXPECT_EQ(run.task->state.fence.attempt, 0U);
}

TEST_F(EdgeAgentTest, ARefusedNodeOffersItsTokenAgainUnlessItWasRemoved) {
  boot();
  welcome();
  reconnect();
  EXPECT_EQ(sent<edge_hello>().token, "");
  edge_welcome refusal;
  refusal.refusal = {ec::invalid, {}, "unknown credential"};
  receive(refusal);
  boot();
  EXPECT_EQ(sent<edge_hello>().token, "join");
  EXPECT_TRUE(sent<edge_hello>().rejoins);
  refusal.removed = true;
  receive(refusal);
  boot();
  EXPECT_EQ(sent<edge_hello>().token, "");
}

TEST_F(EdgeAgentTest, AfterAStartItsOwnWorkWaitsForOrdersButNotForever) {
  boot();
  welcome();
  receive_charter({}, 5s);
  boot();
  advance(9s);
  EXPECT_EQ(runs(), 0U);
  advance(2s);
  EXPECT_EQ(runs(), 1U);
}

TEST_F(EdgeAgentTest, ARefusedNodeStartsNothingAndARemovedOneForgetsItsSchedules) {
  boot();
  welcome();
  receive_charter({}, 20s);
  reconnect();
  edge_welcome refusal;
  refusal.refusal = {ec::invalid, {}, "unknown credential"};
  receive(refusal);
  boot();
  advance(60s);
  EXPECT_EQ(runs(), 0U);
  EXPECT_EQ(edge_outbox(*db, 0).values().count("schedule/orders/sweep"), 1U);
  refusal.removed = true;
  receive(refusal);
  EXPECT_EQ(edge_outbox(*db, 0).values().count("schedule/orders/sweep"), 0U);
}

TEST_F(EdgeAgentTest, SchedulesFollowTheClockOfTheCluster) {
  clock_error = 3h;
  boot();
  welcome();
  receive_charter({}, 60s);
  advance(55s);
  EXPECT_EQ(runs(), 0U);
  advance(6s);
  EXPECT_EQ(runs(), 1U);
}

TEST_F(EdgeAgentTest, WithAFullDiskAnAttemptStartsOnceTheClusterKnowsOfIt) {
  boot();
  welcome();
  db->fill_disk(true);
  edge_orders orders;
  orders.attempts.push_back({{std::make_shared<task_spec>(), nullptr}, {1, 1}, virtual_beginning, {}});
  receive(orders);
  EXPECT_EQ(sent<edge_report>().disk_full, true);
  EXPECT_THAT(sent<edge_report>().entries, testing::IsEmpty());
  edge_charter consent;
  consent.knows_full_disk = true;
  receive_charter(consent, 60s);
  EXPECT_EQ(sent<edge_report>().entries.size(), 1U);
}

TEST_F(EdgeAgentTest, LogsInAgainWhenItsClockIsSet) {
  clock_error = -48h;
  boot();
  welcome();
  clock_error = {};
  advance(8s);
  EXPECT_THAT(hangups, testing::ElementsAre("the clock of this node was set"));
  EXPECT_GE(sent<edge_hello>().clock, virtual_beginning);
}

} // namespace overwatch::test
