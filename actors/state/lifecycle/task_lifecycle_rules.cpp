#include "actors/state/lifecycle/task_lifecycle.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "actors/state/values/undeclared_gate.hpp"
#include "messages/compensation.hpp"
#include "messages/constraint_scope.hpp"
#include "messages/required_gates.hpp"
#include "messages/retry.hpp"
#include "messages/settlement.hpp"
#include "messages/shared_keys.hpp"

/// The rules that every new task passes, whichever way it arrives: its gates, the constraints of its type, and the
/// scope of its unique key.
namespace overwatch {

failure task_lifecycle::check_gates(const task_spec& x) const {
  if (context_.format < known_gates_format || x.further.get(checks_gates) != true)
    return {};
  auto find_undeclared = [this](const task_spec& task, const char* place) -> failure {
    for (size_t i = 0; i < task.required_gates.size(); ++i)
      if (documents_.find(document_kind::gate, task.required_gates[i]) == nullptr) {
        auto fault = undeclared_gate(task.required_gates[i], i, admission_.declared_gates());
        fault.field.insert(0, place);
        return fault;
      }
    return {};
  };
  if (auto fault = find_undeclared(x, ""))
    return fault;
  const auto undo = x.further.get(compensating_task);
  return undo && undo->spec ? find_undeclared(*undo->spec, "/compensation") : failure{};
}

// A retry cannot leave the partition of its original.
failure task_lifecycle::check_partition(const task_spec& x) const {
  const auto constraints = context_.partition == control_partition ? std::nullopt : constraints_of(constraints_, x);
  if (!constraints || !constraints->has_limits() || x.further.get(retry_of) || x.further.get(rollback_of))
    return {};
  return {ec::unavailable, std::string{belongs_in_control_field},
          "the type " + x.task_type + " has just got limits, which another partition enforces; try again"};
}

// The ancestor would wait for the task, and the task for the lock. A retry stands in for the first task of its chain.
void task_lifecycle::omit_locks_of_ancestors(const task_spec& x, type_constraints& constraints) {
  const auto local = [this](const std::optional<task_id>& id) {
    return id && !context_.is_remote(*id) ? tasks_.lookup(*id) : nullptr;
  };
  const auto earlier = x.further.get(retry_ancestors).value_or(std::vector<task_id>{});
  const auto* first = earlier.empty() || x.further.get(parent_task) ? nullptr : local(earlier.back());
  for (const auto* ancestor = local((first != nullptr ? *first->spec : x).further.get(parent_task));
       ancestor != nullptr && !is_terminal(ancestor->state.status);
       ancestor = local(ancestor->spec->further.get(parent_task))) {
    if (!keeps_locks(*ancestor->spec))
      continue;
    const auto kept = locks_of(*ancestor->spec);
    std::erase_if(constraints.exclusive, [&](const std::string& name) {
      return std::ranges::contains(kept, reason_of_limit(limit_kind::exclusive, name));
    });
    std::erase_if(constraints.concurrency, [&](const concurrency_limit& limit) {
      return std::ranges::contains(kept, reason_of_limit(limit_kind::concurrency, limit.key));
    });
  }
}

std::shared_ptr<task_spec> task_lifecycle::with_rules(const task_spec& x) {
  auto all = constraints_of(constraints_, x);
  if (context_.format < type_rules_format || (!all && x.required_gates.empty()) || x.further.get(rollback_of))
    return nullptr;
  std::shared_ptr<task_spec> spec;
  if (all && context_.partition != control_partition) {
    spec = with_constraints(x, {all->gates, all->on_closed_gate, all->cancel_on_gate_close});
  } else if (all) {
    if (x.further.get(parent_task) || x.further.get(retry_of))
      omit_locks_of_ancestors(x, *all);
    spec = with_constraints(x, *all);
  }
  if (!x.required_gates.empty() && !x.further.get(checks_gates).has_value()) {
    if (!spec)
      spec = std::make_shared<task_spec>(x);
    spec->further.set(checks_gates, true);
  }
  return spec;
}

// A schedule or an alert derives its keys, and may have changed its task since.
failure task_lifecycle::check_key_holder(const task_spec& x) {
  const auto id = context_.format >= type_rules_format ? keys_.holder_of(x.unique_key) : std::nullopt;
  const auto* entry = id ? tasks_.lookup(*id) : nullptr;
  if (entry == nullptr)
    return {};
  const auto& holder = *entry->spec;
  const auto origin = x.origin.kind;
  if ((origin == origin_kind::schedule || origin == origin_kind::alert) && origin == holder.origin.kind)
    return {};
  const auto limited = x.further.get(limited_submitter);
  const auto is_shared = asks_to_share_keys(x) && !holder.further.get(limited_submitter).has_value();
  if (is_shared || (x.task_type == holder.task_type && (limited != true || x.subsystem == holder.subsystem)))
    return {};
  if (limited.has_value() || asks_to_share_keys(x)) // the holder may be beyond the limits, so it is not named
    return {ec::conflict, "/unique_key",
            "a task of another type or subsystem holds the unique key " + x.unique_key +
              ", and a limited access key shares no keys: use another key"};
  return {ec::conflict, "/unique_key",
          "task " + to_string(holder.id) + " of the type " + holder.task_type + " holds the unique key " +
            x.unique_key + ": use another key, or set share_keys if the two types do the same work"};
}

} // namespace overwatch
