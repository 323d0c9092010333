#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

class DependenciesTest : public ::testing::Test, public played_partition {};

TEST_F(DependenciesTest, OneLogEntryChangesOnlyASliceOfManyDependents) {
  constexpr auto slice = dependency_graph::watchers_per_slice;
  constexpr auto last = 2 * slice + 2;
  apply({setting_command{std::string{format_setting}, std::to_string(slices_format)}, submit(1)});
  std::vector<command> children;
  for (auto n = last; n > 1; --n)
    children.emplace_back(submit(n, [](task_spec& x) { x.depends_on = {id_of(1)}; }));
  apply(children);
  start(1);
  const auto first = finish(1);
  EXPECT_EQ(first.changes.size(), 1 + slice);
  EXPECT_TRUE(first.has_work_left);
  restart();
  EXPECT_EQ(apply({continue_command{}}).changes.size(), slice);
  crash();
  EXPECT_EQ(status(last), task_status::pending);
  EXPECT_FALSE(apply({continue_command{}}).has_work_left);
  EXPECT_EQ(status(last), task_status::queued);
  flush();
  EXPECT_EQ(count_keys(keys::prefix(0, 'd')) + count_keys(keys::prefix(0, 'Z')), 0u);
}

TEST_F(DependenciesTest, ChildStartsWhenItsParentsHaveCompleted) {
  apply({submit(1), submit(2)});
  apply({submit(3, [](task_spec& x) { x.depends_on = {id_of(1), id_of(2)}; })});
  EXPECT_EQ(status(3), task_status::pending);
  EXPECT_EQ(waits_for(3), "parents");
  EXPECT_EQ(task(3).parents_left, 2u);
  complete(1, "{\"x\":1}");
  EXPECT_EQ(status(3), task_status::pending);
  complete(2);
  EXPECT_EQ(status(3), task_status::queued);
  auto started = start(3).changes.at(0);
  ASSERT_EQ(started.parents.size(), 2u);
  EXPECT_EQ(started.parents[0].name, "task 1");
  EXPECT_EQ(*started.parents[0].result, "{\"x\":1}");
}

TEST_F(DependenciesTest, FailedParentDoesWhatTheChildSays) {
  auto child = [](dependency_policy policy) {
    return [=](task_spec& x) {
      x.depends_on = {id_of(1)};
      x.on_dependency_failure = policy;
    };
  };
  apply({submit(1)});
  apply({submit(2, child(dependency_policy::fail)), submit(3, child(dependency_policy::cancel)),
         submit(4, child(dependency_policy::run))});
  apply({cancel_command{id_of(1), "no"}});
  EXPECT_EQ(status(2), task_status::failed);
  EXPECT_EQ(task(2).error.kind, violation::dependency);
  EXPECT_EQ(status(3), task_status::cancelled);
  EXPECT_EQ(status(4), task_status::queued);
  apply({submit(5, child(dependency_policy::fail)), submit(6, child(dependency_policy::cancel)),
         submit(7, child(dependency_policy::run))});
  EXPECT_EQ(status(5), task_status::failed) << "also when the parent ended before";
  EXPECT_EQ(status(6), task_status::cancelled);
  EXPECT_EQ(status(7), task_status::queued);
}

TEST_F(DependenciesTest, UnknownParentIsRefusedByName) {
  auto refused = result(submit(1, [](task_spec& x) { x.depends_on = {id_of(99)}; }));
  EXPECT_EQ(refused.error.code, ec::invalid);
  EXPECT_EQ(refused.error.field, "/depends_on/0");
  EXPECT_FALSE(state->find(id_of(1)));
}

TEST_F(DependenciesTest, ParentThatIsNamedTwiceIsOneParentAlsoAfterACrash) {
  apply({submit(1)});
  apply({submit(2, [](task_spec& x) { x.depends_on = {id_of(1), id_of(1)}; })});
  restart();
  complete(1);
  EXPECT_EQ(status(2), task_status::queued);
}

TEST_F(DependenciesTest, TaskWithTheIdOfARemovedOneHasItsOwnParents) {
  apply({submit(1), submit(2)});
  apply({submit(3, [](task_spec& x) { x.depends_on = {id_of(1)}; })});
  apply({cancel_command{id_of(3), "no"}});
  apply({remove_command{id_of(3)}});
  apply({submit(3, [](task_spec& x) { x.depends_on = {id_of(2)}; })});
  complete(1);
  EXPECT_EQ(status(3), task_status::pending);
}

TEST_F(DependenciesTest, ScheduledChildWaitsForItsTimeToo) {
  apply({submit(1)});
  apply({submit(2, [](task_spec& x) {
    x.depends_on = {id_of(1)};
    x.scheduled_at = beginning + 1min;
  })});
  complete(1);
  EXPECT_EQ(status(2), task_status::pending);
  time += 1min;
  apply({promote_command{id_of(2)}});
  EXPECT_EQ(status(2), task_status::queued);
}

TEST_F(DependenciesTest, LongChainOfDependenciesEndsWithItsFirstTask) {
  constexpr uint64_t length = 100'000;
  std::vector<command> commands{submit(1)};
  for (uint64_t n = 2; n <= length; ++n)
    commands.push_back(submit(n, [n](task_spec& x) {
      x.depends_on = {id_of(n - 1)};
      x.on_dependency_failure = n % 2 ? dependency_policy::fail : dependency_policy::cancel;
    }));
  apply(std::move(commands));
  auto entry = apply({cancel_command{id_of(1), "no"}});
  EXPECT_EQ(entry.changes.size(), length);
  EXPECT_EQ(status(length), task_status::cancelled);
  EXPECT_EQ(status(length - 1), task_status::failed);
}

// Places in the queue must not depend on whether the children of a parent came from memory or from the store.
TEST_F(DependenciesTest, ChildrenAreLetGoInOneOrder) {
  auto child = [](task_spec& x) { x.depends_on = {id_of(1)}; };
  apply({submit(1)});
  apply({submit(9, child), submit(5, child), submit(7, child)});
  starts(1);
  flush();
  auto before = [&] { return std::vector{task(5).order, task(7).order, task(9).order}; };
  crash();
  finish(1);
  const auto first = task(5).order;
  EXPECT_EQ(before(), (std::vector{first, first + 1, first + 2}));
  played_partition undisturbed;
  undisturbed.apply({submit(1)});
  undisturbed.apply({submit(9, child), submit(5, child), submit(7, child)});
  undisturbed.complete(1);
  EXPECT_EQ(undisturbed.task(5).order, first);
}

} // namespace overwatch::test
