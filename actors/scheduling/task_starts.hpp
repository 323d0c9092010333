#pragma once

#include "actors/scheduling/attempts.hpp"
#include "actors/scheduling/contenders.hpp"
#include "actors/scheduling/limit_races.hpp"
#include "actors/scheduling/probations.hpp"
#include "actors/state/log/command.hpp"

#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// Why nothing starts at all.
enum class standstill : uint8_t { none, leaving, stopped, disk_full };

/// Does it hold up tasks of this type? Messages to people go out also while dispatch is stopped.
bool holds_up(standstill x, const std::string& task_type);

/// Decides which tasks start next, and where.
///
/// Owns: who waits first for room, and since when. A task that waits for room while smaller ones keep passing it gets a
/// node to itself after a while: nothing else that asks for resources starts there before it. A suspect (see
/// `isolation`) waits at the front of its queue for an idle worker, and after the same time accepts a busy one.
///
/// A task is prefetched only if no worker has a free slot for it. When the next task of a type needs a free slot, no
/// other task of that type is prefetched, so that a slot becomes free.
class task_starts {
public:
  /// `reserve_after`: for so long others may pass.
  task_starts(std::chrono::seconds reserve_after, ready_queue& ready, fleet& nodes, attempts& running)
    : reserve_after_{reserve_after}, ready_{ready}, nodes_{nodes}, running_{running}, probations_{nodes} {}

  /// Puts starts behind the commands of a log entry, up to `limit` commands: of what waits, and of what this entry
  /// submits. What starts has its slot from now on.
  void add_to(command_batch& entry, size_t limit, timestamp now, standstill still = standstill::none);

  /// Notes failed attempts. A backlog is no older than the tasks that a start has left in it.
  void follow(const task_change& x);

  /// Call it before `attempts::follow`.
  void judge_worker(const task_change& x, timestamp now);

  probations& on_probation() { return probations_; }

  /// The state machine has applied or refused the task's start.
  void settle(const task_id& id, bool started);

  /// How many tasks could start on the pool, were there more slots.
  priority_counts waiting_for(const fleet::pool& x, timestamp now) const;

  /// The clock was corrected: nobody has waited for long.
  void forget_waits() {
    waiting_.clear();
    suspects_.clear();
    crowded_until_.fill({});
    aged_groups_.clear();
    races_.forget_times();
    probations_.forget_times();
  }

  /// How often it has looked at a task type or a ready queue. This measures its work.
  uint64_t examined() const { return examined_; }

private:
  fleet::pool* pool_for(const std::string& task_type, const ready_key& task, timestamp now);
  std::vector<contenders::queue> find_queues(const std::vector<std::string>& types, contenders& to, timestamp now);
  double risen(const contenders::queue& x, timestamp now) const;
  void note_age(const start_candidate& x, timestamp now);
  void await_slot(const std::string& task_type);
  void start_queued(const std::vector<std::string>& types, command_batch& entry, size_t limit, timestamp now);
  void reserve(timestamp now);
  fleet::pool* place(const std::string& task_type, ready_key& task, timestamp now);
  void start(const ready_key& task, fleet::pool& pool, passed_priorities passed, timestamp now, command_batch& entry);
  void start_submitted(command_batch& entry, size_t submits, timestamp now, standstill still);
  std::optional<size_t> slot_of_open_limits(const task_spec& spec, timestamp now) const;

  std::chrono::seconds reserve_after_;
  ready_queue& ready_;
  fleet& nodes_;
  attempts& running_;
  probations probations_;
  std::map<std::string, std::pair<task_id, timestamp>> waiting_; // by task type
  std::map<task_id, timestamp> suspects_;                        // since when each has waited for an idle worker
  std::set<std::string> awaiting_slots_;                         // task types without prefetch in the current entry
  // By a hash of a task's limits: until when such tasks go through the ready queue, because a direct start was refused.
  std::array<timestamp, 256> crowded_until_{};
  std::map<task_id, std::pair<size_t, timestamp>> direct_starts_; // of limited tasks, in flight: that hash, and when
  start_turns turns_{nodes_};
  limit_races races_{turns_, running_};
  // By a hash of a contested queue and a limit: when their backlog began, and when its last aged task started.
  std::map<uint64_t, std::pair<timestamp, timestamp>> aged_groups_;
  bool has_reserved_ = false;
  uint64_t fleet_changes_ = 0; // when the queues that fit no pool were last woken
  uint64_t examined_ = 0;
};

} // namespace overwatch
