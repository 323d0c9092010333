// Tasks with different limits never share a line, and a state in which they did is repaired.

#include "actors/state/values/line_name.hpp"
#include "config/log/long_work.hpp"
#include "config/text/digits.hpp"
#include "config/text/strings.hpp"
#include "tests/actors/state/played_partition.hpp"
#include "tests/support/numbered_accounts.hpp"

#include <gmock/gmock.h>

#include <random>
#include <ranges>
#include <set>

namespace overwatch::test {

namespace {

setting_command raise_format_to(uint32_t format) { return {std::string{format_setting}, std::to_string(format)}; }

// Random transfers on two replicas, of which one is restarted at random. It knows which tasks wait and run.
class played_bank {
public:
  played_bank(uint64_t seed, uint32_t format) : engine_{seed} { apply({raise_format_to(format)}); }

  size_t below(size_t n) { return engine_() % n; }

  applied_entry apply(const std::vector<command>& commands) {
    if (below(20) == 0)
      below(2) == 0 ? restarted_.restart() : restarted_.crash();
    const auto there = restarted_.apply(commands);
    auto here = steady.apply(commands);
    for (size_t i = 0; i < commands.size(); ++i)
      EXPECT_EQ(there.results.at(i).error.code, here.results.at(i).error.code);
    return here;
  }

  void submit_transfers(size_t count, const spec_change& more = {}) {
    std::vector<command> submits;
    for (; count > 0; --count)
      submits.emplace_back(submit(++last_, [&](task_spec& x) {
        accounts_.draw(x);
        x.fairness_key = "tenant " + std::to_string(below(2));
        if (more)
          more(x);
        waiting[last_] = x.resources.exclusive;
      }));
    apply(submits);
  }

  // Proposes the start of each ready task, the youngest first. Returns how many have started.
  size_t start_ready() {
    std::vector<command> starts;
    std::vector<uint64_t> numbers;
    for (const auto& [n, locks] : std::views::reverse(waiting))
      if (const auto cause = wait_of(steady.task(n)).cause; cause == wait_cause::snapshot)
        apply({promote_command{id_of(n)}}); // as the scheduler does when the scope may be free
      else if (cause == wait_cause::none)
        starts.emplace_back(start_command{id_of(numbers.emplace_back(n)), "here", "noop"});
    const auto results = apply(starts).results;
    const auto before = running.size();
    for (size_t i = 0; i < numbers.size(); ++i)
      if (!results[i].error)
        note_start(numbers[i]);
    return running.size() - before;
  }

  void finish_one() {
    const auto n = take_any(running);
    EXPECT_FALSE(apply({steady.outcome(n)}).results.at(0).error);
    ended_[n];
  }

  void take_random_step() {
    const auto kind = below(20);
    if (kind < 5) {
      submit_transfers(1 + below(4));
    } else if (kind < 10) {
      start_ready();
    } else if (kind < 17 && !running.empty()) {
      finish_one();
    } else if (kind == 17 && !waiting.empty()) {
      const auto n = take_any(waiting);
      apply({cancel_command{id_of(n), "not needed"}});
      ended_[n];
    } else if (!ended_.empty()) {
      apply({remove_command{id_of(take_any(ended_))}});
    }
  }

  // Runs until nothing starts any more.
  void run_out() {
    do {
      while (!running.empty())
        finish_one();
      while (steady.state->has_work_left())
        apply({continue_command{}});
      apply({continue_command{}}); // a refused start has made way for an older task
    } while (start_ready() + start_ready() > 0);
  }

  void expect_nothing_left() {
    EXPECT_TRUE(waiting.empty()) << "task " << waiting.begin()->first << " stalls";
    EXPECT_EQ(steady.digest(), restarted_.digest());
    EXPECT_EQ(steady.count_keys(keys::prefix(control_partition, 'W')), 0U);
  }

  using locks_by_task = std::map<uint64_t, std::vector<std::string>>;

  played_partition steady;
  locks_by_task waiting;
  locks_by_task running;
  bool checks_order = false;

private:
  uint64_t take_any(locks_by_task& from) {
    return from.extract(std::next(from.begin(), static_cast<ptrdiff_t>(below(from.size())))).key();
  }

  void note_start(uint64_t n) {
    auto own = waiting.extract(n);
    auto shares_a_lock = [&locks = own.mapped()](const auto& other) {
      return std::find_first_of(locks.begin(), locks.end(), other.second.begin(), other.second.end()) != locks.end();
    };
    EXPECT_TRUE(std::ranges::none_of(running, shares_a_lock)) << "task " << n << " takes a held lock";
    EXPECT_FALSE(checks_order && std::any_of(waiting.begin(), waiting.lower_bound(n), shares_a_lock))
      << "task " << n << " passes an older one";
    running.insert(std::move(own));
  }

  std::mt19937_64 engine_;
  numbered_accounts accounts_{*task(0).spec, [this](size_t n) { return below(n); }};
  played_partition restarted_;
  locks_by_task ended_;
  uint64_t last_ = 0;
};

} // namespace

TEST(LineNamesTest, EveryPairOfAccountsHasItsOwnName) {
  std::set<std::string> names;
  std::set<std::string> older_names;
  size_t pairs = 0;
  for (size_t i = 0; i < 200; ++i)
    for (size_t k = 0; k < i; ++k, ++pairs) {
      const auto from = "exclusive:" + numbered_accounts::name_of_account(i);
      const auto to = "exclusive:" + numbered_accounts::name_of_account(k);
      names.insert(line_name_of({{{from, 7}, {to, 7}}}));
      older_names.insert(older_line_name_of({{{from, 7}, {to, 7}}}));
    }
  EXPECT_EQ(names.size(), pairs);
  EXPECT_LT(older_names.size(), pairs);
}

TEST(LineNamesTest, OnlyTheOrderOfTheLimitsHasNoMeaning) {
  const auto name = line_name_of({{{"a", 1}, {"bc", 2}}});
  EXPECT_EQ(line_name_of({{{"bc", 2}, {"a", 1}}}), name);
  const std::set<std::string> others{name, line_name_of({{{"ab", 1}, {"c", 2}}}), line_name_of({{{"a", 2}, {"bc", 1}}}),
                                     line_name_of({{{"a", 1}, {"bc", 2}}, true}),
                                     line_name_of({{{"a", 1}, {"bc", 2}}, false, true})};
  EXPECT_EQ(others.size(), 5U);
  EXPECT_TRUE(is_line_name(name));
}

TEST(LineNamesTest, StoredNamesKeepTheirValues) {
  const line_identity x{{{"exclusive:a", 1}, {"exclusive:b", 2}}, true};
  std::string digits;
  for (const auto byte : line_name_of(x).substr(6))
    digits += strings::hex(static_cast<unsigned char>(byte), 2);
  EXPECT_EQ(strings::lower(digits), "f74228ee97784625f6e372908362b771918d97be");
  EXPECT_EQ(older_line_name_of(x), "line:8115898750135258580");
}

TEST(LineNamesTest, TransfersRunInOrderAndLeaveNothingBehind) {
  for (uint64_t seed = 1; seed <= 10 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    played_bank bank{seed, line_names_format};
    bank.checks_order = true;
    for (int step = 0; step < 300; ++step)
      bank.take_random_step();
    bank.run_out();
    bank.expect_nothing_left();
  }
}

// Under the older names, the locks name tasks that have ended or were deleted, and do not know others that wait.
TEST(LineNamesTest, TheEarlierFormatSurvivesSharedLinesAndTheNewOneRepairsThem) {
  size_t stalls = 0;
  for (uint64_t seed = 1; seed <= 30 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    played_bank bank{seed, line_names_format - 1};
    for (int step = 0; step < 300; ++step)
      bank.take_random_step();
    if (seed % 2 == 0) {
      bank.run_out();
      stalls += bank.waiting.empty() ? 0 : 1;
    }
    bank.apply({raise_format_to(line_names_format)});
    bank.checks_order = true;
    for (auto steps = bank.below(100); steps > 0; --steps)
      bank.take_random_step();
    bank.run_out();
    bank.expect_nothing_left();
  }
  EXPECT_GT(stalls, 0U) << "no seed had anything to repair";
}

// Some tasks wait for a scope instead of their locks, and tasks arrive and leave between the slices.
TEST(LineNamesTest, ALargeBacklogMovesInSlicesAndKeepsItsOrder) {
  played_bank bank{1, line_names_format - 1};
  bank.submit_transfers(1, [](task_spec& x) { x.snapshot.keys = {"ledger/"}; });
  ASSERT_EQ(bank.start_ready(), 1U);
  bank.submit_transfers(3, [](task_spec& x) { x.snapshot.keys = {"ledger/"}; });
  bank.submit_transfers(2'500, [&](task_spec& x) {
    if (bank.below(10) > 0)
      x.resources.exclusive = {"from" + std::to_string(bank.below(500)), "to" + std::to_string(bank.below(500))};
  });
  bank.apply({raise_format_to(line_names_format)});
  bank.checks_order = true;
  size_t slices = 0;
  for (; bank.steady.state->has_work_left(); ++slices)
    bank.take_random_step();
  EXPECT_GT(slices, 3U);
  bank.run_out();
  bank.expect_nothing_left();
}

// Most locks have one or two tasks, so they open and close while their tasks' older lines are shared.
TEST(LineNamesTest, TasksThatStartDuringARebuildKeepTheOrder) {
  size_t early_starts = 0;
  for (uint64_t seed = 1; seed <= 5 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    played_bank bank{seed, line_names_format - 1};
    bank.submit_transfers(1'500, [&](task_spec& x) {
      if (bank.below(10) > 0)
        x.resources.exclusive = {"from" + std::to_string(bank.below(1'000)), "to" + std::to_string(bank.below(1'000))};
    });
    for (int step = 0; step < 50; ++step)
      bank.take_random_step();
    bank.apply({raise_format_to(line_names_format)});
    bank.checks_order = true;
    while (bank.apply({continue_command{}}).are_locks_closed) {
      early_starts += bank.start_ready();
      bank.take_random_step();
    }
    bank.run_out();
    bank.expect_nothing_left();
  }
  EXPECT_GT(early_starts, 0U) << "no task has started during a rebuild";
}

TEST(LineNamesTest, ARebuildShowsItsProgressAlsoAfterARestart) {
  played_partition x;
  x.apply({raise_format_to(line_names_format - 1)});
  std::vector<command> submits;
  for (uint64_t n = 1; n <= 4'500; ++n)
    submits.emplace_back(submit(n, [n](task_spec& spec) {
      spec.resources.exclusive = {"from" + std::to_string(n % 7), "to" + std::to_string(n % 11)};
    }));
  x.apply(submits);
  x.apply({raise_format_to(line_names_format)});
  x.restart();
  x.apply({continue_command{}});
  constexpr std::chrono::seconds any_age{0};
  std::set<std::string> shown;
  while (x.apply({continue_command{}}).has_work_left) {
    const auto work = list_long_work(long_work::effect::in_background, any_age);
    ASSERT_THAT(work, testing::ElementsAre(testing::MatchesRegex(
                        "rebuilding the lock queues of partition 0: [0-9]+ of at most 4500 tasks")));
    shown.insert(work.front());
  }
  EXPECT_GT(shown.size(), 1U);
  EXPECT_THAT(list_long_work(long_work::effect::in_background, any_age), testing::IsEmpty());
}

TEST(LineNamesTest, TheOnlyTaskOfALockStartsDuringARebuild) {
  played_partition x;
  x.apply({raise_format_to(line_names_format - 1)});
  auto with_locks = [](uint64_t n, const std::vector<std::string>& locks) {
    return submit(n, [&](task_spec& spec) { spec.resources.exclusive = locks; });
  };
  std::vector<command> submits{with_locks(1, {"report"})};
  for (uint64_t n = 2; n <= 2'500; ++n)
    submits.emplace_back(with_locks(n, {"from" + std::to_string(n % 7), "to" + std::to_string(n % 11)}));
  x.apply(submits);
  x.apply({raise_format_to(line_names_format)});
  EXPECT_TRUE(x.starts(1));

  x.apply({with_locks(3'001, {"report"}), with_locks(3'002, {"a", "b"}), with_locks(3'003, {"c", "from1"})});
  EXPECT_FALSE(x.starts(3'001)) << "the lock is held";
  EXPECT_TRUE(x.starts(3'002));
  EXPECT_FALSE(x.starts(3'003)) << "older tasks wait for one of its locks";
  x.apply({x.outcome(1)});
  EXPECT_EQ(wait_of(x.task(3'001)).cause, wait_cause::none);
  EXPECT_TRUE(x.starts(3'001));
  EXPECT_TRUE(x.apply({continue_command{}}).are_locks_closed);
}

TEST(LineNamesTest, WithoutLinesNothingIsRebuiltAndNoLockWaits) {
  played_partition x;
  x.apply({raise_format_to(line_names_format - 1)});
  std::vector<command> submits;
  for (uint64_t n = 1; n <= 1'500; ++n)
    submits.emplace_back(submit(n, [n](task_spec& spec) { spec.resources.exclusive = {std::to_string(n / 2)}; }));
  x.apply(submits);
  EXPECT_FALSE(x.apply({raise_format_to(line_names_format)}).has_work_left);
  EXPECT_TRUE(x.starts(1'500));
}

} // namespace overwatch::test
