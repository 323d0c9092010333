#include "actors/state/values/shared_limit.hpp"

#include "actors/state/values/lock_fields.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace overwatch {

std::string reason_of_limit(limit_kind kind, std::string_view key) {
  std::string reason;
  reason.reserve(name_of(kind).size() + 1 + key.size());
  reason.append(name_of(kind)).append(":").append(key);
  return reason;
}

limit_record record_of_limit(std::string_view reason) {
  const auto colon = reason.find(':');
  limit_record result;
  result.kind = parse_name<limit_kind>(limit_kind_names, reason.substr(0, colon)).value_or(result.kind);
  result.key = reason.substr(colon + 1);
  return result;
}

void add_stated_number(limit_record& record, const stated_limit& x) {
  record.waiting += x.waiting;
  record.running += x.running;
  if (x.limit > record.limit)
    std::tie(record.limit, record.per) = std::tie(x.limit, x.per);
  auto& all = record.stated;
  auto own =
    std::ranges::find_if(all, [&](const auto& y) { return std::tie(y.limit, y.per) >= std::tie(x.limit, x.per); });
  if (own == all.end() || own->limit != x.limit || own->per != x.per)
    own = all.insert(own, {x.limit, x.per});
  own->waiting += x.waiting;
  own->running += x.running;
  if (all.size() > max_stated_limits)
    all.pop_back();
}

task_id keeper_of(const limit_record& x) {
  return x.in_front.size() > priority_names.size() ? x.in_front[priority_names.size()] : task_id{};
}

void set_keeper(limit_record& x, const task_id& keeper) {
  x.in_front.resize(priority_names.size());
  x.in_front.push_back(keeper);
}

namespace {

bool states_a_limit(const task_spec& spec) {
  return !spec.concurrency.key.empty() || !spec.resources.exclusive.empty() || !spec.rate.key.empty();
}

// Unlike `concurrency_limits_of` and `rate_limits_of`, it does not copy the only limit that most tasks have.
template <class Limit, class Visit>
void for_each_limit(const Limit& first, const std::optional<std::vector<Limit>>& more, Visit visit) {
  if (!first.key.empty())
    visit(first);
  if (more)
    std::for_each(more->begin(), more->end(), visit);
}

std::vector<shared_limit> stated_limits_of(const task_spec& spec) {
  std::vector<shared_limit> result;
  if (!states_a_limit(spec))
    return result;
  auto add = [&](shared_limit x) {
    if (std::ranges::none_of(result, [&](const auto& y) { return y.reason == x.reason; }))
      result.push_back(std::move(x));
  };
  for (const auto& name : spec.resources.exclusive)
    add({reason_of_limit(limit_kind::exclusive, name)});
  for_each_limit(spec.concurrency, spec.further.get(more_concurrency), [&](const auto& x) {
    add({reason_of_limit(limit_kind::concurrency, x.key), x.limit});
  });
  for_each_limit(spec.rate, spec.further.get(more_rates), [&](const auto& x) {
    add({reason_of_limit(limit_kind::rate, x.key), x.limit, x.per});
  });
  return result;
}

} // namespace

bool has_ordered_name(const task_spec& spec) {
  const auto& fields = spec.further;
  return states_a_limit(spec) &&
         ((!fields.get(has_kept_locks) && !fields.get(borrowed_names)) || !shared_limits_of(spec).empty());
}

std::vector<shared_limit> shared_limits_of(const task_spec& spec) {
  auto result = stated_limits_of(spec);
  if (result.empty() || spec.further.empty())
    return result;
  if (spec.further.get(has_kept_locks))
    std::erase_if(result, [](const auto& x) { return x.is_serial(); });
  if (spec.further.get(has_lost_keys))
    std::erase_if(result, [](const auto& x) { return record_of_limit(x.reason).kind == limit_kind::concurrency; });
  for (const auto& reason : spec.further.get(borrowed_names).value_or({}))
    std::erase_if(result, [&](const auto& x) { return x.reason == reason; });
  return result;
}

std::vector<std::string> locks_of(const task_spec& spec) {
  std::vector<std::string> result;
  for (auto& x : stated_limits_of(spec))
    if (x.is_serial())
      result.push_back(std::move(x.reason));
  return result;
}

} // namespace overwatch
