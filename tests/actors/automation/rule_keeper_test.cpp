#include "actors/automation/rule_keeper.hpp"

#include "messages/codec.hpp"
#include "tests/actors/automation/played_log.hpp"

#include <gtest/gtest.h>

using namespace std::chrono_literals;

namespace overwatch::test {

/// How rules are carried out, without actors; the test judges them. When they fire is tested with `rule_book`, and all
/// of it together with the generator.
class RuleKeeperTest : public ::testing::Test {
protected:
  struct question {
    judge_request request;
    std::function<void(caf::expected<judge_reply>)> done;
  };

  rule_links links() {
    rule_links x;
    x.node = "here";
    x.clock = [this] { return now; };
    x.steady_clock = [] { return clock_watch::steady_time{}; };
    x.ids = [this](timestamp time) { return ids_.next(time, 0); };
    x.propose = log.proposer();
    x.judge = [this](judge_request request, std::function<void(caf::expected<judge_reply>)> done) {
      questions.push_back({std::move(request), std::move(done)});
    };
    x.check = [](const rule_definition& x, const std::function<void(const failure&)>& done) {
      done(x.make == "no lua" ? failure{ec::invalid, "/make", "syntax error"} : failure{});
    };
    x.ask_stats = [](const std::function<void(const std::optional<stats_reply>&)>& done) { done(stats_reply{}); };
    return x;
  }

  /// The applied entry comes first.
  void apply() {
    auto x = log.take();
    tell(x);
    x.done(played_log::results_of(x));
  }

  void tell(const played_log::proposal& x) {
    applied_entry entry;
    entry.documents.push_back(played_log::change_of(x));
    keeper.applied(entry);
  }

  void put(const std::string& name, const std::string& make = "one") {
    rule_definition x;
    x.make = make;
    keeper.put({name, x}, answer());
  }

  rule_keeper::record_answer answer() {
    return [this](const caf::expected<rule_record>& x) { answers.push_back(x ? ec::none : describe(x.error()).code); };
  }

  void generate() {
    keeper.generate([this](const caf::expected<submit_reply>& x) {
      receipts.push_back(x ? static_cast<int>(x->receipts.size()) : -1);
    });
  }

  /// Answers the oldest question: the rule fires and creates `count` tasks.
  void fire(size_t count = 1) {
    judge_reply x;
    x.holds = true;
    x.decision.fires = true;
    auto spec = std::make_shared<task_spec>();
    spec->name = "task";
    x.tasks = std::vector<submission>(count, {spec, std::make_shared<const std::string>("{}")});
    reply(std::move(x));
  }

  void reply(caf::expected<judge_reply> x) {
    auto question = std::move(questions.at(0));
    questions.erase(questions.begin());
    question.done(std::move(x));
  }

  std::string make_of(const std::string& name) {
    auto x = keeper.find(name);
    return x ? x->definition.make : "none";
  }

  using codes = std::vector<ec>;
  timestamp now{1'800'000'000s};
  played_log log;
  std::vector<question> questions;
  codes answers;
  std::vector<int> receipts; ///< of each `generate`; -1: it failed
  rule_keeper keeper{links()};

private:
  task_id_generator ids_{1};
};

TEST_F(RuleKeeperTest, AnswersNothingBeforeAllIsLoaded) {
  put("a");
  generate();
  EXPECT_EQ(answers, codes{ec::unavailable});
  EXPECT_EQ(receipts, std::vector{-1});
  EXPECT_FALSE(keeper.list());
  keeper.begin();
  EXPECT_TRUE(keeper.list()->rules.empty());
}

TEST_F(RuleKeeperTest, TasksOfAFiringAreInOneEntryWithTheRule) {
  keeper.begin();
  put("a");
  EXPECT_EQ(make_of("a"), "none") << "it is not durable yet";
  apply();
  generate();
  fire(2);
  ASSERT_EQ(log.proposed.at(0).commands.size(), 3u);
  rule_record stored;
  ASSERT_TRUE(decode(*log.proposed[0].document().value, stored));
  EXPECT_EQ(stored.created, 2u);
  EXPECT_TRUE(receipts.empty());
  apply();
  EXPECT_EQ(receipts, std::vector{2});
  EXPECT_EQ(keeper.find("a")->tasks, stored.tasks);
}

TEST_F(RuleKeeperTest, ClientsGoBeforeARoundAndOneAfterTheOther) {
  keeper.begin();
  for (const auto* name : {"a", "b", "c"}) {
    put(name);
    apply();
  }
  generate();
  put("a", "two");
  keeper.remove({"b"}, answer());
  ASSERT_EQ(questions.size(), 1u);
  EXPECT_TRUE(log.proposed.empty()) << "a is being judged";
  reply(judge_reply{});
  ASSERT_EQ(log.proposed.size(), 1u);
  EXPECT_TRUE(questions.empty());
  apply();
  apply();
  EXPECT_EQ(make_of("a"), "two");
  EXPECT_EQ(make_of("b"), "none");
  ASSERT_EQ(questions.size(), 1u);
  EXPECT_EQ(questions[0].request.rule.name, "c") << "b is gone";
  reply(judge_reply{});
  EXPECT_EQ(receipts, std::vector{0});
}

TEST_F(RuleKeeperTest, RequestsThatWaitAreBounded) {
  keeper.begin();
  for (size_t i = 0; i < max_waiting_requests + 1; ++i)
    put("a");
  EXPECT_TRUE(answers.empty());
  put("a");
  EXPECT_EQ(answers, codes{ec::overloaded});
}

TEST_F(RuleKeeperTest, WhatCannotBeStoredLeavesWhatWas) {
  keeper.begin();
  put("a");
  apply();
  put("a", "no lua");
  put("a", "two");
  log.refuse({ec::unavailable, {}, "no leader"});
  EXPECT_EQ(answers, (codes{ec::none, ec::invalid, ec::unavailable}));
  EXPECT_EQ(make_of("a"), "one");
}

TEST_F(RuleKeeperTest, TasksThatCannotBeStoredAreAnErrorOfTheRule) {
  keeper.begin();
  put("a");
  apply();
  generate();
  fire();
  log.refuse({ec::unavailable, {}, "no leader"});
  EXPECT_EQ(receipts, std::vector{-1});
  EXPECT_EQ(keeper.find("a")->error, "cannot store the rule's tasks: no leader");
  EXPECT_EQ(keeper.find("a")->fired, 0u);
}

TEST_F(RuleKeeperTest, FiringThatIsAppliedLateCounts) {
  keeper.begin();
  put("a");
  apply();
  generate();
  fire();
  auto late = log.lose();
  EXPECT_EQ(receipts, std::vector{-1});
  EXPECT_EQ(keeper.find("a")->error, "") << "it may fire all the same";
  EXPECT_EQ(keeper.find("a")->fired, 0u);
  tell(late);
  EXPECT_EQ(keeper.find("a")->fired, 1u);
}

TEST_F(RuleKeeperTest, RuleThatIsRemovedLateMayBeJudgedJustThen) {
  keeper.begin();
  put("a");
  apply();
  keeper.remove({"a"}, answer());
  auto late = log.lose();
  EXPECT_EQ(make_of("a"), "one");
  generate();
  tell(late);
  EXPECT_EQ(make_of("a"), "none");
  fire();
  EXPECT_TRUE(log.proposed.empty());
  EXPECT_EQ(receipts, std::vector{0});
}

TEST_F(RuleKeeperTest, RuleThatIsNotJudgedInTimeHasAnError) {
  keeper.begin();
  put("a");
  apply();
  generate();
  reply(make_error(ec::timed_out, "no answer"));
  apply(); // the error is durable
  EXPECT_EQ(keeper.find("a")->error, "evaluation timed out after 1 min");
  EXPECT_EQ(receipts, std::vector{0});
}

} // namespace overwatch::test
