#include "actors/state/machine/partition_state.hpp"

#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

namespace {

submit_command submit_at(uint64_t n, std::optional<timestamp> at = {}, const std::string& unique_key = {}) {
  return submit(n, [&](task_spec& x) {
    x.task_type = n % 2 ? "odd" : "even";
    x.scheduled_at = at;
    x.unique_key = unique_key;
    if (n % 3 == 0)
      x.deadline = beginning + 1h;
  });
}

} // namespace

class PartitionStateTest : public ::testing::Test, public played_partition {};

TEST_F(PartitionStateTest, TaskThatIsFlushedOnceAtItsEndIsStoredWhole) {
  apply({submit_at(1)});
  complete(1, "{\"x\":1}");
  restart();
  auto record = state->find(id_of(1));
  ASSERT_TRUE(record);
  EXPECT_EQ(record->state.status, task_status::completed);
  EXPECT_EQ(record->payload, "{\"n\":1}");
  EXPECT_EQ(record->result, "{\"x\":1}");
  EXPECT_EQ(state->stats().completed, 1u);
}

TEST_F(PartitionStateTest, RemovedTasksLeaveNothingBehind) {
  apply({submit_at(2)});
  flush();
  auto one = stored_keys();
  for (uint64_t n = 3; n < 9; ++n)
    apply({submit_at(n, n % 2 ? std::optional{beginning + 5min} : std::nullopt, "key" + std::to_string(n))});
  flush();
  for (uint64_t n = 3; n < 9; ++n)
    apply({cancel_command{id_of(n), "no"}});
  flush();
  for (uint64_t n = 3; n < 9; ++n)
    EXPECT_FALSE(apply({remove_command{id_of(n)}}).results.at(0).error);
  flush();
  EXPECT_EQ(stored_keys(), one);
  EXPECT_FALSE(state->find(id_of(3)));
}

TEST_F(PartitionStateTest, IllegalTransitionsChangeNothing) {
  apply({submit_at(1), submit_at(3, beginning + 1min)});
  auto expect_refused = [&](command x, ec code) {
    auto entry = apply({std::move(x)});
    EXPECT_EQ(entry.results.at(0).error.code, code);
    EXPECT_TRUE(entry.changes.empty());
  };
  expect_refused(remove_command{id_of(1)}, ec::conflict);
  expect_refused(start_command{id_of(3), "n", "p"}, ec::conflict);
  expect_refused(start_command{id_of(99), "n", "p"}, ec::not_found);
  expect_refused(promote_command{id_of(1)}, ec::conflict);
  finish_command stale;
  stale.id = id_of(1);
  stale.fence = {1, 1};
  expect_refused(stale, ec::conflict);
  apply({cancel_command{id_of(1), "no"}});
  expect_refused(start_command{id_of(1), "n", "p"}, ec::conflict);
  expect_refused(violate_command{id_of(1), violation::timeout, "late"}, ec::conflict);
  EXPECT_EQ(state->find(id_of(1))->state.status, task_status::cancelled);
}

TEST_F(PartitionStateTest, TimeNeverGoesBack) {
  auto first = apply({submit_at(1)});
  time -= 1h;
  auto second = apply({submit_at(3)});
  EXPECT_EQ(second.time, first.time);
  EXPECT_LT(first.changes[0].state.order, second.changes[0].state.order);
}

TEST_F(PartitionStateTest, EpochsOnlyGrow) {
  apply({lead_command{5, "a"}});
  apply({lead_command{3, "b"}});
  EXPECT_EQ(state->epoch(), 5u);
}

} // namespace overwatch::test
