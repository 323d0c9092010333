// Output from an attempt's buffer through the state machine to a reader.

#include "actors/log/output_reader.hpp"
#include "actors/seams/handler.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

#include <random>

namespace overwatch::test {

namespace {

class OutputTableTest : public ::testing::Test {
protected:
  static constexpr uint64_t limit = 1 << 20;

  OutputTableTest() {
    x.apply({setting_command{std::string{format_setting}, std::to_string(output_format)}, submit(1)});
    x.start(1);
  }

  /// Line `n` has 100 bytes with its line end.
  static std::string line(uint64_t n) { return std::to_string(n).append(100, '.').substr(0, 99); }

  void write(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i)
      report.log(log_level::info, line(++written), {});
  }

  void store(size_t chunks = SIZE_MAX) {
    for (; chunks > 0; --chunks) {
      auto chunk = report.take_output();
      if (!chunk)
        return;
      x.apply({output_command{id_of(1), 1, limit, false, std::move(*chunk)}});
    }
  }

  static output_command one_line(uint32_t attempt, const std::string& message) {
    output_command result{id_of(1), attempt, limit, true, {}};
    result.chunk.add({beginning, log_level::info, 0, 0, message, {}});
    return result;
  }

  output_page page(const output_request& wanted) {
    x.flush();
    return read_output(x.db, 0, wanted);
  }

  std::vector<log_entry> all(uint32_t page_size = 1'000, const std::string& contains = {}) {
    std::vector<log_entry> result;
    output_request wanted{id_of(1), 0, page_size, true, contains};
    for (auto more = true; more;) {
      auto one = page(wanted);
      result.insert(result.end(), one.entries.begin(), one.entries.end());
      wanted.after = one.next;
      more = one.more;
    }
    return result;
  }

  std::vector<std::string> messages() {
    std::vector<std::string> result;
    for (const auto& entry : all())
      result.push_back(entry.message);
    return result;
  }

  /// Checks that the lines and the notices account for everything that was written. Returns the bytes that are kept.
  uint64_t check_accounted_for(const std::vector<log_entry>& entries) const {
    uint64_t next = 1;
    uint64_t kept = 0;
    for (const auto& entry : entries)
      if (entry.level == log_level::warning) {
        auto lines = std::stoull(entry.message);
        EXPECT_THAT(entry.message, ::testing::HasSubstr("(" + std::to_string(lines * 100) + " bytes) were dropped"));
        next += lines;
      } else {
        EXPECT_EQ(entry.message, line(next++));
        kept += 100;
      }
    EXPECT_EQ(next, written + 1);
    return kept;
  }

  played_partition x;
  attempt_report report{limit};
  uint64_t written = 0;
};

} // namespace

TEST_F(OutputTableTest, OutputUpToTheLimitIsComplete) {
  write(limit / 100);
  store();
  x.crash();
  auto entries = all(777);
  EXPECT_EQ(entries.size(), written);
  EXPECT_EQ(check_accounted_for(entries), written * 100);
  EXPECT_EQ(entries.back().sequence, keys::sequence_of_line(1, written));
}

TEST_F(OutputTableTest, BeyondTheLimitTheBeginningAndTheEndAreKeptAtAnyPaceOfReplication) {
  constexpr uint64_t seed = 29;
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random{seed};
  for (int round = 0; round < 20; ++round) {
    write(random() % 9'000);
    EXPECT_LE(report.pending_output(), limit + output_chunk::full_bytes);
    store(random() % 4);
  }
  store();
  auto entries = all(333);
  auto kept = check_accounted_for(entries);
  EXPECT_GE(kept, limit - 2 * output_chunk::full_bytes);
  EXPECT_LE(kept, limit + output_chunk::full_bytes);
  EXPECT_EQ(entries.size(), kept / 100 + 1) << "one notice";
  EXPECT_EQ(entries[limit / 2 / 100].message, line(limit / 2 / 100 + 1));
}

TEST_F(OutputTableTest, NewestLinesAreThoseOfAForwardRead) {
  write(30'000);
  store();
  auto forward = all();
  for (uint32_t count : {1U, 100U, 6'000U}) {
    auto newest = page({id_of(1), 0, count, false});
    ASSERT_EQ(newest.entries.size(), count);
    EXPECT_TRUE(newest.more);
    for (size_t i = 0; i < count; ++i)
      ASSERT_EQ(newest.entries[i].message, forward[forward.size() - count + i].message);
  }
  auto last = page({id_of(1), forward[forward.size() - 4].sequence, 100, false});
  EXPECT_EQ(last.entries.size(), 3U);
  EXPECT_FALSE(last.more);
}

TEST_F(OutputTableTest, SearchIgnoresCase) {
  write(5'000);
  report.log(log_level::error, "Connection REFUSED", {});
  write(10);
  store();
  auto found = all(10, "refused");
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].sequence, keys::sequence_of_line(1, 5'001));
}

TEST_F(OutputTableTest, RepeatedChunkCountsOnce) {
  report.log(log_level::info, "once", {});
  const output_command chunk{id_of(1), 1, limit, false, report.take_output().value_or(output_chunk{})};
  x.apply({chunk, chunk});
  x.flush();
  x.apply({chunk});
  EXPECT_EQ(messages(), std::vector<std::string>{"once"});
}

TEST_F(OutputTableTest, LongLineIsSplitBetweenCharacters) {
  std::string text;
  for (int i = 0; i < 5'000; ++i)
    text += "\xE2\x82\xAC";
  report.log(log_level::info, text, "[1]");
  store();
  std::string joined;
  auto entries = all();
  for (const auto& entry : entries) {
    EXPECT_EQ(entry.message.size() % 3, 0U);
    EXPECT_EQ(entry.data, &entry == &entries.back() ? "[1]" : continued_line);
    joined += entry.message;
  }
  EXPECT_EQ(joined, text);
}

TEST_F(OutputTableTest, OnlyTheNewestAttemptsKeepTheirOutput) {
  for (uint32_t attempt = 1; attempt <= 7; ++attempt) {
    x.apply({one_line(attempt, std::to_string(attempt))});
    x.finish(1, violation::exception, beginning);
    x.start(1);
  }
  x.apply({one_line(1, "too old"), one_line(9, "not begun")});
  EXPECT_EQ(messages(), (std::vector<std::string>{"3", "4", "5", "6", "7"}));
  EXPECT_EQ(attempts_without_output(x.db, 0, id_of(1)), std::vector<uint32_t>{8});
}

TEST_F(OutputTableTest, ChunkThatAFullDiskRefusedLeavesANotice) {
  auto refused = one_line(1, "lost");
  refused.chunk.lines.clear();
  x.apply({refused, one_line(1, "kept")});
  EXPECT_THAT(messages(), ::testing::ElementsAre(::testing::StartsWith("1 lines (5 bytes) were dropped"), "kept"));
}

TEST_F(OutputTableTest, RemovedTaskLeavesNoOutput) {
  for (auto chunks : {size_t{2}, 2 * output_table::listed_chunks}) {
    for (size_t i = 0; i < chunks; ++i)
      x.apply({one_line(1, "line")});
    EXPECT_EQ(all().size(), chunks);
    x.finish(1);
    x.apply({remove_command{id_of(1)}});
    x.flush();
    for (auto kind : {'l', 'L'})
      EXPECT_EQ(x.count_keys(keys::prefix(0, kind)), 0U);
    x.apply({submit(1)});
    x.start(1);
  }
}

TEST_F(OutputTableTest, AttemptThatBeganBeforeTheUpgradeContinuesItsNumbers) {
  write(3);
  ASSERT_TRUE(report.take_output()); // the release of that time stored these lines on its own node
  write(1);
  store();
  EXPECT_EQ(all().at(0).sequence, keys::sequence_of_line(1, 4));
  EXPECT_EQ(attempts_without_output(x.db, 0, id_of(1)), std::vector<uint32_t>{1});
}

} // namespace overwatch::test
