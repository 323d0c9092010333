#include "runtime/store_upkeep.hpp"

#include "config/fs/stoppable_wait.hpp"
#include "config/fs/thread_name.hpp"
#include "config/log/log.hpp"
#include "runtime/output_budget.hpp"
#include "runtime/storage/reclaim.hpp"
#include "runtime/storage/rocks_store.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr std::chrono::seconds upkeep_interval{5};
constexpr std::chrono::seconds sweep_interval{1};             // while the sweep of shared values has work
constexpr std::chrono::seconds fruitless_upkeep_interval{15}; // after a round that found nothing to reclaim
constexpr int upkeep_pause_factor = 5;                        // bounds the share of time spent on a large store

// A low disk never takes the newest output, which may explain why it is low.
constexpr uint64_t protected_output_bytes = 16ULL << 20;

constexpr uint64_t notable_bytes = 1ULL << 20;

} // namespace

store_upkeep::store_upkeep(rocks_store& db, const store_upkeep_options& options)
  : db_{db}, options_{options}, thread_{[this](const std::stop_token& stop) { run(stop); }} {}

void store_upkeep::run(const std::stop_token& stop) {
  name_this_thread("store-upkeep");
  stop_ = [stop] { return stop.stop_requested(); };
  using clock = std::chrono::steady_clock;
  clock::time_point next_round;
  auto was_low = false;
  auto next_check = clock::now() + upkeep_interval;
  for (auto is_sweeping = false;;) {
    const auto wake = is_sweeping ? std::min(next_check, clock::now() + sweep_interval) : next_check;
    if (!wait_unless_stopped(stop, wake))
      return;
    is_sweeping = db_.sweep().step(stop_);
    const auto began = clock::now();
    if (began < next_check)
      continue;
    next_check = began + upkeep_interval;
    if (db_.free_bytes() < 2 * options_.min_free_bytes)
      options_.free_other_files();
    const auto is_low = db_.free_bytes() < options_.min_free_bytes;
    if (began < next_round && (was_low || !is_low))
      continue;
    enforce_budget();
    flush_deletions(db_);
    // It begins before the disk counts as low, so that usually no task is refused.
    const auto is_short = has_compaction_failed() || db_.free_bytes() < 2 * options_.min_free_bytes;
    const auto is_fruitless = is_short && !free_space();
    was_low = is_low && is_fruitless;
    const auto ended = clock::now();
    next_round = ended + std::max<clock::duration>(is_fruitless ? fruitless_upkeep_interval : std::chrono::seconds{},
                                                   upkeep_pause_factor * (ended - began));
  }
}

bool store_upkeep::has_compaction_failed() {
  const auto before = std::exchange(failed_compactions_, failed_compactions(db_));
  const auto has_failed = failed_compactions_ > before;
  if (!std::exchange(lacks_room_, has_failed) && has_failed)
    log_line(severity::warning, "store", "a compaction lacks disk space; reclaiming space file by file instead",
             {{"free_bytes", db_.free_bytes()}});
  return has_failed;
}

// Measuring reads all output, so it waits until a good part of the budget has been written since the last time.
void store_upkeep::enforce_budget() {
  const auto budget = options_.output_budget_bytes;
  const auto written = written_bytes(db_);
  if ((measured_at_ && written - *measured_at_ < budget / 4) || (!measured_at_ && db_.used_bytes() + written < budget))
    return;
  measured_at_ = written;
  if (const auto stored = stored_output_bytes(db_, stop_); stored > budget)
    drop_output(stored - budget, "task output exceeds tasks.output-budget-mb");
}

bool store_upkeep::free_space() {
  const auto before = db_.used_bytes();
  // A disk that has been low needs some headroom, or the next task would make it low again.
  const auto was_low = db_.free_bytes() < options_.min_free_bytes;
  const auto enough = options_.min_free_bytes + (was_low ? options_.min_free_bytes / 2 : 0);
  reclaim_space(db_, stop_);
  if (const auto left = db_.free_bytes(); left < enough) {
    const auto stored = stored_output_bytes(db_, stop_);
    const auto spare = stored - std::min(stored, protected_output_bytes);
    // Output is given up only if that ends the shortage.
    if (left + spare >= options_.min_free_bytes &&
        drop_output(std::min(spare, 2 * options_.min_free_bytes - left), "the disk is almost full"))
      reclaim_space(db_, stop_);
  }
  const auto after = db_.used_bytes();
  if (after + notable_bytes > before)
    return false;
  log_line(severity::info, "store", "reclaimed disk space",
           {{"bytes", before - after}, {"free_bytes", db_.free_bytes()}});
  return true;
}

bool store_upkeep::drop_output(uint64_t bytes, const char* reason) {
  const auto dropped = drop_oldest_output(db_, bytes, stop_);
  if (dropped.tasks > 0)
    log_line(severity::warning, "store", "deleted the output of the oldest finished tasks",
             {{"reason", reason}, {"tasks", dropped.tasks}, {"bytes", dropped.bytes}});
  return dropped.tasks > 0;
}

} // namespace overwatch
