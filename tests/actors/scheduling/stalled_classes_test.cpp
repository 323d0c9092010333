// The time for which runnable tasks have had no worker that fits them.

#include "actors/state/documents/stall_setting.hpp"
#include "actors/state/values/paused_types.hpp"
#include "messages/heady_task.hpp"
#include "tests/actors/scheduling/control_node.hpp"

#include <gmock/gmock.h>

#include <algorithm>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

class StalledClassesTest : public control_node {
protected:
  void SetUp() override {
    replication.standalone = true; // it has the newest format at once
    start();
  }

  // In whole minutes, by the name of the oldest task.
  std::map<std::string, int64_t> stalls() {
    std::map<std::string, int64_t> result;
    for (const auto& x : ask<type_health_reply>(gateway_handle, type_health_request{.with_stalls = true}).stalled)
      result[get(x.task).spec.name] = std::chrono::floor<std::chrono::minutes>(x.duration).count();
    return result;
  }

  // Checks before and after, as the monitor does.
  std::map<std::string, int64_t> stalls_after(std::chrono::minutes duration) {
    stalls();
    advance(duration + 1s, 5s);
    return stalls();
  }

  bool has_stall_setting() {
    const auto all = ask<scheduler_status>(links.scheduler, scheduler_status_request{}).settings;
    return std::ranges::any_of(all, [](const auto& x) { return x.first.starts_with(stalled_since.name); });
  }
};

TEST_F(StalledClassesTest, OnlyTasksThatNoWorkerFitsAreStalled) {
  offer("noop", 1);
  submit("running");
  submit("behind a busy worker");
  submit("on a GPU", [](task_spec& x) { x.placement.labels = {{"gpu", "yes"}}; });
  submit("unserved", [](task_spec& x) { x.task_type = "nobody"; });
  EXPECT_THAT(stalls_after(2min), ElementsAre(Pair("on a GPU", 2), Pair("unserved", 2)));
}

TEST_F(StalledClassesTest, PausedDelayedPlacedAndHeadyTasksAreNotStalled) {
  propose(setting_command{std::string{paused_types_setting} + "other", "1"});
  submit("paused", [](task_spec& x) { x.task_type = "other"; });
  submit("delayed", [this](task_spec& x) { x.scheduled_at = time() + 1h; });
  submit("placed", [](task_spec& x) { x.placement.node = "away"; });
  submit("driven", [](task_spec& x) { x.context[heady_created_entry] = "pending"; });
  EXPECT_THAT(stalls_after(2min), IsEmpty());
  submit("behind a driven one");
  EXPECT_THAT(stalls_after(2min), ElementsAre(Pair("behind a driven one", 2)));
}

TEST_F(StalledClassesTest, AStallIsNoOlderThanItsOldestTask) {
  const auto first = submit("first").id;
  stalls_after(3min);
  submit("second");
  propose(cancel_command{first, {}});
  EXPECT_THAT(stalls_after(1min), ElementsAre(Pair("second", 1)));
}

TEST_F(StalledClassesTest, AWorkerThatComesAndGoesBetweenTwoChecksEndsTheStall) {
  submit("taken", [](task_spec& x) { x.importance = priority::critical; });
  submit("left");
  stalls_after(3min);
  caf::anon_send_exit(offer("noop", 1), caf::exit_reason::kill);
  settle();
  EXPECT_EQ(stalls_after(1min).at("left"), 1);
}

TEST_F(StalledClassesTest, ANewLeaderContinuesAStallUntilAWorkerFits) {
  submit("old");
  stalls_after(3min);
  EXPECT_TRUE(has_stall_setting());
  for (const auto& [name, value] : ask<settings_reply>(gateway_handle, settings_request{}).values)
    EXPECT_FALSE(name.starts_with(stalled_since.name));
  crash(memory_store::survival::none);
  start();
  EXPECT_THAT(stalls_after(1min), ElementsAre(Pair("old", 4)));
  offer("noop", 1);
  EXPECT_THAT(stalls(), IsEmpty());
  EXPECT_FALSE(has_stall_setting());
}

TEST_F(StalledClassesTest, ABacklogThatHadAWorkerIsNotStalledByARestart) {
  offer("noop", 1);
  submit("running");
  submit("backlog");
  stalls_after(3min);
  crash(memory_store::survival::none);
  start();
  EXPECT_THAT(stalls(), ElementsAre(Pair("backlog", 0)));
}

} // namespace

} // namespace overwatch::test
