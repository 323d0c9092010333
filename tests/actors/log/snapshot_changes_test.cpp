#include "actors/log/snapshot_changes.hpp"

#include "actors/log/snapshot_failures.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;

namespace overwatch::test {

TEST(SnapshotChangesTest, HasWhatWasAddedChangedAndRemoved) {
  played_partition behind;
  played_partition ahead;
  for (auto* x : {&behind, &ahead})
    x->apply({key("changed", "1"), key("gone", "1"), key("same", "1"), setting_command{"drain.a", "0"},
              setting_command{"retention", "60"}});
  ahead.apply({key("added", "2"), key("changed", "2"), key("gone", {}), setting_command{"drain.a", {}},
               setting_command{"drain.b", "0"}});
  const auto changes = snapshot_changes(control_partition, *behind.state, *ahead.state);
  std::vector<std::string> documents;
  documents.reserve(changes.documents.size());
  for (const auto& x : changes.documents)
    documents.push_back(x.name + '=' + (x.value ? *x.value : ""));
  EXPECT_THAT(documents, testing::ElementsAre("added=2", "changed=2", "gone="));
  EXPECT_THAT(changes.settings, testing::ElementsAre(testing::Pair("drain.a", ""), testing::Pair("drain.b", "0")));
  EXPECT_EQ(changes.index, ahead.state->applied());
}

TEST(SnapshotFailuresTest, ThePauseDoublesUpToItsLimit) {
  snapshot_failures x;
  log_time now{0};
  for (const auto pause : {1s, 2s, 4s, 8s, 16s, 32s, 60s, 60s}) {
    ASSERT_TRUE(x.may_receive(now));
    x.fail(1, "no space", 100, now);
    now += pause;
    EXPECT_FALSE(x.may_receive(now - 1ms));
  }
}

TEST(SnapshotFailuresTest, OtherMembersKnowTheReasonUntilTheMemberHasCaughtUp) {
  snapshot_failures member;
  snapshot_failures leader;
  member.fail(7, "no space", 100, log_time{0});
  EXPECT_TRUE(leader.receive(member.notice(7)));
  EXPECT_THAT(leader.reasons(), testing::ElementsAre(testing::Pair(7, "no space")));
  EXPECT_FALSE(member.catch_up(7, 99));
  EXPECT_TRUE(member.catch_up(7, 100));
  EXPECT_TRUE(leader.receive(member.notice(7)));
  EXPECT_THAT(leader.reasons(), testing::IsEmpty());
  EXPECT_FALSE(leader.receive("\1 a Raft message"));
}

} // namespace overwatch::test
