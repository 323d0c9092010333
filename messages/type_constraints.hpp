#pragma once

#include "messages/task.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

/// The gates and limits that the handler of a task type declares. They bind every new task of the type.
namespace overwatch {

struct type_constraints {
  std::vector<std::string> gates{};
  gate_policy on_closed_gate = gate_policy::fail;
  bool cancel_on_gate_close = false;
  std::vector<std::string> exclusive{};
  std::vector<concurrency_limit> concurrency{};
  std::vector<rate_limit> rates{};
  bool keep_locks = false;
  bool keep_order = false;

  /// Whether they have something that only the control partition enforces.
  bool has_limits() const { return !exclusive.empty() || !concurrency.empty() || !rates.empty(); }
  bool empty() const { return gates.empty() && !has_limits(); }

  /// Afterwards these are at least as strict as `other`. Of two numbers for one key, the smaller one counts.
  void merge(const type_constraints& other);
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, type_constraints& x) {
  return f(x.gates, x.on_closed_gate, x.cancel_on_gate_close, x.exclusive, x.concurrency, x.rates, x.keep_locks,
           x.keep_order);
}

/// The workers of one type may differ, so together they can declare this many times what one task can have.
inline constexpr size_t merged_constraints_factor = 4;

/// The gates in `required_gates` that the node has added. The task waits while one of them is undeclared.
inline constexpr further_field<std::vector<std::string>> added_gates{260};

/// A copy of the task with the gates that it lacks, and with each other kind of which it has none. Null if that would
/// add nothing.
std::shared_ptr<task_spec> with_constraints(const task_spec& x, const type_constraints& constraints);

/// The constraints in force are settings, so that every partition has them. The task type follows this prefix.
inline constexpr std::string_view type_constraints_setting = "type_constraints.";

/// The constraints of all types, as the settings have them. Not thread-safe.
class type_constraint_table {
public:
  type_constraint_table() = default;
  explicit type_constraint_table(const std::map<std::string, std::string>& settings);

  /// Follows a setting, and ignores those of other subjects. An empty value removes the constraints.
  void set(std::string_view key, const std::string& value);

  /// Null if the type has none.
  const type_constraints* find(std::string_view task_type) const;

  /// `with_constraints` for the task's type.
  std::shared_ptr<task_spec> bind(const task_spec& x) const;

private:
  std::map<std::string, type_constraints, std::less<>> types_;
};

/// The `failure::field` with which a partition refuses a task that its type's limits put into the control partition.
inline constexpr std::string_view belongs_in_control_field = "/task_type/limits";

} // namespace overwatch
