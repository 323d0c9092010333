#pragma once

#include "actors/health/alerts/alert_book.hpp"
#include "messages/schedule.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

/// Its `resource_id` is the schedule's name, and `reading.note` is the end of the failed run's output.
inline bool is_schedule_alert(const alert_record& x) {
  return x.resource_type == schedule_resource_type && x.metric.empty() && x.monitor.empty();
}

/// The task of the run that a schedule's alert describes; nil if there is none.
task_id run_of(const alert_record& x);

/// Keeps one alert open for each schedule whose newest run failed, was missed, overruns or does not start, or that has
/// a hung run. A schedule that runs on each node has one for each node.
///
/// The alert follows from the schedule's stored history and the state of its tasks, so a new leader reaches the same
/// result.
class schedule_alerts {
public:
  struct problem {
    std::string text;
    timestamp slot;
    task_id task{};
    std::string output{};
  };

  /// The schedule's stored document; null: it was removed. False: it cannot be read, and its alert stays as it is.
  bool set(const std::string& name, const std::string* document);

  /// The same for the schedule's history on one node, which is a `node_history`.
  bool set_node(const std::string& name, const std::string& node, const std::string* document);

  /// Raises, updates and resolves alerts. All alerts and schedules must have been loaded.
  void look(alert_book& alerts, timestamp now);

  struct late_run {
    std::string schedule;
    task_id task;
  };

  /// The unfinished runs that should have started by now. Each is returned again until `take_run_state` reports a
  /// start.
  std::vector<late_run> take_late_runs(timestamp now);

  /// Neither is set if the run has ended, or its task is gone.
  struct run_state {
    std::optional<timestamp> waits_since; ///< when it became due
    std::optional<timestamp> runs_since;
  };

  void take_run_state(const late_run& x, const run_state& state, timestamp now);

  /// True if the next `look` has work.
  bool has_changed() const { return !changed_.empty(); }

  /// The tags of the schedule's task template.
  std::vector<std::string> tags_of(const std::string& name) const;

  std::string description_of(const std::string& name) const;

private:
  enum class start_state : uint8_t { unknown, waits, stalled };

  struct started_run {
    timestamp slot;
    std::optional<timestamp> since; // none: it has ended, and its outcome is not in the history yet
  };

  struct entry {
    std::string description;
    std::vector<std::string> tags;
    bool is_per_node = false;
    std::optional<problem> to_raise;
    bool to_resolve = false;               // after `to_raise`, so that a short problem is still recorded
    std::optional<timestamp> problem_slot; // of the problem that the history shows

    std::vector<schedule_slot> unstarted;      // unfinished runs that are not known to have started, oldest first
    std::map<task_id, started_run> started;    // the other unfinished runs
    start_state oldest = start_state::unknown; // of `unstarted`
    timestamp newest_slot;
    timestamp ask_at;
    bool is_meant_to_wait = false;         // for a gate or another task
    std::map<timestamp, bool> overlapping; // if runs may overlap: the slots in the history, and whether a run has ended

    void follow_runs(const schedule_record& x);
    bool is_late(timestamp since, timestamp now) const;
    bool may_be_stalled(timestamp now) const;
    std::optional<problem> hung_run() const;
  };

  /// What the history of a node has shown since the last `look`.
  struct node_news {
    std::optional<problem> to_raise;
    bool to_resolve = false;
  };

  void update(const std::string& name, alert_book& alerts, timestamp now);
  void update_nodes(const std::string& name, entry& known, alert_book& alerts, timestamp now);

  std::map<std::string, entry> schedules_;
  std::map<std::string, std::set<std::string>> nodes_; // that have a history, by schedule
  std::map<std::string, std::map<std::string, node_news>> node_news_;
  std::set<std::string> changed_;
  std::set<std::string> with_unstarted_;
  bool first_look_ = true;
};

} // namespace overwatch
