#include "tests/replication/played_cluster.hpp"

#include <gtest/gtest.h>

/// Pre-vote, and members that avoid leadership.
namespace overwatch {

namespace {

raft_envelope envelope_of(const log_message& x) {
  raft_envelope result;
  EXPECT_TRUE(decode_message(x.bytes, result));
  return result;
}

/// Three connected members with a leader.
struct PreVoteTest : testing::Test {
  PreVoteTest() {
    cluster.connect();
    cluster.elect();
    cluster.pass(log_time{300});
    leader = cluster.leader();
    follower = leader % 3 + 1;
    other = 6 - leader - follower;
    term = cluster[leader].log->term();
  }

  void cut(member_id id, std::set<member_id> from) {
    cluster.is_lost = [id, from = std::move(from)](member_id to, const log_message& x) {
      auto sender = envelope_of(x).from;
      return (to == id && from.contains(sender)) || (sender == id && from.contains(to));
    };
  }

  void heal() {
    cluster.is_lost = [](member_id, const log_message&) { return false; };
  }

  void expect_same_leadership() {
    for (auto& [id, x] : cluster.nodes) {
      EXPECT_EQ(x->log->term(), term) << id;
      EXPECT_EQ(x->log->leader(), leader) << id;
    }
  }

  played_cluster cluster{3};
  member_id leader = 0;
  member_id follower = 0;
  member_id other = 0;
  uint64_t term = 0;
};

} // namespace

TEST_F(PreVoteTest, AFollowerThatWasCutOffReturnsWithoutAnElection) {
  cut(follower, {leader, other});
  cluster.pass(10 * election_timeout);
  EXPECT_EQ(cluster[follower].log->leader(), 0U) << "it reports that it has no leader";
  cluster[leader].propose("meanwhile");
  heal();
  cluster.pass(3 * election_timeout);
  expect_same_leadership();
  EXPECT_EQ(cluster[follower].commands.back(), "meanwhile");
}

TEST_F(PreVoteTest, AFollowerThatReachesOnlyTheOtherFollowerDeposesNobody) {
  cut(follower, {leader});
  cluster.pass(10 * election_timeout);
  heal();
  cluster.pass(3 * election_timeout);
  expect_same_leadership();
}

TEST_F(PreVoteTest, AQuiescedFollowerTrustsItsConnectionAndTheLeaderWakes) {
  cluster.pass(4 * election_timeout);
  ASSERT_TRUE(cluster.all_sleep());
  cluster.now += 60 * election_timeout;
  cut(follower, {leader});
  cluster[follower].carry_out(cluster[follower].log->reach(cluster.now, leader, false));
  cluster.pass(5 * election_timeout);
  EXPECT_TRUE(cluster[other].log->sleeps());
  heal();
  cluster.pass(3 * election_timeout);
  expect_same_leadership();
}

TEST_F(PreVoteTest, TheBestLogWinsAlthoughAnotherMemberHasAHigherTerm) {
  cluster.down.insert(other);
  cluster[leader].propose("only two have it");
  cluster.deliver();
  cluster[other].hard_state = {term + 5, other};
  cluster[other].start(cluster.now);
  cluster.down = {leader};
  cluster.pass(10 * election_timeout);
  EXPECT_EQ(cluster.leader(), follower);
}

TEST_F(PreVoteTest, AMemberThatAvoidsLeadershipIgnoresATransfer) {
  cluster.traits->avoiding = {follower};
  EXPECT_EQ(cluster.ask(cluster[leader], &replicated_log::transfer, follower), log_answer::accepted);
  cluster.pass(log_time{1'500});
  expect_same_leadership();
  EXPECT_TRUE(cluster[leader].propose("goes on"));
}

TEST(AvoidedLeadershipTest, AnotherMemberIsElected) {
  for (auto connection_fails : {false, true})
    for (member_id step : {0, 1}) {
      played_cluster cluster{3};
      cluster.connect();
      cluster.elect();
      cluster.pass(log_time{300});
      auto lost = cluster.leader();
      auto avoiding = (lost + step) % 3 + 1;
      cluster.traits->avoiding = {avoiding};
      cluster.down.insert(lost);
      if (connection_fails)
        cluster.reach(lost, false);
      cluster.elect();
      EXPECT_EQ(cluster.leader(), 6 - lost - avoiding) << connection_fails << step;
    }
}

TEST_F(PreVoteTest, AMemberThatAvoidsLeadershipLeadsIfNobodyElseCan) {
  cluster.down.insert(other);
  cluster[leader].propose("only two have it");
  cluster.deliver();
  cluster.traits->avoiding = {follower};
  cluster.down = {leader};
  cluster.pass(8 * election_timeout);
  EXPECT_EQ(cluster.leader(), follower);
}

} // namespace overwatch
