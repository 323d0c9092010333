#include "actors/log/log_driver.hpp"
#include "actors/log/log_retention.hpp"
#include "actors/log/member_progress.hpp"
#include "actors/log/stuck_members.hpp"
#include "actors/seams/log_codec.hpp"
#include "actors/state/values/keys.hpp"
#include "tests/support/memory_store.hpp"
#include "tests/support/single_log.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

/// A checkpoint follows every 100 entries, which have 1,000 bytes together.
class LogRetentionTest : public testing::Test {
protected:
  uint64_t checkpoints(int count, const std::vector<log_retention::member>& others) {
    for (int i = 0; i < count; ++i) {
      next_.index += 100;
      next_.appended_bytes += 1'000;
      next_.first_index = retention_.cut(next_, others);
    }
    return next_.first_index;
  }

  log_retention retention_;
  log_retention::checkpoint next_{0, 1, 0, 10'000, 1'000'000};
};

TEST_F(LogRetentionTest, ALogWithoutOtherMembersKeepsNothing) { EXPECT_EQ(checkpoints(3, {}), 301U); }

TEST_F(LogRetentionTest, KeepsAMembersMatchingEntryUntilTheLogOutweighsTheState) {
  EXPECT_EQ(checkpoints(12, {{2, 50}}), 50U);
  EXPECT_TRUE(retention_.keeps_older_entries());
  EXPECT_EQ(checkpoints(1, {{2, 50}}), 1'201U);
  EXPECT_EQ(checkpoints(5, {{2, 50}}), 1'701U) << "it needs a snapshot, so nothing is kept for it";
  EXPECT_FALSE(retention_.keeps_older_entries());
}

TEST_F(LogRetentionTest, ASnapshotThatIsLargerOnTheWireRaisesTheLimit) {
  EXPECT_EQ(checkpoints(40, {{2, 50, false, 50'000}}), 50U);
}

TEST_F(LogRetentionTest, GivesUpWhatTheDiskCannotSpare) {
  EXPECT_EQ(checkpoints(5, {{2, 50}}), 50U);
  next_.spare_bytes = 3'000;
  EXPECT_EQ(checkpoints(1, {{2, 50}}), 501U);
}

TEST_F(LogRetentionTest, AFollowerKeepsTheLogFromWhenAMemberWentDown) {
  EXPECT_EQ(checkpoints(4, {{2, {}, true}}), 301U);
  EXPECT_EQ(checkpoints(8, {{2, {}, false}}), 301U);
  EXPECT_EQ(checkpoints(30, {{2, {}, false}}), 4'101U);
}

TEST(MemberProgressTest, ASnapshotAloneDoesNotMakeALearnerPrompt) {
  member_progress learner{false, false, 0s};
  learner.sample(0, 100, 0s);
  learner.sample(100, 110, 1s);
  EXPECT_FALSE(learner.is_prompt(1s));
  learner.sample(110, 120, 2s);
  EXPECT_TRUE(learner.is_prompt(2s));
  EXPECT_FALSE(learner.is_prompt(5s)) << "it has lacked the same entries for 3 s";
}

TEST(MemberProgressTest, AMemberIsStuckOnlyWhileItLacksEntriesAndDoesNotAdvance) {
  member_progress voter{true, false, 0s};
  voter.sample(100, 100, 0s);
  voter.sample(100, 101, 1h);
  EXPECT_FALSE(voter.is_stuck(1h + 29s)) << "the idle hour does not count";
  EXPECT_TRUE(voter.is_stuck(1h + 30s));
  voter.sample(101, 500, 1h + 31s);
  EXPECT_FALSE(voter.is_stuck(1h + 31s));
  EXPECT_FALSE(voter.is_prompt(1h + 31s));
}

TEST(MemberProgressTest, ANewLeaderReportsAStuckMemberUntilItAdvances) {
  member_progress voter{true, true, 1h};
  voter.sample(0, 500, 1h);
  voter.sample(100, 500, 1h + 1s);
  EXPECT_TRUE(voter.is_stuck(1h + 1s));
  voter.sample(101, 500, 1h + 2s);
  EXPECT_FALSE(voter.is_stuck(1h + 2s));
}

TEST(StuckMembersTest, ANoticeIsRepeatedAndExpiresWithoutThat) {
  stuck_members leader;
  stuck_members follower;
  const stuck_members::causes found{{3, stuck_cause::silent}};
  EXPECT_FALSE(leader.publish({}, 1s));
  EXPECT_FALSE(follower.receive("\x01", 1s));
  EXPECT_TRUE(follower.receive(leader.publish(found, 2s).value(), 2s));
  EXPECT_EQ(follower.all(), found);
  EXPECT_FALSE(leader.publish(found, 2'500ms));
  EXPECT_TRUE(leader.publish(found, 3s));
  follower.expire(11s);
  EXPECT_EQ(follower.all(), found);
  follower.expire(12s);
  EXPECT_TRUE(follower.all().empty());
  EXPECT_TRUE(leader.publish({}, 3'100ms)) << "the end is reported at once";
}

TEST(LogDriverTest, AStartKeepsOnlyTheNewestOfALongAppliedLog) {
  constexpr uint64_t last = 200'010;
  memory_store db;
  write_batch stored;
  for (uint64_t index = 1; index <= last; ++index)
    stored.put(key_space::log, keys::log_entry(0, index), encode_entry({index, 1, {}, entry_kind::barrier}));
  stored.put(key_space::log, keys::log_snapshot(0), encode_snapshot({last, 1, {1, {{1, {}, true}}}}));
  db.write(stored, false);
  log_driver_hooks hooks;
  hooks.write = [&](const journal_write& x) { db.write(x.batch, false); };
  hooks.leadership_gained = hooks.group_changed = [] {};
  log_driver driver{0, std::make_unique<single_log>(), hooks};
  driver.start(db, last, 0s);
  EXPECT_EQ(driver.first_index(), 11U);
  EXPECT_EQ(make_entry_reader(db, 0)(0, last, 0).at(0).index, 11U);
}

} // namespace overwatch::test
