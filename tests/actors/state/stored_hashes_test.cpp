#include "actors/state/values/constraint_class.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/tasks/ready_index.hpp"
#include "actors/state/search/task_outline.hpp"
#include "messages/fnv1a.hpp"
#include "tests/support/memory_store.hpp"

#include <gtest/gtest.h>

#include <set>

/// Stores and other releases have these values. The last three hashes begin with `fnv1a::truncated_basis`.
namespace overwatch::test {

TEST(StoredHashesTest, TheStandardBasisGivesThePublishedValues) {
  EXPECT_EQ(fnv1a{}.value(), 0xCBF29CE484222325U);
  EXPECT_EQ(fnv1a{}.add('a').value(), 0xAF63DC4C8601EC8CU);
  EXPECT_EQ(fnv1a{}.add("foo").add("bar").value(), 0x85944171F73967E8U);
}

TEST(StoredHashesTest, TheMarksOfAnOutlineKeepTheirValues) {
  task_spec spec;
  spec.name = "Mail";
  spec.tags = {"urgent"};
  EXPECT_EQ(outline_of(spec), "mail\x01\xBE\xCC\x8E\x84\xE3");
}

TEST(StoredHashesTest, TheHashOfConstraintClassesKeepsItsValues) {
  EXPECT_EQ(stable_hash{}.add(uint64_t{300}).add("core").value(), 0xEF33100F94D4E640U);
}

TEST(StoredHashesTest, ContestedTasksWithNumberedNamesShareNoQueue) {
  std::set<uint64_t> queues;
  for (int n = 0; n < 1'000; ++n) {
    task_spec spec;
    spec.placement.labels["region"] = "eu" + std::to_string(n % 10);
    spec.concurrency = {"db" + std::to_string(n / 10 % 10), 2};
    spec.rate = {"api" + std::to_string(n / 100), 2, std::chrono::seconds{1}};
    queues.insert(ready_position_of(spec, older_contested_bit).queue.constraints);
  }
  EXPECT_EQ(queues.size(), 1'000u);
}

TEST(StoredHashesTest, TheDigestOfAPartitionKeepsItsValue) {
  memory_store db;
  const partition_state state{db, control_partition};
  write_batch batch;
  batch.put(key_space::state, keys::prefix(control_partition, 'z') + "key", "value\xFF");
  ASSERT_EQ(db.write(batch, false), store::write_result::done);
  EXPECT_EQ(state.digest(), 0x761FBF3D10E1EAC4U);
}

} // namespace overwatch::test
