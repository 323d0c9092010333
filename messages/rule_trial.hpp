#pragma once

#include "messages/guarded_name.hpp"
#include "messages/task_id.hpp"

#include <optional>
#include <string>

/// The task whose event a `test_rule_request` uses. A released request cannot grow, so the id follows its `name`.
namespace overwatch {

inline std::string with_trial_task(std::string name, const task_id& task) {
  return with_guard(std::move(name), to_string(task));
}

/// Removes the task, if any, from `name`.
inline std::optional<task_id> take_trial_task(std::string& name) {
  const auto at = name.find(guard_separator);
  if (at == std::string::npos)
    return std::nullopt;
  const auto task = parse_task_id(name.substr(at + guard_separator.size()));
  name.resize(at);
  return task;
}

} // namespace overwatch
