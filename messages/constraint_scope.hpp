#pragma once

#include "messages/type_constraints.hpp"

#include <optional>
#include <string>
#include <string_view>

/// A worker that serves only some subsystems constrains only their tasks. So constraints are declared and stored for a
/// *scope*: `TYPE` for all tasks of a type, or `TYPE/SUBSYSTEM`. No task type has a slash.
namespace overwatch {

inline std::string subsystem_scope(std::string_view task_type, std::string_view subsystem) {
  return std::string{task_type}.append(1, '/').append(subsystem);
}

inline std::string type_of_scope(std::string_view scope) { return std::string{scope.substr(0, scope.find('/'))}; }

/// Those of the task's type together with those of its subsystem. Nothing if there are none.
inline std::optional<type_constraints> constraints_of(const type_constraint_table& table, const task_spec& x) {
  const auto* general = table.find(x.task_type);
  const auto* own = x.subsystem.empty() ? nullptr : table.find(subsystem_scope(x.task_type, x.subsystem));
  if (general == nullptr && own == nullptr)
    return std::nullopt;
  auto result = general != nullptr ? *general : *own;
  if (general != nullptr && own != nullptr)
    result.merge(*own);
  return result;
}

} // namespace overwatch
