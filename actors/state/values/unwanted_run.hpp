#pragma once

#include "messages/task.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace overwatch {

/// On a server, it tells a repair from the notifications of its alert, and from a retry that a user has asked for.
inline std::string unique_key_of_repair(const task_id& id) { return "repair:" + to_string(id); }

/// What the node that is about to start a task knows of the reason for it.
struct run_sources {
  std::function<bool(const std::string& name)> has_schedule;
  std::function<bool(const task_id& repair)> wants_repair;
};

/// Why a scheduled run or a repair must be cancelled instead of started; empty if it may start.
inline std::string_view why_unwanted(const task_spec& x, const run_sources& sources) {
  if (x.origin.kind == origin_kind::schedule && !sources.has_schedule(x.origin.id))
    return "its schedule was deleted, or no longer applies to its node";
  if (x.origin.kind == origin_kind::alert && !sources.wants_repair(x.id))
    return "the resource recovered, is silenced or is no longer monitored";
  return {};
}

} // namespace overwatch
