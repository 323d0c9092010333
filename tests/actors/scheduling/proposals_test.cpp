#include "actors/scheduling/proposals.hpp"

#include "actors/seams/replicated_log.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

/// What goes into the log, without a log: the test applies entries itself.
class ProposalsTest : public ::testing::Test {
protected:
  static command cancel(uint64_t n) { return cancel_command{{n, 1}, {}}; }

  static command submit(uint64_t n, size_t bytes) {
    auto spec = std::make_shared<task_spec>();
    spec->id = {n, 1};
    return submit_command{{std::move(spec), std::make_shared<const std::string>(bytes, 'x')}};
  }

  /// Remembers what the client hears.
  void ask(const std::string& client, std::vector<command> commands, bool together = false) {
    subject.add({std::move(commands), together}, [this, client](caf::expected<propose_reply> reply) {
      if (!reply) {
        failures[client] = describe(reply.error()).code;
        return;
      }
      auto& ids = answers[client];
      for (const auto& x : reply->results)
        ids.push_back(x.id.high);
    });
  }

  std::optional<proposal> next(const std::vector<command>& starts = {}) {
    return subject.next(++number,
                        [&](command_batch& x) { x.commands.insert(x.commands.end(), starts.begin(), starts.end()); });
  }

  /// Each result names its command.
  size_t apply(const proposal& x) {
    applied_entry entry;
    entry.proposal = x.number;
    for (const auto& one : x.batch.commands) {
      command_result result;
      if (const auto* cancelled = std::get_if<cancel_command>(&one))
        result.id = cancelled->id;
      entry.results.push_back(result);
    }
    return subject.answer_clients(entry);
  }

  proposals subject{{2, 3, 10'000, 0}};
  std::map<std::string, std::vector<uint64_t>> answers;
  std::map<std::string, ec> failures;
  uint64_t number = 0;
};

TEST_F(ProposalsTest, FewCommandsWaitForTheEntryBeforeThem) {
  proposals others{{2, 10, 10'000, 3}};
  auto next_of = [&] { return others.next(++number, [](command_batch&) {}); };
  others.add(cancel(1));
  ASSERT_TRUE(next_of());
  others.add(cancel(2));
  others.add(cancel(3));
  EXPECT_FALSE(next_of());
  others.add(cancel(4));
  auto second = next_of();
  ASSERT_TRUE(second);
  EXPECT_EQ(second->batch.commands.size(), 3u);
}

TEST_F(ProposalsTest, CommandsGatherWhileEntriesAreOnTheirWay) {
  EXPECT_FALSE(next());
  subject.add(cancel(1));
  auto first = next();
  subject.add(cancel(2));
  auto second = next();
  ASSERT_TRUE(first && second);
  subject.add(cancel(3));
  subject.add(cancel(4));
  EXPECT_FALSE(next()) << "two are enough";
  apply(*first);
  auto third = next();
  ASSERT_TRUE(third);
  EXPECT_EQ(third->batch.commands.size(), 2u);
  EXPECT_FALSE(subject.empty());
  apply(*second);
  apply(*third);
  EXPECT_TRUE(subject.empty());
}

TEST_F(ProposalsTest, EachClientGetsItsOwnResults) {
  ask("ann", {cancel(1), cancel(2)});
  subject.add(cancel(3));
  ask("bob", {cancel(4), cancel(5)});
  auto first = next();
  auto second = next();
  ASSERT_TRUE(first && second);
  EXPECT_EQ(first->batch.commands.size(), 3u);
  apply(*first);
  EXPECT_EQ(answers, (decltype(answers){{"ann", {1, 2}}}));
  apply(*second);
  EXPECT_EQ(answers["bob"], (std::vector<uint64_t>{4, 5}));
}

TEST_F(ProposalsTest, ClientWhoseCommandsAreSpreadHearsOnceAllAreApplied) {
  subject.add(cancel(1));
  ask("ann", {cancel(2), cancel(3), cancel(4)});
  auto first = next();
  auto second = next();
  apply(*first);
  EXPECT_TRUE(answers.empty());
  apply(*second);
  EXPECT_EQ(answers["ann"], (std::vector<uint64_t>{2, 3, 4}));
}

TEST_F(ProposalsTest, SmallSubmitsLeaveRoomForStarts) {
  proposals usual{{}, [] {}};
  propose_request request;
  const submission task{std::make_shared<const task_spec>(), std::make_shared<const std::string>("{}")};
  request.commands.assign(2'000, submit_command{task, true});
  usual.add(std::move(request), [](const auto&) {});
  EXPECT_EQ(usual.next(1, [](command_batch&) {}).value().batch.commands.size(), 640U);
}

TEST_F(ProposalsTest, WhatBelongsTogetherIsInOneEntry) {
  subject.add(cancel(1));
  ask("ann", {cancel(2), cancel(3), cancel(4)}, true);
  EXPECT_EQ(next()->batch.commands.size(), 1u);
  EXPECT_EQ(next()->batch.commands.size(), 3u);
}

TEST_F(ProposalsTest, EntriesHaveABoundInBytes) {
  ask("ann", {submit(1, 6'000), submit(2, 6'000), submit(3, 100)});
  EXPECT_EQ(next()->batch.commands.size(), 1u);
  EXPECT_EQ(next()->batch.commands.size(), 2u);
}

TEST_F(ProposalsTest, EveryKindOfCommandCountsWithItsEncodedSize) {
  const std::string text(6'000, 'x');
  auto described = submit(1, 0);
  auto spec = std::make_shared<task_spec>();
  spec->description = text;
  std::get<submit_command>(described).task.spec = spec;
  const workflow_command workflow{{}, {std::get<submit_command>(submit(2, text.size())).task}};
  const std::vector<command> all{described, workflow, put_command{document_kind::key, "k", text, {}},
                                 cancel_command{{3, 1}, text}};
  ask("ann", all);
  for (const auto& one : all) {
    auto entry = next();
    ASSERT_EQ(entry->batch.commands.size(), 1u);
    const auto bytes = encode_batch(entry->batch).size();
    EXPECT_GT(bytes, encoded_size(one));
    EXPECT_LE(bytes, encoded_size(one) + batch_header_bytes);
    apply(*entry);
  }
}

TEST_F(ProposalsTest, WhatMustBeAtomicAndDoesNotFitIsRefusedWhole) {
  const auto half = submit(1, max_entry_bytes / 2);
  ask("together", {half, half}, true);
  ask("single", {cancel(1), submit(2, max_entry_bytes)});
  EXPECT_EQ(failures, (decltype(failures){{"together", ec::too_large}, {"single", ec::too_large}}));
  EXPECT_TRUE(subject.empty());
  ask("fits", {submit(2, max_entry_bytes - 1'000)});
  const auto entry = next(std::vector<command>(100, start_command{{7, 1}, std::string(100, 'n'), "noop"}));
  EXPECT_LE(encode_batch(entry->batch).size(), max_entry_bytes) << "starts wait for the next entry";
}

TEST_F(ProposalsTest, BackgroundWorkSharesEachEntryAndHoldsUpNobody) {
  subject = proposals{{1, 3, 10'000, 0, 2}};
  propose_request mass;
  mass.background = true;
  for (uint64_t n = 11; n <= 20; ++n)
    mass.commands.push_back(cancel(n));
  std::vector<uint64_t> results;
  subject.add(std::move(mass), [&](const caf::expected<propose_reply>& reply) {
    for (const auto& x : reply->results)
      results.push_back(x.id.high);
  });
  auto apply_next = [this] {
    auto entry = next();
    apply(*entry);
    return entry->batch.commands.size();
  };
  EXPECT_EQ(apply_next(), 2u);
  ask("ann", {cancel(1), cancel(2), cancel(3)});
  EXPECT_EQ(apply_next(), 9u) << "a busier entry takes a larger slice";
  EXPECT_EQ(answers["ann"], (std::vector<uint64_t>{1, 2, 3}));
  EXPECT_TRUE(results.empty());
  EXPECT_EQ(apply_next(), 2u);
  EXPECT_EQ(results, (std::vector<uint64_t>{11, 12, 13, 14, 15, 16, 17, 18, 19, 20}));
  EXPECT_TRUE(subject.empty());
}

TEST_F(ProposalsTest, NothingAskedForIsAnsweredAtOnce) {
  ask("ann", {});
  EXPECT_EQ(answers.count("ann"), 1u);
  EXPECT_TRUE(subject.empty());
}

TEST_F(ProposalsTest, StartsStandBehindWhatGathered) {
  ask("ann", {cancel(1)});
  auto entry = next({start_command{{7, 1}, "here", "noop"}});
  ASSERT_EQ(entry->batch.commands.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<start_command>(entry->batch.commands.back()));
  EXPECT_EQ(apply(*entry), 1u) << "the first result of a start";
  EXPECT_EQ(answers["ann"], std::vector<uint64_t>{1});
  EXPECT_TRUE(next({start_command{}})) << "starts alone are an entry, too";
}

TEST_F(ProposalsTest, WhatComesFirstPassesAllThatGathered) {
  subject.add(cancel(1));
  subject.add_first(clock_command{});
  auto first = next();
  ASSERT_EQ(first->batch.commands.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<clock_command>(first->batch.commands[0]));
  EXPECT_EQ(next()->batch.commands.size(), 1u);
}

TEST_F(ProposalsTest, CancelCountsUntilItIsApplied) {
  task_spec one;
  one.id = {1, 1};
  task_spec member;
  member.id = {2, 1};
  member.workflow = {3, 1};
  EXPECT_FALSE(subject.cancels(one));
  subject.add(cancel(1));
  subject.add(cancel_workflow_command{member.workflow, {}});
  EXPECT_TRUE(subject.cancels(one) && subject.cancels(member));
  auto entry = next();
  EXPECT_TRUE(subject.cancels(one) && subject.cancels(member));
  apply(*entry);
  EXPECT_FALSE(subject.cancels(one) || subject.cancels(member)) << "the state of the task says it from now on";
}

TEST_F(ProposalsTest, ClientsOfALeaderThatIsNoneAnyMoreHearWhatIsKnown) {
  ask("proposed", {cancel(1), cancel(2), cancel(3)});
  auto entry = next();
  ask("gathered", {cancel(4)});
  subject.give_up();
  EXPECT_EQ(failures, (decltype(failures){{"gathered", ec::not_leader}, {"proposed", ec::timed_out}}));
  EXPECT_TRUE(subject.empty());
  EXPECT_FALSE(subject.has(entry->number)) << "it may be applied all the same: that is not for this one any more";
}

// A batch of the submits 100 to 199 takes more than ten entries.
class ProposalsBatchTest : public ProposalsTest {
protected:
  void ask_for_batch() {
    propose_request x{.commands = {}, .is_batch = true};
    for (uint64_t n = 100; n < 200; ++n)
      x.commands.push_back(submit(n, 1'000));
    subject.add(std::move(x), [this](const caf::expected<propose_reply>& reply) {
      failures["batch"] = reply ? ec::none : describe(reply.error()).code;
    });
  }

  /// Applies the next entry, and returns the numbers of its commands.
  std::vector<uint64_t> take_entry() {
    const auto entry = next().value();
    apply(entry);
    std::vector<uint64_t> numbers;
    for (const auto& x : entry.batch.commands) {
      const auto* cancelled = std::get_if<cancel_command>(&x);
      numbers.push_back(cancelled ? cancelled->id.high : std::get<submit_command>(x).task.spec->id.high);
    }
    return numbers;
  }
};

TEST_F(ProposalsBatchTest, ABatchIsOvertakenButOvertakesNothing) {
  for (uint64_t n = 1; n <= 4; ++n)
    subject.add(cancel(n));
  ask_for_batch();
  subject.add(cancel(5));
  std::vector<uint64_t> order;
  while (!subject.empty())
    order.append_range(take_entry());
  EXPECT_EQ(order.size(), 105U);
  EXPECT_TRUE(std::ranges::is_sorted(order));
  EXPECT_EQ(failures.at("batch"), ec::none);
}

TEST_F(ProposalsBatchTest, FullEntriesDoNotStarveABatch) {
  ask_for_batch();
  for (uint64_t n = 1; n <= 2; ++n)
    ask("large", {submit(n, 9'500)});
  EXPECT_EQ(take_entry(), (std::vector<uint64_t>{1, 100, 101}));
}

TEST_F(ProposalsBatchTest, ABatchYieldsOnlyWhileMoreUrgentTasksStart) {
  ask_for_batch();
  subject.note_start(priority::normal);
  const auto whole = take_entry().size();
  subject.note_start(priority::high);
  for (int i = 0; i < 8; ++i)
    EXPECT_EQ(take_entry().size(), whole / 4);
  EXPECT_EQ(take_entry().size(), whole);
}

TEST_F(ProposalsBatchTest, ABatchFailsWithTheLeadership) {
  ask_for_batch();
  subject.give_up();
  EXPECT_EQ(failures.at("batch"), ec::not_leader);
  EXPECT_TRUE(subject.empty());
}

} // namespace overwatch::test
