#include "http/api/door_limits.hpp"

#include "config/text/percent.hpp"
#include "config/text/strings.hpp"
#include "messages/shared_keys.hpp"
#include "messages/snapshot_scope.hpp"

#include <algorithm>
#include <set>

namespace overwatch::http {

namespace {

problem beyond_limits(const caller& who, std::string message) {
  return {403, "forbidden", "the key \"" + who.key->name + "\" is limited to " + std::move(message), {}};
}

// For a task whose snapshot may be restored.
std::optional<problem> refuse_spec_or_scope(const caller& who, const task_spec& spec) {
  if (auto refused = refuse_spec(who, spec))
    return refused;
  if (!is_limited(who) || !has_snapshot_scope(spec))
    return std::nullopt;
  return beyond_limits(who, "some tasks, and a rollback of `snapshot` changes KV keys and files that other tasks use: "
                            "omit `snapshot`, or use a key without limits");
}

// Depends on the limits alone, so a key that replaces another one keeps its names.
std::string name_prefix(const access_limits& limits) {
  constexpr size_t max_scope_bytes = 64;
  auto scope =
    strings::join(std::set<std::string>{limits.task_types.begin(), limits.task_types.end()}, "+", percent_encode);
  if (!limits.subsystem.empty())
    scope += '@' + percent_encode(limits.subsystem);
  return "limited:" + (scope.size() > max_scope_bytes ? hash_of_secret(scope) : scope) + ':';
}

void add_prefix(const std::string& prefix, std::string& name) {
  if (name.empty() || name.compare(0, prefix.size(), prefix) == 0)
    return;
  name = prefix + (prefix.size() + name.size() > task_limits::label_bytes ? hash_of_secret(name) : name);
}

bool has_name_prefix(const caller& who) { return is_limited(who) && who.key->has_prefix; }

// Concurrency keys and exclusive names stay shared: tasks rely on excluding each other, whoever submitted them.
void prefix_shared_names(const caller& who, task_spec& spec) {
  const auto prefix = name_prefix(who.key->limits);
  for (auto* name : {&spec.unique_key, &spec.cache.key, &spec.rate.key})
    add_prefix(prefix, *name);
  if (auto rates = spec.further.get(more_rates)) {
    limit_rates(who, *rates);
    spec.further.set(more_rates, *rates);
  }
}

std::optional<response> refuse_stored(service& s, const caller& who, const task_id& id,
                                      std::optional<problem> (*check)(const caller&, const task_spec&)) {
  if (!is_limited(who))
    return std::nullopt;
  auto task = s.ask<task_record>(get_request{id});
  if (!task)
    return error_response(task.error());
  if (auto refused = check(who, task->spec))
    return error_response(*refused);
  return std::nullopt;
}

} // namespace

std::optional<problem> refuse_type(const caller& who, std::string_view task_type) {
  if (!who.key || who.key->limits.task_types.empty())
    return std::nullopt;
  const auto& types = who.key->limits.task_types;
  if (std::find(types.begin(), types.end(), task_type) != types.end())
    return std::nullopt;
  return beyond_limits(who, "tasks of type " + strings::join(types, ", ") + ", not " + std::string{task_type});
}

std::optional<problem> refuse_subsystem(const caller& who, std::string_view subsystem) {
  if (!who.key || who.key->limits.subsystem.empty() || who.key->limits.subsystem == subsystem)
    return std::nullopt;
  return beyond_limits(who, "tasks of the subsystem " + who.key->limits.subsystem + ", not " + std::string{subsystem});
}

std::optional<problem> refuse_spec(const caller& who, const task_spec& spec) {
  auto out = refuse_type(who, spec.task_type);
  return out ? out : refuse_subsystem(who, spec.subsystem);
}

std::optional<problem> limit_task(const caller& who, submission& task) {
  if (!who.key || (!is_limited(who) && who.key->limits.fairness_key.empty()))
    return std::nullopt;
  if (auto refused = refuse_spec_or_scope(who, *task.spec))
    return refused;
  const auto& limits = who.key->limits;
  auto spec = std::make_shared<task_spec>(*task.spec);
  if (!limits.fairness_key.empty())
    spec->fairness_key = limits.fairness_key;
  if (has_name_prefix(who))
    prefix_shared_names(who, *spec);
  if (is_limited(who) && !(spec->unique_key.empty() && spec->cache.key.empty())) {
    spec->further.erase(share_keys.number);
    spec->further.set(limited_submitter, !limits.subsystem.empty());
  }
  task.spec = std::move(spec);
  return std::nullopt;
}

void limit_rates(const caller& who, std::vector<rate_limit>& rates) {
  if (has_name_prefix(who))
    for (auto& rate : rates)
      add_prefix(name_prefix(who.key->limits), rate.key);
}

std::string key_tag(const caller& who) {
  constexpr size_t tag_digits = 12;
  return who.key ? hash_of_secret("worker of " + who.key->hash).substr(0, tag_digits) : std::string{};
}

bool may_act_for(const caller& who, std::string_view worker) {
  if (manages_all_workers(who))
    return true;
  const auto tag = key_tag_of(worker);
  return !tag || *tag == key_tag(who);
}

problem not_own_attempt(const task_id& task) {
  return {403,
          "forbidden",
          "no worker of this access key runs task " + to_string(task) +
            ": use the key that registered its worker, or an operator key without limits",
          {}};
}

std::optional<response> refuse_task(service& s, const caller& who, const task_id& id) {
  return refuse_stored(s, who, id, refuse_spec);
}

std::optional<response> refuse_rollback(service& s, const caller& who, const task_id& id) {
  return refuse_stored(s, who, id, refuse_spec_or_scope);
}

} // namespace overwatch::http
