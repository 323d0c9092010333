// A replacement continues the task that it replaces, and a unique key knows its newest version.

#include "messages/replacement.hpp"
#include "tests/actors/state/steps_fixture.hpp"

#include <gmock/gmock.h>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

// Task 1 is running.
class ReplacementTest : public StepsTest {
protected:
  ReplacementTest() { use_format(replacement_format); }

  static spec_change version(conflict_policy policy = conflict_policy::replace) {
    return [=](task_spec& x) {
      x.unique_key = "document";
      x.further.set(on_conflict, {policy});
    };
  }
  static spec_change after_task(uint64_t n) {
    return [=](task_spec& x) { x.depends_on = {id_of(n)}; };
  }
  static void unique_for_a_day(task_spec& x) {
    x.unique_key = "event";
    x.unique_for = 24h;
  }

  command_result retry_as(uint64_t n, uint64_t next, retry_mode mode) {
    return result(retry_command{id_of(n), id_of(next), {false, mode}, {}, {}});
  }

  bool is_kept(uint64_t n) const {
    std::vector<task_id> ids{id_of(n)};
    state->exclude_needed(ids);
    return ids.empty();
  }

  // Tasks 10, 11 and 12, each after the one before. Task 11 has the key.
  void submit_chain() {
    workflow_command x;
    x.record.id = id_of(1000);
    for (uint64_t n = 10; n <= 12; ++n) {
      const auto before = n > 10 ? std::vector{std::to_string(n - 1)} : std::vector<std::string>{};
      x.record.tasks.push_back({std::to_string(n), id_of(n), task_status::pending, rollback_status::none, before});
      x.tasks.push_back(test::task(n, [&](task_spec& y) {
        y.workflow = x.record.id;
        y.unique_key = n == 11 ? "document" : "";
        if (n > 10)
          y.depends_on = {id_of(n - 1)};
      }));
    }
    apply({x});
  }
  workflow_record chain() const { return state->workflows().find(id_of(1000)).value(); }

  size_t rows() {
    flush();
    return count_keys(keys::prefix(0, 'U'));
  }
};

} // namespace

TEST_F(ReplacementTest, ParentAndDependentsGetTheOutcomeOfTheLastReplacement) {
  write({child(2, version())});
  hand_back();
  apply({submit(10, after_task(2)), submit(3, version()), submit(11, after_task(3))});
  restart();
  apply({submit(4, version()), submit(12, after_task(2))});
  EXPECT_EQ(state->find(id_of(2))->spec.further.get(replaced_by), id_of(3));
  EXPECT_EQ(waits_for(1), "children");
  EXPECT_TRUE(is_kept(2) && is_kept(3));
  EXPECT_THAT(state->tasks().statuses({id_of(2)}).ended, testing::IsEmpty()) << "as another partition sees it";
  restart();
  complete(4, "42");
  EXPECT_EQ(status(1), task_status::queued);
  EXPECT_EQ(page().steps.at(0).result, "42");
  EXPECT_EQ(*state->tasks().statuses({id_of(2)}).ended.at(0).result, "42");
  EXPECT_TRUE(is_kept(4) && !is_kept(2));
  for (const uint64_t n : {10, 11, 12}) {
    EXPECT_EQ(*start(n).changes.at(0).parents.at(0).result, "42") << n;
    finish(n);
  }
  for (const uint64_t n : {2, 3, 4})
    EXPECT_FALSE(result(remove_command{id_of(n)}).error) << n;
  EXPECT_EQ(rows(), 0U);
}

TEST_F(ReplacementTest, FailureOfTheReplacementReachesTheWatchers) {
  write({child(2, version())});
  apply({submit(10, after_task(2)), submit(3, version())});
  start(3);
  finish(3, violation::exception);
  EXPECT_EQ(page().steps.at(0).status, step_status::failed);
  EXPECT_TRUE(is_terminal(status(10)));
}

TEST_F(ReplacementTest, RunningTaskThatASubmitCancelsIsContinued) {
  apply({submit(2, version()), submit(10, after_task(2))});
  start(2);
  apply({submit(3, version(conflict_policy::cancel)), submit(4, version())});
  finish(2, violation::exception);
  EXPECT_EQ(waits_for(10), "parents");
  complete(4);
  EXPECT_EQ(status(10), task_status::queued);
}

TEST_F(ReplacementTest, ReplacementThatWaitsForADependentOfTheReplacedTaskDoesNotDeadlock) {
  apply({submit(2, version()), submit(10, after_task(2))});
  apply({submit(3, [](task_spec& x) {
    version()(x);
    x.depends_on = {id_of(10)};
  })});
  EXPECT_TRUE(is_terminal(status(10)) && is_terminal(status(3)));
}

TEST_F(ReplacementTest, OlderVersionIsRetriedOnlyByForceAlsoAfterTheNewerOneWasDeleted) {
  apply({submit(2, version())});
  start(2);
  finish(2, violation::exception);
  apply({submit(3, version())});
  start(3);
  finish(3, violation::exception);
  EXPECT_EQ(retry_as(3, 4, retry_mode::single).id, id_of(4)) << "the newest version";
  complete(4);
  apply({remove_command{id_of(3)}, remove_command{id_of(4)}});
  restart();
  EXPECT_EQ(retry_as(2, 5, retry_mode::single).error.code, ec::conflict);
  EXPECT_TRUE(retry_as(2, 5, retry_mode::bulk).existing);
  EXPECT_FALSE(state->find(id_of(5)));
  EXPECT_EQ(retry_as(2, 5, retry_mode::force).id, id_of(5));
  complete(5);
  apply({remove_command{id_of(2)}, remove_command{id_of(5)}});
  EXPECT_EQ(rows(), 0U);
}

TEST_F(ReplacementTest, KeyIsFreedByACancelBeforeTheStartAndOtherwiseKeepsItsTask) {
  apply({submit(2, unique_for_a_day), cancel_command{id_of(2), "wrong"}});
  EXPECT_EQ(result(submit(3, unique_for_a_day)).id, id_of(3));
  complete(3);
  EXPECT_TRUE(is_kept(3) && !is_kept(2));
  time += 25h;
  apply({submit(4)});
  EXPECT_FALSE(is_kept(3));
}

TEST_F(ReplacementTest, EarlierFormatStoresNothingNew) {
  use_format(queue_format);
  apply({submit(2, version()), submit(10, after_task(2)), submit(3, version())});
  EXPECT_TRUE(is_terminal(status(10)));
  EXPECT_FALSE(state->find(id_of(3))->spec.further.get(key_version));
  EXPECT_EQ(rows() + count_keys(keys::limits(0, keys::limit_table::class_turns)), 0U);
}

TEST_F(ReplacementTest, ReplacementTakesThePlaceOfAWorkflowsTask) {
  submit_chain();
  apply({submit(20, version())});
  restart();
  apply({submit(21, version())});
  EXPECT_EQ(chain().tasks[1].id, id_of(21));
  EXPECT_EQ(waits_for(21), "parents");
  complete(10);
  complete(21, "42");
  EXPECT_EQ(*start(12).changes.at(0).parents.at(0).result, "42");
  finish(12);
  EXPECT_EQ(chain().status, workflow_status::completed);
  for (const uint64_t n : {10, 11, 12, 20, 21}) {
    ASSERT_TRUE(state->workflows().find(id_of(1000))) << n;
    EXPECT_FALSE(result(remove_command{id_of(n)}).error) << n;
  }
  EXPECT_FALSE(state->workflows().find(id_of(1000)));
}

TEST_F(ReplacementTest, WorkflowFailsAndIsRetriedWithTheReplacementOfARunningTask) {
  submit_chain();
  complete(10);
  start(11);
  apply({submit(20, version(conflict_policy::cancel)), submit(21, version())});
  finish(11, violation::exception);
  EXPECT_EQ(chain().tasks[1].id, id_of(21));
  start(21);
  finish(21, violation::exception);
  EXPECT_EQ(chain().failed_task, "11");
  ASSERT_FALSE(result(retry_workflow_command{id_of(1000), id_of(2000)}).error);
  EXPECT_THAT(state->find(chain().tasks[1].id)->spec.depends_on, testing::ElementsAre(id_of(10)));
}

TEST_F(ReplacementTest, CancelledWorkflowDoesNotWaitForAReplacement) {
  submit_chain();
  complete(10);
  start(11);
  apply({submit(20, version(conflict_policy::cancel)), cancel_workflow_command{id_of(1000), {}}});
  finish(11, violation::exception);
  EXPECT_EQ(chain().status, workflow_status::cancelled);
  EXPECT_TRUE(starts(20));
}

TEST_F(ReplacementTest, DeletingAHolderByHandFreesItsKey) {
  apply({submit(2, unique_for_a_day)});
  complete(2);
  ASSERT_EQ(result(submit(3, unique_for_a_day)).id, id_of(2));
  apply({remove_command{id_of(2)}});
  restart();
  EXPECT_EQ(result(submit(3, unique_for_a_day)).id, id_of(3));
}

} // namespace overwatch::test
