#pragma once

#include "actors/state/documents/run_retry.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace overwatch {

/// Knows the unfinished retries of the schedules' runs, so that a due run can treat one as an earlier run.
///
/// It has no durable state. A new leader lists the stored tasks, and follows the Raft log meanwhile. A listed task may
/// be older than what the log has reported, so until `end_loading` the reported ones are remembered and take
/// precedence.
class unfinished_retries {
public:
  /// It ignores the tasks that are no retry of a run.
  void follow(const task_change& x) {
    if (set(*x.spec, x.state, x.kind == change_kind::removed) && !is_loaded_)
      followed_.insert(x.spec->id);
  }

  /// A task from the store.
  void load(const task_record& x) {
    if (!followed_.contains(x.spec.id))
      set(x.spec, x.state, false);
  }

  void end_loading() {
    is_loaded_ = true;
    followed_.clear();
  }

  bool is_loaded() const { return is_loaded_; }

  /// The oldest retry of the group whose start time has come, as an entry for a history.
  std::optional<schedule_slot> first_begun(const run_group& group, timestamp now) const {
    if (const auto found = groups_.find({group.schedule, group.node}); found != groups_.end())
      for (const auto& [id, x] : found->second)
        if (!x.is_delayed || x.start <= now)
          return schedule_slot{std::min(x.start, now), slot_outcome::submitted, false, id, 1, {}};
    return std::nullopt;
  }

private:
  struct retry {
    timestamp start;
    bool is_delayed = false; // its first attempt waits for `start`
  };

  /// False if the task is no retry of a run.
  bool set(const task_spec& spec, const task_state& state, bool is_removed) {
    const auto group = spec.further.get(retried_run);
    if (!group)
      return false;
    const auto place = groups_.try_emplace({group->schedule, group->node}).first;
    if (is_removed || is_terminal(state.status))
      place->second.erase(spec.id);
    else if (state.due && state.fence.attempt == 0)
      place->second[spec.id] = {*state.due, true};
    else
      place->second[spec.id] = {spec.scheduled_at.value_or(spec.created_at), false};
    if (place->second.empty())
      groups_.erase(place);
    return true;
  }

  std::map<std::pair<std::string, std::string>, std::map<task_id, retry>> groups_; // by schedule and node
  std::set<task_id> followed_;
  bool is_loaded_ = false;
};

} // namespace overwatch
