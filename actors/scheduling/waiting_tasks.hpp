#pragma once

#include "actors/scheduling/parked_tasks.hpp"
#include "actors/scheduling/paused_tenants.hpp"
#include "actors/scheduling/ready_queue.hpp"
#include "actors/scheduling/timer_queue.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// The tasks of a partition that wait: for a slot, for a time, or for something named. Follows the log, and says which
/// of them may go on.
///
/// Owns: bounded windows over what the store has of them, and the times at which rate keys have tokens again. Whoever
/// has it reads the pages that it wants.
class waiting_tasks {
public:
  struct options {
    ready_queue::options ready;
    size_t timer_window = 65'536; ///< timers in memory
  };

  /// Tasks that are let go at once: as many commands.
  static constexpr size_t max_let_go = 1'000;

  explicit waiting_tasks(const options& x, partition_id partition = control_partition)
    : ready_{x.ready}, timers_{x.timer_window, false, partition} {}

  /// What the store has of them. Said before the first change.
  void expect(const role_report& x);

  /// The log entry at `index` did this to a task.
  void follow(const task_change& change, uint64_t index);

  /// What tasks waited for is free, or will be at a time.
  void follow(const applied_entry& entry);

  /// The reason holds no more.
  void release(const std::string& reason);

  /// Takes those that may try again now.
  std::vector<task_id> let_go(timestamp now);

  /// Takes the timers that are due.
  std::vector<timer_queue::timer> take_due(timestamp now) { return timers_.take_due(now, max_let_go); }

  /// When the next timer is due, or the next token of a rate key is there.
  std::optional<timestamp> next_time() const;

  /// When a task that waits for this rate key may try again.
  std::optional<timestamp> next_token(const std::string& reason) const;

  /// Those that wait for a slot only.
  ready_queue& ready() { return ready_; }
  const ready_queue& ready() const { return ready_; }

  const parked_tasks& parked() const { return parked_; }

  paused_tenants& paused() { return paused_; }
  const paused_tenants& paused() const { return paused_; }

  /// Pages that should be read now; each is told once until it is added or has failed.
  struct pages {
    std::vector<ready_request> ready;
    std::vector<parked_request> parked;
    std::optional<timer_request> timers;
  };
  pages wanted_pages();
  void add_page(const ready_page& x);
  void add_page(const parked_page& x) { parked_.add_page(x); }
  void add_page(const timer_page& x) { timers_.pages().add_page(x.keys, x.exhausted, x.applied); }
  void page_failed(const ready_request& x) { ready_.page_failed(x); }
  void page_failed(const parked_request& x) { parked_.page_failed(x.reason); }
  void page_failed(const timer_request&) { timers_.pages().page_failed(); }

private:
  void place(const task_change& change, uint64_t index);
  void move(const task_change& change, uint64_t index);
  void forget_rates(timestamp now);
  bool is_woken_here(const std::string& reason) const;

  ready_queue ready_;
  timer_queue timers_;
  parked_tasks parked_;
  paused_tenants paused_;
  std::map<std::string, rate_wait> rates_; // without tokens
  std::map<timestamp, std::set<std::string>> rates_by_time_;
};

} // namespace overwatch
