#include "tests/monitoring/series/series_node.hpp"
#include "tests/monitoring/series/values.hpp"
#include "tests/support/memory_store.hpp"

#include <gtest/gtest.h>

#include <iostream>

namespace overwatch::test {

namespace {

/// A node that records (source 1), and one that only has the replica (source 2).
class SeriesReplicationTest : public testing::Test {
protected:
  void record(timestamp from, int count) {
    std::vector<series_sample> samples;
    for (int i = 0; i < count; ++i)
      samples.push_back(sample_of(from + seconds{10 * i}, i % 90));
    ASSERT_FALSE(writer->series().add(samples));
  }

  void commit(const std::vector<series_command>& commands) {
    for (const auto& x : commands) {
      writer->apply(x);
      other.apply(x);
    }
  }

  static series_request everything(milliseconds step) { return request_for(start, start + hours{24 * 6}, step); }

  uint64_t own_count(milliseconds step) { return count_of(*writer->series().read(everything(step))); }

  series_reply replica(milliseconds step) {
    auto parts = other.series().read_parts(everything(step));
    return parts.size() == 2 && parts[1].source == 1 ? parts[1].series : series_reply{};
  }

  void expect_everywhere(uint64_t count) {
    for (milliseconds step : {minutes{5}, minutes{60}}) {
      EXPECT_EQ(own_count(step), count) << step.count();
      EXPECT_EQ(count_of(replica(step)), count) << step.count();
    }
  }

  /// Loses unsynced writes, and the replica's state since its last checkpoint.
  void lose_power() {
    writer.reset();
    writer_db = writer_db->lose_unsynced(memory_store::survival::none);
    writer.emplace(*writer_db, series_options{99, {}, {}});
  }

  std::unique_ptr<memory_store> writer_db = std::make_unique<memory_store>();
  memory_store other_db;
  std::optional<series_node> writer{std::in_place, *writer_db};
  series_node other{other_db, {2, {}, {}}};
};

} // namespace

TEST_F(SeriesReplicationTest, ReplicaReturnsTheSamePointsAsTheSource) {
  for (int i = 0; i < 50; ++i) { // longer than the tail
    record(start + minutes{5 * i}, 30);
    writer->replicate(start + minutes{5 * (i + 1)}, {&other});
  }
  expect_everywhere(1500);
  for (milliseconds step : {minutes{5}, minutes{60}})
    EXPECT_EQ(encode(replica(step)), encode(*writer->series().read(everything(step))));
  EXPECT_EQ(replica(seconds{10}).step, minutes{5}) << "raw points stay local";
  EXPECT_TRUE(other.series().read(everything(minutes{5}))->points.empty()) << "they are not the other node's own";
}

TEST_F(SeriesReplicationTest, SendsAPointOnceItsFiveMinutesAreOver) {
  record(start, 10);
  EXPECT_TRUE(writer->replicate(start + minutes{4}, {&other}).empty());
  EXPECT_EQ(writer->replicate(start + minutes{5}, {&other}).size(), 1u);
  EXPECT_TRUE(writer->replicate(start + minutes{6}, {&other}).empty());
  expect_everywhere(10);
}

TEST_F(SeriesReplicationTest, RepeatedAndLateCommandsChangeNothing) {
  record(start, 30);
  auto first = writer->propose(start + hours{4});
  record(start + minutes{5}, 30);
  auto second = writer->propose(start + hours{4});
  commit(second);
  commit(second);
  commit(first);
  expect_everywhere(60);
  EXPECT_TRUE(writer->propose(start + hours{4}).empty()) << "the replica has it, although nothing was acknowledged";
  expect_everywhere(60);
}

TEST_F(SeriesReplicationTest, KeepsWhatCannotBeSentAcrossARestart) {
  for (int day = 0; day < 4; ++day) {
    record(start + hours{24 * day}, 500);
    ASSERT_FALSE(writer->series().prune(start + hours{24 * (day + 1)}));
    EXPECT_TRUE(writer->propose(start + hours{24 * (day + 1)}, series_role::offline).empty());
  }
  writer.emplace(*writer_db);
  writer->replicate(start + hours{24 * 4}, {&other});
  expect_everywhere(2000);
}

TEST_F(SeriesReplicationTest, TenThousandMetricsGoInBoundedCommands) {
  constexpr size_t metrics = 10'000;
  std::vector<series_sample> samples;
  for (size_t i = 0; i < metrics; ++i)
    samples.push_back(sample_of(start, 1, "metric_" + std::to_string(i)));
  ASSERT_FALSE(writer->series().add(samples));
  size_t updates = 0;
  auto commands = writer->propose(start + minutes{5});
  for (const auto& x : commands) {
    updates += x.updates.size();
    EXPECT_LE(x.bytes(), 128u * 1024);
  }
  EXPECT_EQ(updates, metrics);
  EXPECT_LE(commands.size(), metrics / 50);
}

TEST_F(SeriesReplicationTest, TheLeaderPrunesTheHistoryOfALostNode) {
  record(start, 100);
  writer->replicate(start + hours{4}, {&other});
  auto time = start;
  auto advance = [&](int days, series_role role) {
    for (int i = 0; i < days; ++i) {
      ASSERT_FALSE(other.series().prune(time += hours{24}));
      other.replicate(time, {&*writer}, role);
    }
  };
  advance(40, series_role::follower);
  EXPECT_EQ(replica(minutes{5}).step, minutes{5});
  advance(1, series_role::leader);
  EXPECT_EQ(replica(minutes{5}).step, hours{1});
  EXPECT_EQ(count_of(replica(hours{1})), 100u);
  advance(710, series_role::leader);
  EXPECT_EQ(series_rows(other_db, key_space::state).first, 0u);
  EXPECT_EQ(series_rows(*writer_db, key_space::state).first, 0u);
}

// Commands are lost, repeated and reordered, the writer's replica lags, and the writer loses power.
TEST_F(SeriesReplicationTest, RandomFaultsNeitherLoseNorDoubleSamples) {
  auto seed = static_cast<unsigned>(testing::UnitTest::GetInstance()->random_seed());
  std::cout << "GTEST_RANDOM_SEED=" << seed << '\n';
  std::mt19937 random{seed};
  std::vector<series_command> proposed;
  std::vector<series_command> log;
  size_t applied = 0; // by the writer
  auto catch_up = [&] {
    for (; applied < log.size(); ++applied)
      writer->apply(log[applied]);
  };
  auto time = start;
  uint64_t count = 0;
  for (int round = 0; round < 400; ++round) {
    record(time, 3);
    count += 3;
    auto durable = random() % 2 == 0; // the samples, before the pass
    if (durable)
      writer_db->write({}, true);
    auto commands = writer->propose(time += minutes{20});
    proposed.insert(proposed.end(), commands.begin(), commands.end());
    if (!proposed.empty() && random() % 3 != 0) {
      log.push_back(proposed[proposed.size() - 1 - random() % std::min<size_t>(proposed.size(), 3)]);
      other.apply(log.back());
      if (random() % 2 == 0)
        writer->series().acknowledge(log.back());
    }
    if (random() % 2 == 0)
      catch_up();
    if ((durable || !commands.empty()) && random() % 5 == 0) {
      lose_power();
      applied = partition_state{*writer_db, control_partition}.applied();
    }
    ASSERT_EQ(own_count(hours{1}), count) << round;
    ASSERT_LE(count_of(replica(hours{1})), count) << round;
  }
  catch_up();
  writer->replicate(time, {&other});
  expect_everywhere(count);
}

} // namespace overwatch::test
