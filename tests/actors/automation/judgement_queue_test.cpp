#include "actors/automation/judgement_queue.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

class JudgementQueueTest : public ::testing::Test {
protected:
  std::shared_ptr<judgement_round> begin(std::vector<std::string> rules) {
    auto round = std::make_shared<judgement_round>();
    round->done = [this](const caf::expected<submit_reply>& x) {
      ended.push_back(x ? static_cast<int>(x->receipts.size()) : -1);
    };
    queue.add(std::move(rules), round);
    return round;
  }

  /// Takes the next one and ends it.
  std::string judge() {
    auto x = queue.take();
    if (!x)
      return {};
    for (const auto& round : x->rounds)
      round->count_down();
    return x->is_for_events() ? x->rule + " for events" : x->rule;
  }

  judgement_queue queue;
  std::vector<int> ended; ///< receipts of each round; -1: it failed
};

TEST_F(JudgementQueueTest, RoundEndsWithItsLastRule) {
  begin({"a", "b"});
  EXPECT_EQ(judge(), "a");
  EXPECT_TRUE(ended.empty());
  EXPECT_EQ(judge(), "b");
  EXPECT_EQ(ended, std::vector{0});
  EXPECT_EQ(judge(), "");
}

TEST_F(JudgementQueueTest, RoundWithoutRulesEndsAtOnce) {
  begin({});
  EXPECT_EQ(ended, std::vector{0});
}

TEST_F(JudgementQueueTest, OneJudgementServesAllRoundsThatWaitForIt) {
  begin({"a", "b"});
  queue.add_for_events("c");
  EXPECT_EQ(judge(), "a");
  begin({"a", "b", "c"});
  EXPECT_EQ(judge(), "b");
  EXPECT_EQ(ended, std::vector{0}) << "the second round waits for a and c";
  EXPECT_EQ(judge(), "c for events") << "which is not that of the round";
  EXPECT_EQ(judge(), "a");
  EXPECT_EQ(judge(), "c");
  EXPECT_EQ(ended.size(), 2u);
}

TEST_F(JudgementQueueTest, RoundFailsWhenNothingCameOfIt) {
  auto failed = begin({"a"});
  failed->fault = {ec::unavailable, {}, "no leader"};
  judge();
  auto some = begin({"a"});
  some->fault = failed->fault;
  some->reply.receipts.resize(1);
  judge();
  EXPECT_EQ(ended, (std::vector{-1, 1}));
}

TEST_F(JudgementQueueTest, ARuleWaitsOnceForAllItsEvents) {
  queue.add_for_events("a");
  queue.add_for_events("a");
  EXPECT_EQ(judge(), "a for events");
  EXPECT_EQ(judge(), "");
  queue.add_for_events("a");
  EXPECT_EQ(judge(), "a for events");
}

} // namespace overwatch::test
