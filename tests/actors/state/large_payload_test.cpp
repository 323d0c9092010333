#include "actors/state/values/task_codec.hpp"
#include "actors/state/values/task_memory.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

class LargePayloadTest : public ::testing::Test {
protected:
  /// Returns a pointer that expires once the state no longer has the payload in memory.
  std::weak_ptr<const std::string> submit_large(uint64_t n) {
    auto x = submit(n);
    x.task.payload = std::make_shared<const std::string>(large);
    partition.apply({x});
    return x.task.payload;
  }

  size_t payload_keys() const { return partition.count_keys(keys::prefix(0, 'P')); }
  std::string payload_at_start(uint64_t n) { return *partition.start(n).changes.at(0).payload; }

  const std::string large = '"' + std::string(100'000, 'x') + '"';
  played_partition partition;
};

TEST_F(LargePayloadTest, LeavesMemoryOnceWrittenAndIsReadForAStart) {
  partition.use_format(large_values_format);
  const auto in_memory = submit_large(1);
  partition.flush();
  EXPECT_TRUE(in_memory.expired());
  EXPECT_LT(partition.db.get(key_space::state, keys::spec(0, id_of(1))).value_or(large).size(), 1'000U);
  EXPECT_EQ(payload_at_start(1), large);
}

TEST_F(LargePayloadTest, SurvivesAPatchAndARestartAndGoesWithItsTask) {
  partition.use_format(large_values_format);
  submit_large(1);
  partition.restart();
  partition.apply({patch_command{id_of(1), priority::high, {}, {}, {}}});
  partition.restart();
  partition.complete(1);
  partition.restart();
  EXPECT_EQ(partition.state->find(id_of(1)).value_or(task_record{}).payload, large);
  partition.apply({remove_command{id_of(1)}});
  partition.flush();
  EXPECT_EQ(payload_keys(), 0U);
}

TEST_F(LargePayloadTest, ANewTaskWithTheIdOfARemovedOneHasItsOwnPayload) {
  partition.use_format(large_values_format);
  submit_large(1);
  partition.complete(1);
  partition.flush();
  partition.apply({remove_command{id_of(1)}, submit(1)});
  partition.restart();
  EXPECT_EQ(payload_keys(), 0U);
  EXPECT_EQ(payload_at_start(1), "{\"n\":1}");
}

TEST_F(LargePayloadTest, StaysWithItsSpecWhileAnOlderNodeMayReadIt) {
  partition.use_format(large_values_format - 1);
  const auto in_memory = submit_large(1);
  submit_large(2);
  partition.flush();
  EXPECT_TRUE(in_memory.expired());
  EXPECT_EQ(payload_keys(), 0U);
  partition.use_format(large_values_format);
  partition.apply({patch_command{id_of(2), priority::high, {}, {}, {}}});
  partition.restart();
  EXPECT_EQ(payload_keys(), 1U) << "a spec that is written again gets the new form";
  EXPECT_EQ(payload_at_start(1), large);
  EXPECT_EQ(payload_at_start(2), large);
}

TEST_F(LargePayloadTest, ReplicasAgreeWhereverTheyStoredIt) {
  auto digest = [this](bool flushes_before_the_upgrade) {
    played_partition other;
    auto x = submit(1);
    x.task.payload = std::make_shared<const std::string>(large);
    other.apply({x});
    if (flushes_before_the_upgrade)
      other.flush();
    other.apply({setting_command{std::string{format_setting}, std::to_string(large_values_format)}});
    return other.digest();
  };
  EXPECT_EQ(digest(true), digest(false));
}

TEST_F(LargePayloadTest, LargeSpecsAreCachedUpToABudgetInBytes) {
  constexpr uint64_t count = 3'000;
  std::vector<std::weak_ptr<const task_spec>> specs;
  size_t bytes_of_one = 0;
  for (uint64_t n = 1; n <= count; ++n) {
    auto x = submit(n, [](task_spec& spec) { spec.description.assign(40'000, 'd'); });
    specs.push_back(x.task.spec);
    bytes_of_one = memory_bytes(*x.task.spec);
    partition.apply({std::move(x)});
  }
  partition.flush();
  const auto kept = std::count_if(specs.begin(), specs.end(), [](const auto& x) { return !x.expired(); });
  EXPECT_GT(kept, 0);
  EXPECT_LE(static_cast<size_t>(kept) * bytes_of_one, 64U << 20);
  EXPECT_TRUE(partition.starts(count));
}

} // namespace overwatch::test
