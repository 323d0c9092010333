#include "actors/state/values/task_filter.hpp"

#include "messages/flow_control.hpp"
#include "messages/held_tasks.hpp"
#include "messages/worker_versions.hpp"

#include <algorithm>

namespace overwatch {

namespace {

template <class T, class U>
bool allows(const std::vector<T>& wanted, const U& x) {
  return wanted.empty() || std::find(wanted.begin(), wanted.end(), x) != wanted.end();
}

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

bool contains(std::string_view text, const std::string& part) {
  auto same = [](char x, char y) { return lower(x) == lower(y); };
  return std::search(text.begin(), text.end(), part.begin(), part.end(), same) != text.end();
}

} // namespace

bool matches(const task_filter& filter, const task_spec& spec, task_status status) {
  auto tag_matches = [&](const std::string& tag) { return allows(filter.tags, tag); };
  auto context_matches = [&](const auto& pair) {
    if (further_fields::is_reserved(pair.first))
      return selects_held(filter) && is_held(spec);
    auto i = spec.context.find(pair.first);
    return i != spec.context.end() && i->second == pair.second;
  };
  return allows(filter.statuses, status) && allows(filter.task_types, spec.task_type) &&
         allows(filter.priorities, spec.importance) && allows(filter.assigned_to, spec.assigned_to) &&
         allows(filter.subsystems, spec.subsystem) && (!filter.origin || *filter.origin == spec.origin.kind) &&
         (filter.origin_id.empty() || filter.origin_id == spec.origin.id) &&
         (!filter.workflow || *filter.workflow == spec.workflow) &&
         (!filter.created_from || spec.created_at >= *filter.created_from) &&
         (!filter.created_to || spec.created_at < *filter.created_to) &&
         (filter.tags.empty() || std::any_of(spec.tags.begin(), spec.tags.end(), tag_matches)) &&
         std::all_of(filter.context.begin(), filter.context.end(), context_matches) &&
         (filter.text.empty() || contains(spec.name, filter.text)) &&
         (filter.required_gate.empty() || std::ranges::contains(spec.required_gates, filter.required_gate)) &&
         (filter.pinned_version.empty() || spec.further.get(pinned_version) == filter.pinned_version) &&
         (filter.unique_key.empty() || filter.unique_key == spec.unique_key) &&
         (filter.fairness_key.empty() || filter.fairness_key == spec.fairness_key);
}

bool is_found_by(const std::string& search, const task_spec& spec, std::string_view payload) {
  auto has_it = [&](std::string_view text) { return contains(text, search); };
  auto in_key = [&](const auto& limit) { return has_it(limit.key); };
  auto in_entry = [&](const auto& entry) { return has_it(entry.first) || has_it(entry.second); };
  auto any = [](const auto& xs, auto test) { return std::any_of(xs.begin(), xs.end(), test); };
  return has_it(spec.name) || has_it(spec.unique_key) || has_it(spec.fairness_key) || has_it(spec.cache.key) ||
         any(spec.tags, has_it) || any(spec.context, in_entry) || any(spec.resources.exclusive, has_it) ||
         any(concurrency_limits_of(spec), in_key) || any(rate_limits_of(spec), in_key) ||
         has_it(payload.substr(0, searched_payload_bytes));
}

} // namespace overwatch
