// The node stays usable while it rebuilds the lock queues after an upgrade.

#include "config/log/long_work.hpp"
#include "tests/actors/scheduling/control_node.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

class LockRebuildTest : public control_node {
protected:
  static constexpr size_t backlog = 2'500;

  void SetUp() override {
    scheduling.needed_format = [](const command&) { return first_format; }; // to write the log of an earlier release
    start();
    propose(setting_command{std::string{format_setting}, std::to_string(line_names_format - 1)});
  }

  // The node begins to stop in the moment in which the format is raised.
  void interrupt_rebuild() {
    tasks = submit_many(backlog, [](task_spec& x, size_t n) {
      x.resources.exclusive = {"from" + std::to_string(n % 7), "to" + std::to_string(n % 11)};
    });
    format_report upgraded;
    upgraded.common = line_names_format;
    caf::anon_send(links.scheduler, upgraded);
    caf::anon_send(links.scheduler, caf::leave_atom::value);
    ask<scheduler_status>(links.scheduler, settle_request{});
  }

  static std::vector<std::string> unfinished_work() {
    return list_long_work(long_work::effect::in_background, std::chrono::seconds{0});
  }

  std::string reason(const task_id& id) { return ask<why_reply>(gateway_handle, why_request{id}).sentence; }

  void accept_writes() {
    caf::anon_send(caf::actor_cast<caf::actor>(links.scheduler), caf::open_atom::value);
    settle();
  }

  std::vector<task_id> tasks;
};

TEST_F(LockRebuildTest, AStopLeavesTheRebuildToTheNextStart) {
  interrupt_rebuild();
  EXPECT_THAT(unfinished_work(), SizeIs(1));
  crash(memory_store::survival::all);
  start();
  EXPECT_THAT(unfinished_work(), IsEmpty());
  EXPECT_THAT(run_all(offer("noop", 8)), SizeIs(backlog));
}

TEST_F(LockRebuildTest, ALeaderThatAcceptsWritesAgainFinishesTheRebuild) {
  interrupt_rebuild();
  EXPECT_THAT(unfinished_work(), SizeIs(1));
  accept_writes();
  EXPECT_THAT(unfinished_work(), IsEmpty());
}

TEST_F(LockRebuildTest, WhyNamesTheRebuildUntilItEnds) {
  interrupt_rebuild();
  EXPECT_THAT(reason(tasks.back()), HasSubstr("lock queues are being rebuilt"));
  accept_writes();
  EXPECT_THAT(reason(tasks.back()), Not(HasSubstr("rebuilt")));
}

TEST_F(LockRebuildTest, WhyNamesTheHolderForTheOnlyQueuedTaskOfALock) {
  const auto reports = submit_many(2, [](task_spec& x, size_t) { x.resources.exclusive = {"report"}; });
  ASSERT_THAT(take_assigned(offer("noop", 1)), SizeIs(1));
  interrupt_rebuild();
  EXPECT_THAT(reason(tasks.back()), HasSubstr("rebuilt"));
  EXPECT_THAT(reason(reports.back()), HasSubstr("report"));
  EXPECT_THAT(reason(reports.back()), Not(HasSubstr("rebuilt")));
}

} // namespace

} // namespace overwatch::test
