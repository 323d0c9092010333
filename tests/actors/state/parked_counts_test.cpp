#include "actors/state/limits/parked_counts.hpp"

#include "actors/state/values/keys.hpp"
#include "tests/actors/state/played_partition.hpp"
#include "tests/actors/state/spec_changes.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

class ParkedCountsTest : public ::testing::Test, public played_partition {
protected:
  void park(uint64_t n) {
    apply({submit(n, waits_for_gate("g"))});
    ASSERT_EQ(waits_for(n), "gate:g");
  }
};

TEST_F(ParkedCountsTest, StartKnowsThemWithoutLookingAtTheTasks) {
  apply({gate("g", false)});
  for (uint64_t n = 1; n <= 3; ++n)
    park(n);
  flush();
  apply({cancel_command{id_of(1), ""}});
  flush();
  parked_counts stored{db, 0, false};
  EXPECT_EQ(stored.all(), (std::unordered_map<std::string, uint64_t>{{"gate:g", 2}}));
  parked_counts counted{db, 0, true};
  EXPECT_EQ(counted.all(), stored.all());
  crash();
  apply({cancel_command{id_of(2), ""}, cancel_command{id_of(3), ""}});
  EXPECT_TRUE(state->admission().parked_reasons().empty());
  flush();
  EXPECT_TRUE((parked_counts{db, 0, false}.all().empty()));
}

TEST_F(ParkedCountsTest, StoreOfAnEarlierProgramIsCounted) {
  apply({gate("g", false)});
  park(1);
  flush();
  write_batch batch;
  batch.erase(key_space::state, keys::parked_count(0, "gate:g"));
  batch.erase(key_space::state, keys::outline_record(0));
  batch.put(key_space::state, keys::parked_count(0, "gate:gone"), std::string(8, '\1'));
  db.write(batch, false);
  crash();
  EXPECT_EQ(state->admission().parked_reasons(), std::vector<std::string>{"gate:g"});
  flush();
  EXPECT_EQ((parked_counts{db, 0, false}.all()), (std::unordered_map<std::string, uint64_t>{{"gate:g", 1}}));
}

} // namespace overwatch::test
