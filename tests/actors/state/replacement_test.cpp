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

  void use_format(uint32_t format) { apply({setting_command{std::string{format_setting}, std::to_string(format)}}); }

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

TEST_F(ReplacementTest, TasksOfTheEarlierFormatKeepTheirOrderInFrontOfNewOnes) {
  use_format(queue_format);
  auto serial = [](task_spec& x) { x.concurrency = {"account", 1}; };
  apply({submit(9, serial), submit(8, serial), submit(7), submit(6, serial), submit(5)});
  use_format(turns_format);
  apply({submit(4), submit(3, [](task_spec& x) { x.fairness_key = "new"; })});
  EXPECT_LT(task(3).order, task(5).order) << "another tenant does not wait for the backlog";
  uint64_t last = 0;
  for (uint64_t n = 9; n >= 4; --n) {
    restart();
    EXPECT_GT(task(n).order, last) << n;
    last = task(n).order;
    ASSERT_TRUE(starts(n)) << n;
    finish(n);
  }
}

} // namespace overwatch::test
