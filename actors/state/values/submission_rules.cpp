#include "actors/state/values/submission_rules.hpp"

#include "actors/state/values/described_checks.hpp"
#include "actors/state/values/field_checker.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "config/fs/paths.hpp"
#include "config/text/nearest_name.hpp"
#include "config/text/strings.hpp"
#include "config/text/validated_json.hpp"
#include "messages/fields/tables.hpp"
#include "messages/held_tasks.hpp"
#include "messages/lock_order.hpp"
#include "messages/settlement.hpp"
#include "messages/snapshot_scope.hpp"
#include "messages/worker.hpp"

#include <algorithm>
#include <string_view>

namespace overwatch {

namespace {

namespace limits = task_limits;

failure check_context(const task_spec& spec) {
  for (const auto& [key, value] : spec.context)
    if (further_fields::is_reserved(key))
      return {ec::invalid, "/context/" + key.substr(0, 64), std::string{further_fields::refusal}};
  const auto signal = spec.further.get(submit_signal); // `check_submit_signal` limits its data
  if (spec.further.size_bytes() > limits::further_bytes + (signal ? signal->data.size() : 0))
    return {ec::invalid,
            {},
            "fields of a newer version have " + std::to_string(spec.further.size_bytes()) + " bytes; at most " +
              std::to_string(limits::further_bytes) + " are allowed"};
  return {};
}

template <class Limit>
failure check_limit_list(const char* field, const Limit& first, const std::vector<Limit>& all,
                         const fields::table<Limit>& table) {
  if (all.size() > max_limits_of_a_kind)
    return {ec::invalid, field, "at most " + std::to_string(max_limits_of_a_kind) + " limits are allowed"};
  for (size_t i = 0; i < all.size(); ++i) {
    const auto at = all.size() > 1 ? field + ('/' + std::to_string(i)) : field;
    if (first.key.empty() || all[i].key.empty())
      return {ec::invalid, at + "/key", "each limit of a list needs a key"};
    for (size_t earlier = 0; earlier < i; ++earlier)
      if (all[earlier].key == all[i].key)
        return {ec::invalid, at + "/key", '"' + all[i].key + "\" is in the list twice: give each limit its own key"};
    if (auto fault = check_fields(table, all[i], text_encoding::any))
      return field_checker{}.part(at, fault);
  }
  return {};
}

failure check_conflict_rule(const task_spec& spec) {
  const auto rule = spec.further.get(on_conflict);
  if (!rule)
    return {};
  if (rule->policy != conflict_policy::keep && spec.unique_key.empty())
    return {ec::invalid, "/on_conflict", std::string{name_of(rule->policy)} + " needs a unique_key: set one"};
  if (rule->max_delay && rule->policy == conflict_policy::keep)
    return {ec::invalid, "/max_delay", "it limits how long replacements delay a task: set on_conflict to replace"};
  return {};
}

failure check_submit_signal(const task_spec& spec) {
  const auto signal = spec.further.get(submit_signal);
  if (!signal)
    return {};
  const auto policy = spec.further.get(on_conflict).value_or(conflict_rule{}).policy;
  return field_checker{}
    .part("/signal", check_fields(fields::signal_fields(), *signal, text_encoding::any))
    .require(!spec.unique_key.empty(), "/signal", "needs a unique_key, which names the task that gets it: set one")
    .require(!spec.unique_for, "/unique_for", "a finished task could not take a signal: omit it, or omit signal")
    .require(spec.cache.key.empty(), "/cache", "a cached result would not take the signal: omit it, or omit signal")
    .require(policy == conflict_policy::keep, "/on_conflict",
             "the holder of the key gets the signal: omit it, or omit signal");
}

failure check_lock_options(const task_spec& spec) {
  if (!needs_lock_of_type(spec))
    return {};
  const std::string advice = ": give it an exclusive name, or a concurrency key with the limit 1";
  if (keeps_locks(spec))
    return {ec::invalid, "/keep_locks", "the task has no lock to keep" + advice};
  return {ec::invalid, "/keep_order", "the task has no lock under which to keep its order" + advice};
}

failure check_control(const task_spec& spec) {
  for (const auto& fault :
       {check_context(spec),
        check_limit_list("/concurrency", spec.concurrency, concurrency_limits_of(spec), fields::concurrency_fields()),
        check_limit_list("/rate", spec.rate, rate_limits_of(spec), fields::rate_fields()), check_conflict_rule(spec),
        check_submit_signal(spec), check_lock_options(spec)})
    if (fault)
      return fault;
  return {};
}

bool lies_under(const std::string& path, const std::string& root) {
  auto whole = !root.empty() && root.back() == '/' ? root : root + '/';
  return path == root || path.compare(0, whole.size(), whole) == 0;
}

failure unknown_type(const std::string& task_type, const std::set<std::string>& types) {
  constexpr size_t max_shown = 50;
  std::string known;
  size_t shown = 0;
  for (auto i = types.begin(); i != types.end() && shown < max_shown; ++i, ++shown)
    known += (known.empty() ? "" : ", ") + *i;
  if (shown < types.size())
    known += " and " + std::to_string(types.size() - shown) + " more";
  return {ec::unknown_type, "/task_type",
          "\"" + task_type.substr(0, limits::type_bytes) + "\" is not a known task type" +
            strings::nearest_name_hint(task_type, types) + "; known types: " + known +
            ". Declare others with tasks.task-types in the config"};
}

} // namespace

bool needs_lock_of_type(const task_spec& x) { return (keeps_locks(x) || keeps_order(x)) && locks_of(x).empty(); }

submission as_checked(const submission& x, const type_constraint_table& constraints) {
  auto bound = x.spec && needs_lock_of_type(*x.spec) ? constraints.bind(*x.spec) : nullptr;
  return bound ? submission{std::move(bound), x.payload} : x;
}

failure check_text(std::string_view field, std::string_view text, size_t limit) {
  return field_checker{}.text(field, text, limit);
}

failure check_submission(const submission& x, const std::set<std::string>& types) {
  if (!x.spec || !x.payload)
    return {ec::invalid, {}, "a task needs a spec and a payload (`{}` when there is none)"};
  const auto& spec = *x.spec;
  if (spec.name.empty())
    return {ec::invalid, "/name", "is missing: give the task a name of 1 to 256 bytes"};
  if (types.count(spec.task_type) == 0)
    return unknown_type(spec.task_type, types);
  if (auto fault = check_text("/payload", *x.payload, limits::payload_bytes))
    return fault;
  if (auto fault = check_fields(fields::task_spec_fields(), spec, text_encoding::any))
    return fault;
  return check_control(spec);
}

failure check_new_task(const submission& x) {
  if (!x.spec || !x.payload)
    return {};
  const auto& spec = *x.spec;
  constexpr auto keyless = "is missing: a limit has no effect without a key";
  field_checker checker;
  if (x.payload->size() <= limits::payload_bytes && !is_validated_object(x.payload))
    checker.json_object("/payload", *x.payload);
  return checker.part({}, check_fields(fields::task_request_fields(), spec, text_encoding::any))
    .time("/created_at", spec.created_at)
    .time("/imported_at", spec.further.get(imported_at))
    .require(!spec.concurrency.key.empty() || spec.concurrency.limit == concurrency_limit{}.limit, "/concurrency/key",
             keyless)
    .require(!spec.rate.key.empty() || spec.rate.limit == rate_limit{}.limit, "/rate/key", keyless);
}

// An alert, a rule or a schedule derives its ids, and may have changed its task since.
failure check_same_type(const task_spec& x, const task_spec& existing) {
  if (x.task_type == existing.task_type || (x.origin.kind != origin_kind::api && x.origin.kind != origin_kind::task))
    return {};
  return {ec::conflict, "/id",
          "task " + to_string(x.id) + " exists and does not have the type " + x.task_type +
            ": give each task its own id, or use unique_key"};
}

failure check_step_writer(const task_spec& spec, const task_state& state, const fencing_token& fence,
                          const access_limits& limits) {
  if (!permits_task(limits, spec))
    return {ec::not_found, "/id", "there is no task " + to_string(spec.id)};
  if (state.status != task_status::running || state.fence != fence)
    return {ec::conflict, "/token",
            "this attempt of task " + to_string(spec.id) + " has ended, so it has no access to the steps: stop it"};
  if (has_snapshot_scope(spec))
    return {ec::invalid, "/steps",
            "task " + to_string(spec.id) +
              " has a snapshot scope, whose rollback would revert what a stored step has "
              "done: submit it without `snapshot`, and give its steps an undo"};
  return {};
}

failure check_submission(const submission& task, const std::set<std::string>& types,
                         const std::vector<std::string>& roots) {
  if (auto fault = check_submission(task, types))
    return fault;
  const auto& x = task.spec->snapshot;
  // Another node may have other roots, and enforces them when it captures.
  const auto is_placed = !task.spec->placement.node.empty() || !task.spec->placement.labels.empty();
  for (size_t i = 0; i < x.files.size(); ++i) {
    const auto& path = x.files[i];
    auto field = "/snapshot/files/" + std::to_string(i);
    if (path.size() > limits::path_bytes || path.find('\0') != std::string::npos)
      return {ec::invalid, field, "must be a path of at most " + std::to_string(limits::path_bytes) + " bytes"};
    if (path.empty() || path.front() != '/' || has_dot_component(path))
      return {ec::invalid, field, "\"" + path + "\" must be an absolute path without `.` or `..`"};
    if (!is_placed &&
        std::none_of(roots.begin(), roots.end(), [&](const auto& root) { return lies_under(path, root); }))
      return {ec::invalid, field,
              "\"" + path + "\" is outside the allowed snapshot roots (snapshots.roots: " +
                (roots.empty() ? "none" : strings::join(roots, ", ")) + "); add one in the node's configuration"};
  }
  return {};
}

failure check_limit_change(const change_limit_request& x) {
  if (failure fault = field_checker{}.named("/kind", x.kind, limit_kind_names))
    return fault;
  if (x.key.empty())
    return {ec::invalid, "/key", "the key is empty: name the key that the tasks use"};
  if (auto fault = check_fields(fields::limit_change_fields(), x))
    return fault;
  if (x.limit && x.kind == limit_kind::exclusive)
    return {ec::invalid, "/limit", "an exclusive name always has a limit of 1: it can only be paused or held"};
  if (x.per.has_value() != (x.limit && x.kind == limit_kind::rate))
    return {ec::invalid, "/per", "a rate needs both limit and per, and a concurrency key has only a limit"};
  return x.per ? check_fields(fields::rate_fields(), {x.key, *x.limit, *x.per}, text_encoding::any)
               : check_fields(fields::concurrency_fields(), {x.key, x.limit.value_or(1)}, text_encoding::any);
}

} // namespace overwatch
