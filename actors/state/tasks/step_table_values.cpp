#include "actors/state/values/format.hpp"
#include "actors/state/tasks/step_table.hpp"
#include "messages/fnv1a.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

/// Published values. Each is one record, which a write replaces. A dropped value is `cancelled`: it has left the list
/// of values, and its empty record stays until the task starts over, because steps are numbered without gaps.
namespace overwatch {

namespace {

template <class Value>
uint64_t hash_of_value(const Value& x) {
  return fnv1a{}.add(x.note).add(x.result).value();
}

} // namespace

failure step_table::check_value_room(const task_id& id, const step_write& x, size_t freed_names, size_t freed_bytes) {
  const auto* known = find(id, step_kind::value, x.name);
  const auto is_new = known == nullptr || known->record.status == step_status::cancelled;
  if (const auto* names = indexes_.find(value_list_key(id));
      is_new && names != nullptr && names->values.size() - freed_names >= step_limits::values)
    return {ec::too_large, "/name",
            "task " + to_string(id) + " has published " + std::to_string(step_limits::values) +
              " names, which is the limit: continue as new before that, or publish one value that contains several"};
  const auto* all = summary(id);
  freed_bytes += is_new ? 0 : known->record.result.size();
  if (const auto bytes = (all != nullptr ? all->value_bytes : 0) - freed_bytes + x.result.size();
      bytes > step_limits::value_bytes)
    return {ec::too_large, "/result",
            "the values of the task would have " + std::to_string(bytes) + " bytes; at most " +
              std::to_string(step_limits::value_bytes) +
              " are allowed: continue as new before that, or keep it elsewhere and publish its location"};
  return {};
}

// The oldest last.
std::vector<uint32_t> step_table::values_by_age(const task_id& id, const std::vector<uint32_t>& without) {
  std::vector<std::tuple<uint32_t, timestamp, uint32_t>> ages;
  for (const auto number : indexes_.find(value_list_key(id))->values)
    if (const auto& value = at(id, number).record; std::ranges::find(without, number) == without.end())
      ages.emplace_back(value.attempt, value.started_at, number);
  std::ranges::sort(std::views::reverse(ages));
  std::vector<uint32_t> order(ages.size());
  std::ranges::transform(ages, order.begin(), [](const auto& age) { return std::get<2>(age); });
  return order;
}

// Drops nothing if that would not be enough. The values are sorted once per generation, and those of an entity again
// when all that were sorted are gone. A retry, and a generation from before `entity_format`, do not know where it
// began, so all earlier attempts count as earlier.
failure step_table::make_value_room(const task_id& id, uint32_t attempt, const step_write& x, bool of_any_generation) {
  if (indexes_.find(value_list_key(id)) == nullptr)
    return check_value_room(id, x, 0, 0);
  const auto* sorted = indexes_.find(drop_order_key(id));
  auto order = sorted != nullptr ? sorted->values : values_by_age(id, {});
  auto may_sort_again = sorted != nullptr && of_any_generation;
  const auto continuing_attempt = summary(id)->continuing_attempt;
  const auto last_earlier = continuing_attempt != 0 ? continuing_attempt : attempt - 1;
  std::vector<uint32_t> dropped;
  size_t bytes = 0;
  for (; auto fault = check_value_room(id, x, dropped.size(), bytes); order.pop_back()) {
    if (order.empty() && std::exchange(may_sort_again, false))
      order = values_by_age(id, dropped);
    if (order.empty())
      return fault;
    if (const auto& value = at(id, order.back()).record;
        (of_any_generation || value.attempt <= last_earlier) && value.name != x.name) {
      dropped.push_back(value.number);
      bytes += value.result.size();
    }
  }
  for (const auto number : dropped)
    drop_value(id, number,
               of_any_generation && (continuing_attempt == 0 || at(id, number).record.attempt > last_earlier));
  indexes_.put(drop_order_key(id), {std::move(order)});
  return {};
}

// A replay publishes the values of its generation again, which must not displace the newer ones. The note tells that
// to a library, and the hash catches the write of one that does not read it.
void step_table::drop_value(const task_id& id, uint32_t number, bool may_be_replayed) {
  auto step = at(id, number);
  if (may_be_replayed && !step.record.note.empty())
    step.dropped_write = hash_of_value(step.record);
  else
    step.record.note.clear();
  step.record.status = step_status::cancelled;
  step.record.result.clear();
  remember_message(id, {{}, {}, step.record.name});
  replace(id, number, std::move(step));
  auto& listed = indexes_.edit(value_list_key(id)).values;
  std::erase(listed, number);
}

// A value that is published again is no longer among the oldest.
void step_table::leave_drop_order(const task_id& id, uint32_t number) {
  const auto has_order = context_.format >= step_keys_format && summary(id)->dropped_values != 0;
  const auto* order = has_order ? indexes_.find(drop_order_key(id)) : nullptr;
  if (order == nullptr || std::ranges::find(order->values, number) == order->values.end())
    return;
  auto& numbers = indexes_.edit(drop_order_key(id)).values;
  std::erase(numbers, number);
}

failure step_table::publish(const task_id& id, uint32_t attempt, const step_write& x, bool has_started_over,
                            const std::function<bool()>& is_entity) {
  const auto may_drop = has_started_over && context_.format >= entity_format;
  const auto* known = find(id, step_kind::value, x.name);
  const auto* earlier = known != nullptr ? &known->record : nullptr;
  if (known != nullptr && known->dropped_write != 0 && known->dropped_write == hash_of_value(x))
    return {};
  if (earlier != nullptr && earlier->status == step_status::completed && earlier->result == x.result) {
    if (may_drop) // it now belongs to this generation
      edit(id, earlier->number).record.attempt = attempt;
    leave_drop_order(id, earlier->number);
    return annotate(id, earlier->number, x);
  }
  if (auto full = check_value_room(id, x, 0, 0)) {
    const auto of_any_generation = context_.format >= step_keys_format && is_entity();
    if (auto fault =
          may_drop || of_any_generation ? make_value_room(id, attempt, x, of_any_generation) : std::move(full))
      return fault;
  }
  const auto replaced_bytes = earlier != nullptr ? earlier->result.size() : 0;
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
  if (earlier->status == step_status::cancelled)
    indexes_.edit(value_list_key(id)).values.push_back(earlier->number);
  leave_drop_order(id, earlier->number);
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
