#include "messages/error_code.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "tests/bench/bench.hpp"
#include "tests/monitoring/series/series_node.hpp"

#include <malloc.h>
#include <time.h>

#include <algorithm>
#include <cmath>
#include <random>
#include <stdexcept>

namespace overwatch::bench {

namespace {

constexpr std::chrono::seconds series_interval{10};
constexpr int series_hours = 30; ///< long enough for blocks to fill

double cpu_seconds() {
  timespec time{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) * 1e-9;
}

double heap_bytes() {
  auto heap = ::mallinfo2();
  return static_cast<double>(heap.uordblks + heap.hblkhd);
}

struct series_cost {
  double core_percent = 0;
  double memory_mb = 0;
  double read_ms = 0; ///< of 2,000 points
};

/// Feeds and replicates as a node does, without the Raft log, by a clock that does not wait.
series_cost feed_series(size_t metrics, int hours) {
  support::scratch_directory directory;
  auto opened = open_rocks_store(directory.path() + "/data", {});
  if (!opened)
    throw std::runtime_error{describe(opened.error()).message};
  auto heap = heap_bytes();
  test::series_node node{**opened};
  auto& store = node.series();
  std::mt19937_64 random{1};
  std::normal_distribution<> noise{40, 10};
  std::vector<series_sample> samples;
  for (size_t i = 0; i < metrics; ++i)
    samples.push_back({"bench", std::to_string(i / 10), "metric_" + std::to_string(i % 10), "%", {}, 0});
  auto begin = now();
  auto time = begin;
  double cpu = 0;
  double most = 0;
  int rounds = 0;
  for (; time < begin + std::chrono::hours{hours}; time += series_interval, ++rounds) {
    check_interrupted();
    for (auto& x : samples) {
      x.time = time;
      x.value = std::abs(noise(random));
    }
    auto before = cpu_seconds();
    auto error = store.add(samples);
    if (!error && rounds % 6 == 0)
      error = store.prune(time);
    node.replicate(time);
    cpu += cpu_seconds() - before;
    if (error)
      throw std::runtime_error{describe(error).message};
    most = std::max(most, heap_bytes() - heap);
  }
  series_cost result;
  result.core_percent = 100 * cpu / (rounds * static_cast<double>(series_interval.count()));
  result.memory_mb = most / (1024 * 1024);
  constexpr int reads = 20;
  auto before = cpu_seconds();
  for (int i = 0; i < reads; ++i) {
    auto reply = store.read({"bench", "0", "metric_0", time - series_interval * 1999, time, {}});
    if (!reply || reply->points.size() < std::min<size_t>(rounds, 1999))
      throw std::runtime_error{"the history lacks points"};
  }
  result.read_ms = (cpu_seconds() - before) * 1e3 / reads;
  return result;
}

} // namespace

void measure_series(const bench_options& options, report& results) {
  auto few = feed_series(options.series_metrics / 100, series_hours);
  results.set("series_few_core_percent", few.core_percent);
  results.set("series_few_mb", few.memory_mb);
  results.set("series_read_ms", few.read_ms);
  auto many = feed_series(options.series_metrics, 1);
  results.set("series_many_core_percent", many.core_percent);
  results.set("series_many_mb", many.memory_mb);
}

} // namespace overwatch::bench
