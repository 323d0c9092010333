#include "actors/scheduling/explanation.hpp"

#include "actors/seams/notification.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/vehicle.hpp"
#include "tests/actors/scheduling/played_fleet.hpp"

using namespace std::chrono_literals;

namespace overwatch::test {

/// What people are told of a task: of what the scheduler goes by, which the test sets up.
class ExplanationTest : public played_fleet {
protected:
  static captured_files::links no_nodes() {
    captured_files::links x;
    x.is_there = [](const std::string&) { return false; };
    x.hold = [](const std::string&, const task_id&, bool) {};
    return x;
  }

  task_record queued(const std::function<void(task_spec&)>& change = {}) {
    auto task = spec(1);
    if (change)
      change(*task);
    task_record x;
    x.spec = *task;
    x.state.status = task_status::queued;
    return x;
  }

  why_reply why(const task_record& x) {
    return explain(x, {nodes, waiting, running, files, parents, still, now, clock});
  }

  timestamp now{1'700'000'000s};
  time_point clock{};
  standstill still = standstill::none;
  clock_record corrections;
  waiting_tasks waiting{{}};
  attempts running{{}, nodes, talk, {}};
  captured_files files{{0, 1, 60s, [this] { return now; }, [this] { return clock; }}, corrections, no_nodes()};
  remote_parents parents{{}};
};

TEST_F(ExplanationTest, EachObstacleOfAQueuedTaskHasItsKind) {
  auto task = queued();
  EXPECT_EQ(why(task).kind, wait_kind::handler_missing);
  auto& pool = add_pool("here", 1);
  EXPECT_EQ(why(task).kind, wait_kind::turn);
  EXPECT_EQ(why(queued([](task_spec& x) { x.placement.node = "far"; })).kind, wait_kind::placement);
  EXPECT_EQ(why(queued([](task_spec& x) { x.resources.memory_mb = 9'999; })).kind, wait_kind::resources);
  nodes.take(pool, {});
  auto reply = why(task);
  EXPECT_EQ(reply.kind, wait_kind::slot);
  EXPECT_EQ(reply.data["slots"], "1");
  EXPECT_EQ(reply.data["busy"], "1");
  nodes.drain("here", std::nullopt);
  reply = why(task);
  EXPECT_EQ(reply.kind, wait_kind::placement);
  EXPECT_EQ(reply.data["draining"], "here");
}

TEST_F(ExplanationTest, AVehicleThatNoNodeHasIsNamed) {
  auto task = queued([](task_spec& x) {
    x.task_type = vehicle_task_type;
    x.placement.labels = {{label_of_vehicle("van"), std::string{vehicle_label_value}}};
  });
  auto reply = why(task);
  EXPECT_EQ(reply.kind, wait_kind::placement);
  EXPECT_EQ(reply.sentence.find("No available node has the vehicle van"), 0u) << reply.sentence;
}

TEST_F(ExplanationTest, ATypeMayHaveNoSlots) {
  add_pool("here", 0);
  auto reply = why(queued());
  EXPECT_EQ(reply.kind, wait_kind::slot);
  EXPECT_NE(reply.sentence.find("no slots"), std::string::npos) << reply.sentence;
}

TEST_F(ExplanationTest, NothingStartsForAReason) {
  add_pool("here", 1);
  still = standstill::stopped;
  EXPECT_EQ(why(queued()).kind, wait_kind::pause);
  EXPECT_EQ(why(queued([](task_spec& x) { x.task_type = notification_type; })).kind, wait_kind::handler_missing)
    << "people are told all the same";
  still = standstill::disk_full;
  EXPECT_EQ(why(queued()).kind, wait_kind::disk);
}

TEST_F(ExplanationTest, ShareThatIsUsedUpIsSaid) {
  auto& pool = add_pool("here", 8);
  pool.shared = true;
  nodes.update(slot_share{"here", 1, 1, 8, {{"noop", "noop", 1}}}, nullptr);
  nodes.take(pool, {});
  auto reply = why(queued());
  EXPECT_EQ(reply.kind, wait_kind::slot);
  EXPECT_EQ(reply.data["share"], "1");
}

TEST_F(ExplanationTest, TokensAreExpectedInSeconds) {
  auto task = queued();
  task.state.waits_for = wait_reason{wait_cause::rate, "mail"}.text();
  applied_entry entry;
  entry.rate_waits = {{task.state.waits_for, now + 4s, {"mail", 1, 10s}}};
  waiting.follow(entry);
  auto reply = why(task);
  EXPECT_EQ(reply.kind, wait_kind::rate);
  EXPECT_EQ(reply.data["name"], "mail");
  EXPECT_EQ(std::stod(reply.data["seconds"]), 4);
}

TEST_F(ExplanationTest, ParentsInOtherPartitionsAreNamed) {
  task_id parent{7, 1ULL << 46};
  parents.add(parent, clock);
  auto task = queued([&](task_spec& x) { x.depends_on = {parent, {8, 1}}; });
  task.state.status = task_status::pending;
  task.state.waits_for = "parents";
  task.state.parents_left = 2;
  EXPECT_EQ(why(task).data["elsewhere"], to_string(parent));
}

TEST_F(ExplanationTest, RunningTaskMayWaitForItsNode) {
  auto& pool = add_pool("far");
  running.start({1, 1}, pool, {});
  running.follow(started(spec(1), pool));
  auto task = queued();
  task.state = started(spec(1), pool).state;
  EXPECT_EQ(why(task).kind, wait_kind::nothing);
  auto gone = nodes.remove(pool.who);
  running.remove(*gone, clock);
  EXPECT_EQ(why(task).kind, wait_kind::node);
  files.restore({1, 1}, {"far"}, [](captured_files::result, const std::string&, const auto&) {});
  clock += 20s;
  auto reply = why(task);
  EXPECT_EQ(reply.data["node"], "far");
  EXPECT_EQ(reply.data["seconds"], "40") << "then the rollback has failed";
}

} // namespace overwatch::test
