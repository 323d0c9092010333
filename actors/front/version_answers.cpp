#include "actors/front/version_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/state/values/worker_exclusions.hpp"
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

// The types of which a pool that has another version, or none, takes new tasks.
std::set<std::string> types_served_besides(const std::string& version, const scheduler_status& status) {
  worker_exclusions excluded;
  for (const auto& [key, value] : status.settings)
    excluded.set(key, value);
  std::set<std::string> result;
  for (const auto& [pool, task_types] : status.pools) {
    const auto other = identity_of(pool);
    for (const auto& task_type : task_types)
      if (other.version != version && !excluded.is_drained(other.name) &&
          !excluded.is_retired(other.version, task_type))
        result.insert(task_type);
  }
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

// It is proposed even if nothing changes, so that the reply waits for an earlier request that is still in progress.
template <class Reply>
void store_exclusion(gateway_context& gateway, std::vector<command> commands, Reply reply,
                     caf::typed_response_promise<Reply> promise) {
  auto deliver = [promise, reply = std::move(reply)]() mutable { promise.deliver(std::move(reply)); };
  gateway.propose(
    std::move(commands),
    [&gateway, deliver, promise](const propose_reply&) { gateway.when_mirrored(deliver, promise); }, promise);
}

} // namespace

caf::result<worker_versions_reply> list_worker_versions(gateway_context& gateway, const worker_versions_request& x) {
  if (x.level == consistency::local || gateway.options.partition != control_partition)
    return gateway.read<worker_versions_reply>(gateway.links.replica, x, x.level);
  auto promise = gateway.self->make_response_promise<worker_versions_reply>();
  auto add_work = [&gateway, x, promise](const scheduler_status& status) {
    auto add_workers = [pools = status.pools, promise = promise](worker_versions_reply reply) mutable {
      for (auto& [pool, task_types] : pools)
        if (const auto version = identity_of(pool).version; !version.empty()) {
          ++reply.versions[version].workers;
          reply.versions[version].task_types.merge(task_types);
        }
      promise.deliver(std::move(reply));
    };
    gateway.ask(gateway.links.replica, x, add_workers, promise);
  };
  gateway.look_up(gateway.links.scheduler, status_with_pools(), add_work, promise);
  return promise;
}

caf::result<retire_version_reply> retire_version(gateway_context& gateway, const retire_version_request& x) {
  auto promise = gateway.self->make_response_promise<retire_version_reply>();
  auto change = [&gateway, x, promise](const scheduler_status& status) mutable {
    const exclusion_list versions{retired_versions_setting, &worker_identity::version, status};
    if (x.retired && !versions.knows(x.version)) {
      promise.deliver(make_error(ec::not_found, "no attached worker has the version \"" + x.version +
                                                  "\"; `overwatch workers versions` lists the versions"));
      return;
    }
    auto entry = versions.find_or_new(x.version, gateway.options.clock());
    auto reply = divide_types(x, status, entry.task_types);
    entry.task_types = reply.retired_types;
    const auto value = entry.task_types.empty() ? std::nullopt : std::optional{std::move(entry)};
    store_exclusion(gateway, versions.commands_to_set(x.version, value), std::move(reply), promise);
  };
  gateway.look_up(gateway.links.scheduler, status_with_pools(), change, promise);
  return promise;
}

caf::result<drain_worker_reply> drain_worker(gateway_context& gateway, const drain_worker_request& x) {
  auto promise = gateway.self->make_response_promise<drain_worker_reply>();
  auto change = [&gateway, x, promise](const scheduler_status& status) mutable {
    exclusion_list names{drained_workers_setting, &worker_identity::name, status};
    if (x.drained && !names.knows(x.name)) {
      promise.deliver(make_error(ec::not_found, "no attached worker is named \"" + x.name +
                                                  "\"; `overwatch workers` lists the names"));
      return;
    }
    const auto value = x.drained ? std::optional{names.find_or_new(x.name, gateway.options.clock())} : std::nullopt;
    auto commands = names.commands_to_set(x.name, value);
    store_exclusion(gateway, std::move(commands), drain_worker_reply{names.attached[x.name]}, promise);
  };
  gateway.look_up(gateway.links.scheduler, status_with_pools(), change, promise);
  return promise;
}

} // namespace overwatch
