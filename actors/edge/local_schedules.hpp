#pragma once

#include "actors/automation/schedule_book.hpp"
#include "actors/edge/effects.hpp"
#include "actors/state/values/wrong_clock.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// The schedules that an edge node fires itself, online or not. Its values begin with `schedule/`. Without actors,
/// clock and I/O.
///
/// The server's `schedule_book` makes all decisions. They follow the clock as a server's do, with one difference: no
/// slot runs twice. A device without a real-time clock boots with an old time, so each schedule remembers the spans of
/// time whose slots it has handled.
class local_schedules {
public:
  /// `unfinished`: the node's own tasks that survived a restart.
  local_schedules(std::string node, uint64_t seed, const edge_values& stored, const std::vector<task_id>& unfinished,
                  timestamp now);

  /// These are all of its schedules now. Most calls change nothing. No slot up to a record's `handled` is made up for.
  void obey(const std::vector<schedule_record>& schedules, timestamp now, edge_effects& out);

  /// The machine has booted. The next `tick`, also after a restart, runs the `@reboot` schedules.
  void note_boot(edge_effects& out);

  /// One of the node's own tasks has ended, after all of its attempts.
  void task_ended(const task_record& task, timestamp now, edge_effects& out);

  bool has(const std::string& name) const { return schedules_->contains(name); }

  /// When `tick` has something to do; may be in the past.
  std::optional<timestamp> next_due() const;

  /// Also called at least every 5 s, so that it notices a step of the clock.
  void tick(timestamp now, edge_effects& out);

  /// The newest slots of up to `max_reported_schedules` schedules that have left out or queued a run since the last
  /// call.
  std::vector<edge_slots> take_news();

  /// The next calls of `take_news` repeat all, for a new connection.
  void repeat_news();

private:
  struct progress {
    timestamp origin; // of the intervals, while the clock is before the schedule's creation
    timestamp handled;
    std::vector<timestamp> queued;
    task_id last_task;
    std::vector<std::pair<timestamp, timestamp>> spans; // handled, including both ends
    std::vector<schedule_slot> history;                 // without outcomes, which the cluster learns from the runs

    template <class Inspector>
    friend Inspector::result_type inspect(Inspector& f, progress& x) {
      return f(x.origin, x.handled, x.queued, x.last_task, x.spans, x.history);
    }
  };
  struct entry {
    schedule_record orders; // as the cluster sent it, but pinned to this node
    progress done;
  };
  using entries = std::map<std::string, entry>;

  /// False if nothing has changed.
  bool accept(const schedule_record& x, timestamp now, edge_effects& out);
  void reload(timestamp now, bool jumped);
  std::optional<clock_step> step_to(timestamp now);
  void carry_out(schedule_change& change, edge_effects& out);
  void run_boot_schedules(timestamp now, edge_effects& out);
  /// Returns why the task cannot start; empty if it can.
  std::string start(const submission& task, edge_effects& out);

  std::string node_;
  std::set<task_id> unfinished_;
  std::set<std::string> with_news_;
  timestamp last_time_;
  bool owes_boot_runs_ = false;
  std::unique_ptr<entries> schedules_ = std::make_unique<entries>(); // the book points to them, also after a move
  schedule_book book_;
};

} // namespace overwatch
