#include "actors/front/version_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/front/request_checks.hpp"
#include "actors/state/values/worker_exclusions.hpp"
#include "messages/constraint_scope.hpp"
#include "messages/worker_identity.hpp"

#include <algorithm>
#include <ranges>

namespace overwatch {

namespace {

using exclusion_map = std::map<std::string, worker_exclusion>;

scheduler_status_request status_with_pools() { return {.with_pools = true}; }

// The number of attached workers by their name or their version.
std::map<std::string, uint64_t> count_workers_by(std::string worker_identity::*key, const scheduler_status& status) {
  std::map<std::string, uint64_t> result;
  for (const auto& pool : std::views::keys(status.pools))
    ++result[identity_of(pool).*key];
  return result;
}

// The types of the version of which other pools, with another version or none, take new tasks in all its subsystems.
std::set<std::string> types_served_besides(const std::string& version, const scheduler_status& status) {
  worker_exclusions excluded;
  for (const auto& [key, value] : status.settings)
    excluded.set(key, value);
  std::map<std::string, std::set<std::string>> own; // the subsystems of each type; an empty name stands for all
  auto others = own;
  for (const auto& [pool, task_types] : status.pools) {
    const auto worker = identity_of(pool);
    const auto named = status.subsystems.find(pool);
    const auto subsystems = named != status.subsystems.end() ? named->second : std::set{std::string{}};
    for (const auto& task_type : task_types)
      if (worker.version == version)
        own[task_type].insert_range(subsystems);
      else if (!excluded.is_drained(worker.name) && !excluded.is_retired(worker.version, task_type))
        others[task_type].insert_range(subsystems);
  }
  std::set<std::string> result;
  for (const auto& [task_type, subsystems] : own)
    if (others[task_type].contains({}) || std::ranges::includes(others[task_type], subsystems))
      result.insert(task_type);
  return result;
}

retire_version_reply divide_types(const retire_version_request& x, const scheduler_status& status,
                                  std::set<std::string> already_retired) {
  retire_version_reply reply;
  const auto replaced = x.retired ? types_served_besides(x.version, status) : std::set<std::string>{};
  if (x.retired)
    reply.retired_types = std::move(already_retired);
  for (const auto& [pool, task_types] : status.pools) {
    if (identity_of(pool).version != x.version)
      continue;
    for (const auto& task_type : task_types)
      if (replaced.contains(task_type))
        reply.retired_types.insert(task_type);
      else if (!reply.retired_types.contains(task_type))
        reply.kept_types.insert(task_type);
  }
  return reply;
}

// One of the two lists of exclusions, with the workers that its entries may name.
struct exclusion_list {
  std::string_view prefix;
  exclusion_map entries;
  std::map<std::string, uint64_t> attached;

  exclusion_list(std::string_view setting, std::string worker_identity::*key, const scheduler_status& status)
    : prefix{setting}, entries{exclusions_in(status.settings, setting)}, attached{count_workers_by(key, status)} {}

  bool knows(const std::string& name) const { return entries.contains(name) || attached.contains(name); }

  worker_exclusion find_or_new(const std::string& name, timestamp now) const {
    const auto found = entries.find(name);
    return found != entries.end() ? found->second : worker_exclusion{now};
  }

  // Every deploy may add an entry, so a full list drops its oldest unused one. The number of workers bounds the rest.
  std::vector<command> commands_to_set(const std::string& name, const std::optional<worker_exclusion>& value) const {
    std::vector<command> result{setting_command{std::string{prefix} + name, value ? encode_exclusion(*value) : ""}};
    if (!value || entries.contains(name) || entries.size() < max_worker_exclusions)
      return result;
    auto unused = entries | std::views::filter([this](const auto& x) { return !attached.contains(x.first); });
    const auto oldest = std::ranges::min_element(unused, {}, [](const auto& x) { return x.second.since; });
    if (oldest != unused.end())
      result.emplace_back(setting_command{std::string{prefix} + oldest->first, {}});
    return result;
  }
};

} // namespace

answer<worker_versions_reply> version_answers::list(worker_versions_request x) {
  if (x.level == consistency::local)
    co_return co_await gateway_.read(gateway_.links.replica, x, x.level);
  auto status = co_await gateway_.read(gateway_.links.scheduler, status_with_pools());
  auto reply = co_await gateway_.ask(gateway_.links.replica, x);
  reply.probations = std::move(status.probations);
  if (gateway_.options.partition != control_partition) // all partitions have the same workers
    co_return reply;
  for (auto& [pool, task_types] : status.pools)
    if (const auto version = identity_of(pool).version; !version.empty()) {
      ++reply.versions[version].workers;
      reply.versions[version].task_types.merge(task_types);
    }
  co_return reply;
}

answer<retire_version_reply> version_answers::retire(retire_version_request x) {
  const auto status = co_await gateway_.read(gateway_.links.scheduler, status_with_pools());
  const exclusion_list versions{retired_versions_setting, &worker_identity::version, status};
  if (x.retired && !versions.knows(x.version))
    co_return make_error(ec::not_found, "no attached worker has the version \"" + x.version +
                                          "\"; `overwatch workers versions` lists the versions");
  auto entry = versions.find_or_new(x.version, gateway_.options.clock());
  auto reply = divide_types(x, status, entry.task_types);
  entry.task_types = reply.retired_types;
  const auto value = entry.task_types.empty() ? std::nullopt : std::optional{std::move(entry)};
  co_await gateway_.propose(versions.commands_to_set(x.version, value));
  co_await gateway_.when_mirrored();
  co_return reply;
}

answer<drain_worker_reply> version_answers::drain(drain_worker_request x) {
  const auto status = co_await gateway_.read(gateway_.links.scheduler, status_with_pools());
  exclusion_list names{drained_workers_setting, &worker_identity::name, status};
  if (x.drained && !names.knows(x.name))
    co_return make_error(ec::not_found,
                         "no attached worker is named \"" + x.name + "\"; `overwatch workers` lists the names");
  const auto value = x.drained ? std::optional{names.find_or_new(x.name, gateway_.options.clock())} : std::nullopt;
  co_await gateway_.propose(names.commands_to_set(x.name, value));
  co_await gateway_.when_mirrored();
  co_return drain_worker_reply{names.attached[x.name]};
}

answer<declare_reply> version_answers::declare(declare_request x) {
  auto& declared = x.declared;
  const auto& handled = gateway_.options.handled_types;
  for (auto& [scope, constraints] : declared.types)
    if (handled.contains(type_of_scope(scope)))
      constraints = {};
  if (declared.worker_role && declared.schedules) {
    if (declared.limits.task_types.empty())
      declared.refused_types.assign_range(handled);
    for (const auto& [name, definition] : *declared.schedules)
      if (const auto fault = check_worker_child(*definition.task.spec, declared.limits, handled))
        co_return make_error(fault.code, fault.message, "/declarations/schedules/" + name + "/task" + fault.field);
  }
  co_await gateway_.read(gateway_.links.generator, std::move(x));
  co_await gateway_.when_mirrored();
  co_return declare_reply{};
}

} // namespace overwatch
