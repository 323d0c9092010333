#include "tests/replication/played_cluster.hpp"

#include <gtest/gtest.h>

/// Members that are behind, or that have lost what they acknowledged.
namespace overwatch {

class RaftRepairTest : public testing::Test {
protected:
  static raft_envelope opened(const log_message& x) {
    raft_envelope result;
    EXPECT_TRUE(decode_message(x.bytes, result));
    return result;
  }

  void commit(int entries) {
    for (int i = 0; i < entries; ++i)
      leading_.propose(std::to_string(i));
    cluster_.pass(log_time{300});
  }

  /// The follower acknowledges entries, and restarts without them.
  void roll_back_follower() {
    commit(3);
    auto& follower = cluster_[follower_];
    const auto image = std::tuple{follower.entries, follower.applied, follower.commands};
    commit(5);
    std::tie(follower.entries, follower.applied, follower.commands) = image;
    follower.start(cluster_.now);
  }

  played_cluster cluster_{3};
  played_replica& leading_ = cluster_.elect();
  member_id leader_ = cluster_.leader();
  member_id follower_ = leader_ % 3 + 1;
  member_id third_ = follower_ % 3 + 1;
};

TEST_F(RaftRepairTest, AMemberThatLostWritesIsRefilledWithoutAnElection) {
  const auto term = leading_.log->term();
  roll_back_follower();
  cluster_.pass(log_time{500});
  EXPECT_EQ(cluster_[follower_].commands, leading_.commands);
  EXPECT_EQ(leading_.log->term(), term);
  EXPECT_TRUE(leading_.log->leads());
}

TEST_F(RaftRepairTest, AMemberThatLostWritesElectsNobodyWhoLacksThem) {
  cluster_.down.insert(third_);
  roll_back_follower();
  cluster_.is_lost = [](member_id, const log_message& x) { return !opened(x).entries.empty(); };
  cluster_.pass(log_time{500});
  const auto committed = leading_.commands;
  cluster_.is_lost = [](member_id, const log_message&) { return false; };
  cluster_.down = {leader_};
  cluster_.pass(log_time{10'000});
  EXPECT_EQ(cluster_.leader(), 0U) << "only the node that is down has all committed entries";
  cluster_.down.clear();
  cluster_.pass(log_time{5'000});
  EXPECT_EQ(cluster_[follower_].commands, committed);
  EXPECT_EQ(cluster_[third_].commands, committed);
}

TEST_F(RaftRepairTest, ALateRejectionIsNoLostWrite) {
  std::vector<log_message> rejections;
  commit(1);
  leading_.propose("lost");
  leading_.sent.clear();
  cluster_.is_lost = [&](member_id, const log_message& x) {
    if (opened(x).content.rejected > 0)
      rejections.push_back(x);
    return false;
  };
  commit(5);
  ASSERT_FALSE(rejections.empty());
  leading_.carry_out(leading_.log->receive(cluster_.now, rejections.front().bytes));
  for (const auto& member : leading_.log->members())
    EXPECT_EQ(member.match_index, leading_.log->last_index());
}

TEST_F(RaftRepairTest, OneSnapshotSufficesAfterCheckpointsAndALostAcknowledgement) {
  auto& behind = cluster_[follower_];
  cluster_.down.insert(follower_);
  commit(20);
  leading_.carry_out(leading_.log->snapshot_taken(leading_.applied, leading_.applied + 1));
  cluster_.down.clear();
  commit(1);
  const auto position = leading_.applied;
  const auto state = leading_.commands;
  const auto offer = leading_.log->snapshot_offer(follower_, position).value();
  for (int i = 0; i < 3; ++i) {
    commit(20);
    leading_.carry_out(leading_.log->snapshot_taken(leading_.applied, position));
  }
  ASSERT_TRUE(behind.log->receive_snapshot(cluster_.now, offer).install);
  behind.entries.clear();
  behind.applied = position;
  behind.commands = state;
  behind.carry_out(behind.log->snapshot_installed());
  behind.sent.clear();
  cluster_.pass(3 * election_timeout);
  EXPECT_EQ(behind.commands, leading_.commands);
}

TEST_F(RaftRepairTest, LargeEntriesReachAMemberOnceAndWithinBothWindows) {
  constexpr size_t entry_bytes = 1'000'000;
  const raft_log_options limits;
  const auto is_entry = [&](const log_message& x) { return x.to == follower_ && x.bytes.size() > entry_bytes; };
  commit(1);
  auto& behind = cluster_[follower_];
  behind.disk_waits = true;
  for (int i = 0; i < 30; ++i)
    leading_.propose(std::string(entry_bytes, 'x'));
  EXPECT_EQ(static_cast<size_t>(std::count_if(leading_.sent.begin(), leading_.sent.end(), is_entry)),
            limits.max_inflight_bytes / entry_bytes);
  size_t sent = 0;
  cluster_.is_lost = [&](member_id, const log_message& x) {
    sent += is_entry(x) ? 1 : 0;
    return false;
  };
  cluster_.pass(log_time{900});
  EXPECT_EQ(sent, 1 + limits.max_unacknowledged_bytes / entry_bytes);
  behind.disk_waits = false;
  behind.report_durable();
  cluster_.pass(log_time{300});
  EXPECT_EQ(behind.commands.size(), leading_.commands.size());
  EXPECT_EQ(sent, 30U);
}

TEST_F(RaftRepairTest, AStaleTermIsAnsweredWithIndexZero) {
  commit(5);
  raft_envelope append;
  append.from = third_;
  append.to = follower_;
  append.content = {core_append, third_, 1, 1, 1, 0, 0, false, false, 0};
  auto install = append;
  install.content.kind = core_install;
  install.snapshot = log_snapshot{100, 1, {1, cluster_.initial}};
  auto& log = *cluster_[follower_].log;
  for (const auto& update : {log.receive(cluster_.now, encode_message(append)),
                             log.receive_snapshot(cluster_.now, encode_message(install))}) {
    ASSERT_EQ(update.messages.size(), 1U);
    EXPECT_EQ(opened(update.messages.front()).content.term, log.term());
    EXPECT_EQ(opened(update.messages.front()).content.index, 0U);
  }
}

} // namespace overwatch
