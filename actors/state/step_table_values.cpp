#include "actors/state/step_table.hpp"

#include <algorithm>
#include <utility>

/// Published values. Each is one record, which a write replaces.
namespace overwatch {

failure step_table::publish(const task_id& id, uint32_t attempt, const step_write& x) {
  const auto* known = find(id, step_kind::value, x.name);
  const auto* earlier = known != nullptr ? &known->record : nullptr;
  if (earlier != nullptr && earlier->status == step_status::completed && earlier->result == x.result)
    return annotate(id, earlier->number, x);
  if (const auto* names = indexes_.find(value_list_key(id));
      earlier == nullptr && names != nullptr && names->values.size() >= step_limits::values)
    return {ec::too_large, "/name",
            "task " + to_string(id) + " has published " + std::to_string(step_limits::values) +
              " names, which is the limit: publish one value that contains several"};
  const auto* all = summary(id);
  const auto replaced_bytes = earlier != nullptr ? earlier->result.size() : 0;
  if (const auto bytes = (all != nullptr ? all->value_bytes : 0) - replaced_bytes + x.result.size();
      bytes > step_limits::value_bytes)
    return {ec::too_large, "/result",
            "the values of the task would have " + std::to_string(bytes) + " bytes; at most " +
              std::to_string(step_limits::value_bytes) + " are allowed: keep it elsewhere and publish its location"};
  if (auto fault = check_bytes(id, x.note.size() + x.result.size() - std::min(x.result.size(), replaced_bytes)))
    return fault;
  stored_step step;
  auto& record = step.record;
  record.kind = step_kind::value;
  record.name = x.name;
  record.status = step_status::completed;
  record.attempt = attempt;
  record.started_at = context_.now();
  record.finished_at = context_.now();
  record.result = x.result;
  record.note = x.note;
  if (earlier == nullptr) {
    append(id, std::move(step));
    return {};
  }
  record.position = earlier->position + 1;
  replace(id, earlier->number, std::move(step));
  return {};
}

std::vector<published_value> step_table::values(const task_id& id, const values_request& x) const {
  const auto numbers = indexes_.peek(x.name.empty() ? value_list_key(id) : step_name_key(id, step_kind::value, x.name));
  std::vector<published_value> result;
  for (const auto number : numbers.value_or(step_numbers{}).values) {
    auto record = steps_.peek(step_key(id, number)).value_or(stored_step{}).record;
    if (record.status == step_status::completed && record.position > x.after)
      result.push_back({std::move(record.name), std::move(record.result), record.position, record.started_at});
  }
  return result;
}

} // namespace overwatch
