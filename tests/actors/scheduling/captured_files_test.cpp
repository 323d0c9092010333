#include "actors/scheduling/captured_files.hpp"

#include "messages/compensation.hpp"

#include <caf/sec.hpp>
#include <gtest/gtest.h>

#include <set>

using namespace std::chrono_literals;

namespace overwatch::test {

/// The test answers for the snapshotters, and for the log.
class CapturedFilesTest : public ::testing::Test {
protected:
  using result = captured_files::result;
  using reply = std::function<void(caf::expected<restore_reply>)>;

  captured_files::links play() {
    captured_files::links x;
    x.is_there = [this](const std::string& node) { return there.count(node) > 0; };
    x.restore = [this](const std::string&, const task_id&, reply then) { asked.push_back(std::move(then)); };
    x.release = [this](const std::string&, const release_snapshot& what) { released.push_back(what); };
    x.list = [this](const std::string&, const auto& then) { then(stored); };
    x.since = [this](const std::string&, const auto& then) { then(has_snapshots_since); };
    x.later_changes = [this](const std::string&, const task_id&, const auto& then) { then(later); };
    x.hold = [this](const std::string&, const task_id&, bool is_held) { holds = is_held ? 1 : 0; };
    x.presence_of = [](const std::string&) { return node_presence::away; };
    x.undo = [this](const std::string&, const undo_request& what, const auto& then) {
      undone.push_back(what);
      then(decided);
    };
    x.look_up = [this](const task_id& id, const auto& then) {
      if (auto found = tasks.find(id); found != tasks.end())
        then(found->second);
      else
        then(make_error(ec::not_found, "there is no such task"));
    };
    return x;
  }

  void restore(captured_files::attempt of = {"far"}) {
    subject.restore(id, std::move(of), [this](result how, const std::string& message, const auto& /*verdict*/) {
      ended = how;
      said = message;
    });
  }

  static restore_reply restored() { return {{}, true, {0, 1, 0, 0}}; }

  const task_id id{1, 1};
  std::set<std::string> there{"far"};
  std::vector<reply> asked;
  std::vector<release_snapshot> released;
  stored_snapshots stored;
  later_changes_reply later;
  std::vector<undo_request> undone;
  undo_reply decided;
  std::map<task_id, task_record> tasks;
  std::optional<result> ended;
  timestamp has_snapshots_since{};
  int holds = 0;
  std::string said;
  timestamp now{1'700'000'000s};
  captured_files::time_point steady{};
  clock_record clock;
  captured_files subject{{0, 1, 60s, [this] { return now; }, [this] { return steady; }}, clock, play()};
};

TEST_F(CapturedFilesTest, FilesArePutBackWhereTheyWereCaptured) {
  restore();
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_TRUE(subject.find(id));
  asked[0](restored());
  EXPECT_EQ(ended, result::restored);
  EXPECT_TRUE(subject.empty());
}

TEST_F(CapturedFilesTest, OnlyARestoreByHandErasesLastingChanges) {
  const task_id workflow{9, 1};
  const task_id own{2, 1};
  const task_id reverted{3, 1};
  const task_id unreported{4, 1};
  tasks[own].spec.workflow = workflow;
  tasks[reverted].state.rollback = rollback_status::done;
  tasks[own].state.status = tasks[reverted].state.status = task_status::completed;
  captured_files::attempt completed{"far", {}, true, false, true, true, workflow};
  later.tasks = {own, reverted};
  restore(completed);
  EXPECT_EQ(asked.size(), 1u);

  later.tasks.push_back(unreported);
  restore(completed);
  EXPECT_EQ(ended, result::refused);
  EXPECT_NE(said.find("of task " + to_string(unreported)), std::string::npos) << said;

  completed.is_automatic = false;
  restore(completed);
  ASSERT_EQ(asked.size(), 2u);
  asked[1](restored());
  EXPECT_EQ(ended, result::restored);
  EXPECT_NE(said.find("erased the later changes of task " + to_string(unreported)), std::string::npos) << said;
}

TEST_F(CapturedFilesTest, TheNodeDecidesARestoreThatIsNotPrompt) {
  const task_id compensating{2, 1};
  tasks[compensating].spec.further.set(compensates, task_id{3, 1});
  later.tasks = {compensating, {4, 1}};
  decided.verdict = undo_verdict{undo_outcome::superseded, "nothing is left"};
  restore({"far", {}, true, false, true, true, {}, undo_cause::cancel});
  EXPECT_EQ(ended, result::restored);
  EXPECT_EQ(said, "nothing is left");
  ASSERT_EQ(undone.size(), 1U);
  EXPECT_EQ(undone[0].cause, undo_cause::cancel);
  EXPECT_EQ(undone[0].compensated, std::vector{compensating});

  restore();
  EXPECT_EQ(asked.size(), 1U) << "a prompt one restores the whole scope";
  decided = {};
  there.clear();
  subject.put_off("far");
  there = {"far"};
  subject.look();
  EXPECT_EQ(undone.size(), 2U) << "it has become late";
}

TEST_F(CapturedFilesTest, AWorkflowFromBeforeTheUpgradeRestoresItsWholeScope) {
  restore({"far", {}, true, false, true, true, {9, 1}, undo_cause::failure, true});
  EXPECT_TRUE(undone.empty());
  EXPECT_EQ(asked.size(), 1U);
}

TEST_F(CapturedFilesTest, NodeThatIsAwayIsWaitedFor) {
  there.clear();
  restore();
  subject.look();
  EXPECT_TRUE(asked.empty());
  there = {"far"};
  subject.look();
  ASSERT_EQ(asked.size(), 1u);
  subject.look();
  EXPECT_EQ(asked.size(), 1u) << "once";
  asked[0](restored());
  EXPECT_EQ(ended, result::restored);
}

TEST_F(CapturedFilesTest, NodeThatGoesAwayMeanwhileIsAskedAgain) {
  restore();
  asked[0](make_error(caf::sec::request_receiver_down));
  EXPECT_FALSE(ended);
  subject.look();
  ASSERT_EQ(asked.size(), 2u);
  subject.put_off("far"); // it was started again
  asked[1](restored());
  EXPECT_FALSE(ended) << "that was its life before";
  subject.look();
  asked[2](restored());
  EXPECT_EQ(ended, result::restored);
}

TEST_F(CapturedFilesTest, RestoreIsOverdueWhenTheNodeStaysAway) {
  there.clear();
  restore();
  steady += 59s;
  subject.look();
  EXPECT_FALSE(ended);
  steady += 1s;
  subject.look();
  EXPECT_EQ(ended, result::overdue);
  EXPECT_NE(said.find("node far"), std::string::npos) << said;
}

TEST_F(CapturedFilesTest, OverdueRestoreHasNoLimitAndHoldsItsNodeUntilItEnds) {
  there.clear();
  restore({"far", now, true, true});
  steady += 24h;
  subject.look();
  EXPECT_FALSE(ended);
  there = {"far"};
  subject.look();
  EXPECT_EQ(holds, 1);
  asked.at(0)(restored());
  EXPECT_EQ(ended, result::restored);
  EXPECT_EQ(holds, 0);
}

TEST_F(CapturedFilesTest, NodeThatWasAwayOrHasLostTheAttemptIsHeldBeforeTheLimitToo) {
  restore();
  EXPECT_EQ(holds, 0) << "an attempt that merely fails holds up no other";
  subject.put_off("far");
  EXPECT_EQ(holds, 1);
  restore({"far", now});
  EXPECT_EQ(holds, 1);
  asked.back()(restored());
  EXPECT_EQ(holds, 0);
  there.clear();
  restore();
  EXPECT_EQ(holds, 1);
}

TEST_F(CapturedFilesTest, MissingSnapshotIsLostOnlyIfTheNodeLostItsSnapshotsAfterTheStart) {
  for (const auto& [since, expected] : {std::pair{now - 1s, result::not_captured}, {now + 1s, result::failed}}) {
    has_snapshots_since = since;
    restore({"far", now});
    asked.back()(restore_reply{});
    EXPECT_EQ(ended, expected);
  }
}

TEST_F(CapturedFilesTest, SnapshotIsKeptForPeopleWhenItsRollbackFailed) {
  task_change change;
  auto spec = std::make_shared<task_spec>();
  spec->id = id;
  change.spec = spec;
  change.state.node = "far";
  change.state.finished_at = now;
  subject.release(*spec, change.state);
  change.state.rollback = rollback_status::failed;
  subject.release(*spec, change.state);
  ASSERT_EQ(released.size(), 2u);
  EXPECT_FALSE(released[0].keep_until);
  EXPECT_EQ(released[1].keep_until, now + 24h);
}

TEST_F(CapturedFilesTest, ForgottenSnapshotsAreCollected) {
  task_id running{2, 1};
  task_id gone{3, 1};
  task_id elsewhere{4, 1ULL << 46}; // of partition 1
  tasks[id].spec.id = id;
  tasks[id].state.status = task_status::completed;
  tasks[running].state.status = task_status::running;
  stored.tasks = {{id, {}}, {running, {}}, {gone, {}}, {elsewhere, {}}, {{5, 1}, now}};
  captured_files{{0, 2}, clock, play()}.collect("far");
  ASSERT_EQ(released.size(), 2u);
  EXPECT_EQ(released[0].id, id);
  EXPECT_EQ(released[1].id, gone);
}

TEST_F(CapturedFilesTest, SnapshotsThatAreKeptGoAlongWithTheClock) {
  clock.add({now + 1h, now});
  auto& task = tasks[id];
  task.spec.id = id;
  task.state.status = task_status::completed;
  task.state.finished_at = now + 1h - 10min; // as the wrong clock showed it
  task.state.snapshot_until = *task.state.finished_at + 30min;
  stored.tasks = {{id, task.state.snapshot_until}};
  subject.collect("far");
  ASSERT_EQ(released.size(), 1u);
  EXPECT_EQ(released[0].keep_until, now + 20min);
}

} // namespace overwatch::test
