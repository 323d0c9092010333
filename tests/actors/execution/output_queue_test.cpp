#include "actors/execution/output_queue.hpp"

#include <gtest/gtest.h>

namespace overwatch::test {

namespace {

class OutputQueueTest : public ::testing::Test {
protected:
  static constexpr uint64_t limit = 1 << 20;

  static attempt_name name(uint64_t n) { return {{n, n}, {1, 1}}; }

  std::shared_ptr<attempt_report> add(uint64_t n, uint64_t bytes, bool ended) {
    auto report = std::make_shared<attempt_report>(limit);
    for (uint64_t i = 0; i < bytes / 1'000; ++i)
      report->log(log_level::info, std::string(999, 'x'), {});
    queue.add(name(n), report, ended);
    return report;
  }

  static uint64_t lines_of(const std::vector<output_command>& chunks) {
    uint64_t result = 0;
    for (const auto& x : chunks)
      result += x.chunk.size.lines;
    return result;
  }

  // Returns the number of lines that are stored before the queue names the attempt.
  uint64_t store_until_complete() {
    uint64_t result = lines_of(queue.batch(limit, time));
    while (queue.acknowledge().empty() && !queue.empty())
      result += lines_of(queue.batch(limit, time));
    return result;
  }

  output_queue queue;
  output_queue::time_point time;
};

} // namespace

TEST_F(OutputQueueTest, BatchIsRepeatedUntilItIsAcknowledged) {
  auto report = add(1, 1'000, false);
  EXPECT_EQ(queue.batch(limit, time).at(0).chunk.size.lines, 1U);
  report->log(log_level::info, "later", {});
  EXPECT_EQ(queue.batch(limit, time).at(0).chunk.start.lines, 0U);
  EXPECT_TRUE(queue.acknowledge().empty());
  EXPECT_EQ(queue.batch(limit, time).at(0).chunk.start.lines, 1U);
  queue.acknowledge();
  EXPECT_TRUE(queue.empty());
}

TEST_F(OutputQueueTest, AttemptsTakeTurnsInBoundedBatches) {
  add(1, 500'000, true);
  add(2, 1'000, true);
  std::vector<attempt_name> complete;
  while (!queue.empty()) {
    uint64_t bytes = 0;
    for (const auto& x : queue.batch(limit, time))
      bytes += x.chunk.size.bytes;
    ASSERT_GT(bytes, 0U);
    EXPECT_LE(bytes, output_queue::batch_bytes + output_chunk::full_bytes);
    for (const auto& x : queue.acknowledge())
      complete.push_back(x);
  }
  EXPECT_EQ(complete, (std::vector{name(2), name(1)}));
}

TEST_F(OutputQueueTest, FloodIsPacedUntilItsAttemptEnds) {
  auto report = add(1, 10 * limit, false);
  while (!queue.batch(limit, time).empty())
    queue.acknowledge();
  EXPECT_GT(report->pending_output(), 0U);
  EXPECT_FALSE(queue.has_backlog());
  time += output_queue::flood_interval;
  EXPECT_EQ(queue.batch(limit, time).size(), 1U);
  queue.acknowledge();
  EXPECT_TRUE(queue.batch(limit, time).empty());
  queue.add(name(1), report, true);
  EXPECT_TRUE(queue.has_backlog());
  EXPECT_FALSE(queue.batch(limit, time).empty());
}

TEST_F(OutputQueueTest, LeaderThatReturnsDuringAStopGetsAllOutputBeforeTheOutcome) {
  add(1, 500'000, true);
  queue.batch(limit, time);
  EXPECT_EQ(lines_of(queue.unstored(name(1), limit)), 500U);
  EXPECT_EQ(store_until_complete(), 500U);
}

TEST_F(OutputQueueTest, KeptOutputIsKeptAgainAtTheNextStop) {
  add(1, 500'000, true);
  for (int stops = 0; stops < 2; ++stops) {
    queue.batch(limit, time);
    auto kept = queue.unstored(name(1), limit);
    queue = {};
    queue.add_kept(name(1), std::move(kept));
  }
  EXPECT_EQ(store_until_complete(), 500U);
}

} // namespace overwatch::test
