#include "tests/replication/played_cluster.hpp"

#include <gtest/gtest.h>

/// Leaders whose connections fail.
namespace overwatch {

namespace {

constexpr log_time short_promise{666}; // two thirds of it

core_message_kind kind_of(const log_message& x) {
  raft_envelope envelope;
  return decode_message(x.bytes, envelope) ? envelope.content.kind : core_message_kind{};
}

/// Three members that know each other in reach, awake.
struct LossTest : testing::Test {
  LossTest() { begin(); }

  void begin() {
    cluster.connect();
    cluster.elect();
    cluster.pass(log_time{300});
    lost = cluster.leader();
    term = cluster[lost].log->term();
  }

  void kill_leader() {
    cluster.down.insert(lost);
    cluster.reach(lost, false);
  }

  // How long nobody leads from now on.
  log_time until_another_leads() {
    auto since = cluster.now;
    while (cluster.leader() == 0 && cluster.now < since + 5 * election_timeout)
      cluster.pass(log_time{10});
    return cluster.now - since;
  }

  bool another_leads() {
    for (auto& [id, x] : cluster.nodes)
      if (id != lost && x->log->leads())
        return true;
    return false;
  }

  played_cluster cluster{3};
  member_id lost = 0;
  uint64_t term = 0;
};

} // namespace

TEST_F(LossTest, ALeaderThatDiedIsSucceededOnceItsLeaseIsOver) {
  kill_leader();
  EXPECT_LE(until_another_leads(), short_promise + log_time{20});
  EXPECT_EQ(cluster[cluster.leader()].log->term(), term + 1) << "nobody votes against another";
}

TEST_F(LossTest, OfFiveTheFourOthersAgreeAtOnce) {
  cluster = played_cluster{5};
  begin();
  kill_leader();
  EXPECT_LE(until_another_leads(), short_promise + log_time{20});
  EXPECT_EQ(cluster[cluster.leader()].log->term(), term + 1);
}

TEST_F(LossTest, WhoHasMoreEntriesLeads) {
  for (member_id behind = 1; behind <= 3; ++behind) {
    if (behind == lost)
      continue;
    cluster = played_cluster{3};
    begin();
    cluster.is_lost = [&](member_id to, const log_message&) { return to == behind; };
    cluster[lost].propose("only one of them has it");
    cluster.deliver();
    cluster.is_lost = [](member_id, const log_message&) { return false; };
    kill_leader();
    EXPECT_LE(until_another_leads(), short_promise + log_time{20});
    EXPECT_EQ(cluster.leader(), 6 - lost - behind);
  }
}

TEST_F(LossTest, OneConnectionThatFailsElectsNobody) {
  auto one = lost % 3 + 1;
  cluster[one].carry_out(cluster[one].log->reach(cluster.now, lost, false));
  cluster.is_lost = [&](member_id to, const log_message& x) {
    raft_envelope envelope;
    return decode_message(x.bytes, envelope) &&
           ((to == one && envelope.from == lost) || (to == lost && envelope.from == one));
  };
  cluster.pass(election_timeout - log_time{110}); // a heartbeat earlier it was heard
  for (auto& [id, x] : cluster.nodes)
    EXPECT_EQ(x->log->term(), term) << id;
  cluster.is_lost = [](member_id, const log_message&) { return false; };
  cluster[one].carry_out(cluster[one].log->reach(cluster.now, lost, true));
  cluster.pass(3 * election_timeout);
  EXPECT_EQ(cluster.leader(), lost);
  EXPECT_EQ(cluster[lost].log->term(), term);
}

TEST_F(LossTest, ALeaderThatIsHeardAgainStays) {
  cluster.reach(lost, false);
  cluster.pass(log_time{10});
  cluster.reach(lost, true);
  cluster.pass(3 * election_timeout);
  EXPECT_EQ(cluster.leader(), lost);
  EXPECT_EQ(cluster[lost].log->term(), term);
}

// It lives, and may answer reads until its lease is over.
TEST_F(LossTest, NobodyLeadsBesideALease) {
  cluster.reach(lost, false);
  cluster.is_lost = [&](member_id to, const log_message& x) {
    raft_envelope envelope;
    return to == lost || (decode_message(x.bytes, envelope) && envelope.from == lost);
  };
  auto& old = *cluster[lost].log;
  auto had_lease = false;
  for (auto end = cluster.now + 2 * election_timeout; cluster.now < end; cluster.pass(log_time{10})) {
    had_lease |= old.has_lease(cluster.now);
    ASSERT_FALSE(another_leads() && old.has_lease(cluster.now));
  }
  EXPECT_TRUE(had_lease);
  EXPECT_TRUE(another_leads());
}

TEST_F(LossTest, WithoutAMajorityThatKnowsOfLossesSilenceDecides) {
  cluster.is_lost = [](member_id, const log_message& x) { return kind_of(x) == core_lost_leader; };
  kill_leader();
  auto took = until_another_leads();
  EXPECT_GE(took, election_timeout - log_time{110});
  EXPECT_LT(took, 5 * election_timeout);
}

TEST_F(LossTest, AVoteThatIsAskedForTooEarlyIsGivenLater) {
  auto& voter = cluster[lost % 3 + 1];
  auto candidate = 6 - lost - (lost % 3 + 1);
  raft_envelope x;
  x.from = candidate;
  x.to = lost % 3 + 1;
  x.content.kind = core_vote;
  x.content.term = term + 1;
  x.content.index = voter.log->last_index();
  x.content.index_term = term;
  auto ask = [&] { voter.carry_out(voter.log->receive(cluster.now, encode_message(x))); };
  ask();
  EXPECT_TRUE(voter.sent.empty());
  cluster.pass(election_timeout + log_time{200}); // later all would sleep, and nothing be promised any more
  EXPECT_EQ(voter.log->term(), term) << "the leader was heard";
  EXPECT_EQ(cluster.leader(), lost);
  cluster.down = {lost, candidate};
  ask();
  EXPECT_TRUE(voter.sent.empty());
  cluster.pass(election_timeout - log_time{150}); // the last append came up to a heartbeat earlier
  EXPECT_EQ(voter.log->term(), term) << "that was promised";
  cluster.pass(log_time{200});
  EXPECT_EQ(voter.hard_state.vote, candidate);
  EXPECT_EQ(voter.log->term(), term + 1);
}

TEST_F(LossTest, AGroupThatSleptElectsAtOnce) {
  cluster.pass(log_time{4'000});
  ASSERT_TRUE(cluster.all_sleep());
  cluster.now += log_time{60'000};
  kill_leader();
  EXPECT_LE(until_another_leads(), log_time{30});
}

} // namespace overwatch
