#include "messages/type_constraints.hpp"

#include "messages/constraint_scope.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/flow_control.hpp"
#include "messages/lock_order.hpp"
#include "messages/settlement.hpp"

#include <algorithm>

namespace overwatch {

namespace {

void merge_names(std::vector<std::string>& all, const std::vector<std::string>& more) {
  for (const auto& name : more)
    if (!std::ranges::contains(all, name))
      all.push_back(name);
}

// The burst of a rate is its `limit`, so that decides between two equal rates.
std::pair<double, uint32_t> looseness_of(const rate_limit& x) {
  return {x.limit / static_cast<double>(x.per.count()), x.limit};
}
uint32_t looseness_of(const concurrency_limit& x) { return x.limit; }

template <class Limit>
void merge_limits(std::vector<Limit>& all, const std::vector<Limit>& more) {
  for (const auto& limit : more)
    if (const auto same = std::ranges::find(all, limit.key, &Limit::key); same == all.end())
      all.push_back(limit);
    else if (looseness_of(limit) < looseness_of(*same))
      *same = limit;
}

template <class Limit>
void set_limits(const std::vector<Limit>& all, Limit& first, task_spec& spec,
                further_field<std::vector<Limit>> others) {
  first = all.front();
  if (all.size() > 1)
    spec.further.set(others, {all.begin() + 1, all.end()});
}

void add_type_gates(const type_constraints& constraints, task_spec& spec) {
  auto added = spec.further.get(added_gates).value_or(std::vector<std::string>{});
  for (const auto& gate : constraints.gates)
    if (!std::ranges::contains(spec.required_gates, gate)) {
      spec.required_gates.push_back(gate);
      added.push_back(gate);
    }
  spec.further.set(added_gates, added);
  if (constraints.on_closed_gate == gate_policy::wait)
    spec.on_closed_gate = gate_policy::wait;
  spec.cancel_on_gate_close |= constraints.cancel_on_gate_close;
}

void add_lock_options(const type_constraints& constraints, task_spec& spec) {
  if (spec.resources.exclusive.empty() &&
      !std::ranges::contains(concurrency_limits_of(spec), 1U, &concurrency_limit::limit))
    return;
  if (constraints.keep_locks)
    spec.further.set(keep_locks, true);
  if (constraints.keep_order)
    spec.further.set(keep_order, true);
}

} // namespace

void type_constraints::merge(const type_constraints& other) {
  merge_names(gates, other.gates);
  merge_names(exclusive, other.exclusive);
  merge_limits(concurrency, other.concurrency);
  merge_limits(rates, other.rates);
  if (other.on_closed_gate == gate_policy::wait)
    on_closed_gate = gate_policy::wait;
  cancel_on_gate_close |= other.cancel_on_gate_close;
  keep_locks |= other.keep_locks;
  keep_order |= other.keep_order;
}

std::shared_ptr<task_spec> with_constraints(const task_spec& x, const type_constraints& constraints) {
  const auto lacks_gate = std::ranges::any_of(
    constraints.gates, [&](const std::string& gate) { return !std::ranges::contains(x.required_gates, gate); });
  const auto lacks_name = !constraints.exclusive.empty() && !has_users_name(x);
  const auto lacks_key = !constraints.concurrency.empty() && x.concurrency.key.empty();
  const auto lacks_rate = !constraints.rates.empty() && x.rate.key.empty();
  if (!lacks_gate && !lacks_name && !lacks_key && !lacks_rate)
    return nullptr;
  auto spec = std::make_shared<task_spec>(x);
  if (lacks_gate)
    add_type_gates(constraints, *spec);
  if (lacks_name)
    merge_names(spec->resources.exclusive, constraints.exclusive);
  if (lacks_key)
    set_limits(constraints.concurrency, spec->concurrency, *spec, more_concurrency);
  if (lacks_rate)
    set_limits(constraints.rates, spec->rate, *spec, more_rates);
  if (lacks_name || lacks_key)
    add_lock_options(constraints, *spec);
  return spec;
}

type_constraint_table::type_constraint_table(const std::map<std::string, std::string>& settings) {
  for (auto i = settings.lower_bound(std::string{type_constraints_setting});
       i != settings.end() && i->first.starts_with(type_constraints_setting); ++i)
    set(i->first, i->second);
}

void type_constraint_table::set(std::string_view key, const std::string& value) {
  if (!key.starts_with(type_constraints_setting))
    return;
  const std::string task_type{key.substr(type_constraints_setting.size())};
  if (type_constraints x; decode(value, x) && !x.empty())
    types_.insert_or_assign(task_type, std::move(x));
  else
    types_.erase(task_type);
}

const type_constraints* type_constraint_table::find(std::string_view task_type) const {
  const auto found = types_.find(task_type);
  return found == types_.end() ? nullptr : &found->second;
}

std::shared_ptr<task_spec> type_constraint_table::bind(const task_spec& x) const {
  const auto constraints = constraints_of(*this, x);
  return constraints ? with_constraints(x, *constraints) : nullptr;
}

} // namespace overwatch
