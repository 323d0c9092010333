#include "actors/log/member_disks.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

namespace {

using member_ids = std::set<member_id>;

std::string notice_of(member_id id, disk_state state) {
  member_disks sender;
  sender.set_own(state);
  return sender.notice_due(id, log_time{0}).value_or("");
}

} // namespace

TEST(MemberDisksTest, OnlyALowDiskSendsNoticesAndRepeatsThem) {
  member_disks disks;
  EXPECT_FALSE(disks.notice_due(1, log_time{0}));
  disks.set_own(disk_state::low);
  EXPECT_TRUE(disks.notice_due(1, log_time{0}));
  EXPECT_FALSE(disks.notice_due(1, member_disks::notice_interval / 2));
  EXPECT_TRUE(disks.notice_due(1, member_disks::notice_interval));
}

TEST(MemberDisksTest, MembersAreUnfitOnlyIfAnotherHasMoreRoom) {
  member_disks disks;
  const log_time now{0};
  disks.set_own(disk_state::low);
  EXPECT_EQ(disks.unfit_to_lead(1, {}, now), member_ids{});
  EXPECT_EQ(disks.unfit_to_lead(1, {2, 3}, now), member_ids{1});
  EXPECT_TRUE(disks.receive(notice_of(2, disk_state::full), now));
  EXPECT_EQ(disks.unfit_to_lead(1, {2, 3}, now), (member_ids{1, 2}));
  EXPECT_TRUE(disks.receive(notice_of(3, disk_state::low), now));
  EXPECT_EQ(disks.unfit_to_lead(1, {2, 3}, now), member_ids{2});
  EXPECT_EQ(disks.unfit_to_lead(1, {2, 3}, now + member_disks::notice_lifetime), member_ids{1});
}

TEST(MemberDisksTest, RaftMessagesAreNoNotices) {
  member_disks disks;
  EXPECT_FALSE(disks.receive("", log_time{0}));
  EXPECT_FALSE(disks.receive("\x01\x01", log_time{0}));
}

} // namespace overwatch::test
