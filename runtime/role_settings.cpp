#include "runtime/role_settings.hpp"

#include "actors/roles/supervisor.hpp"
#include "actors/state/documents/access_setting.hpp"
#include "config/log/log.hpp"
#include "config/settings/pool_subsystems.hpp"
#include "runtime/cluster/membership_settings.hpp"
#include "runtime/fenced_store.hpp"
#include "runtime/definition_checks.hpp"
#include "runtime/monitoring/notify/alert_message.hpp"
#include "runtime/monitoring/notify/alert_reminder.hpp"
#include "runtime/monitoring/notify/node_watch.hpp"
#include "runtime/monitoring/notify/notifier.hpp"
#include "runtime/monitoring/notify/receivers.hpp"
#include "runtime/platform/system/thread_limit.hpp"
#include "runtime/platform/system/capacity.hpp"
#include "runtime/random_seed.hpp"

#include <algorithm>

namespace overwatch {

namespace {

void set_slot_ranges(node_setup& x, const settings& config) {
  x.slot_ranges.clear();
  for (const auto& [task_type, most] : config.tasks.most_slots) {
    const auto own =
      std::ranges::find_if(x.pools, [&wanted = task_type](const auto& one) { return one.task_type == wanted; });
    if (own == x.pools.end())
      log_line(severity::warning, "config",
               "tasks.most-slots: no handler on this node serves the task type " + task_type);
    else if (own->slots > most)
      log_line(severity::warning, "config",
               "tasks.most-slots: " + task_type + " has " + std::to_string(own->slots) +
                 " slots, which is above this maximum: raise it, or lower tasks.slots");
    else
      x.slot_ranges[task_type] = {own->slots, most};
  }
}

void configure_singletons(node_setup& x, const settings& config) {
  auto& [gates, generating, health] = x.singletons ? *x.singletons : x.singletons.emplace();
  gates.node = generating.node = health.node = x.node;
  generating.task_types = health.task_types = x.gateway.task_types;
  generating.snapshot_roots = health.snapshot_roots = config.snapshots.roots;
  generating.interval = config.tasks.generation_interval;
  health.receivers = receiver_rules(config);
  health.managed = receiver_terms_of(config);
  health.write = write_notification;
  if (x.watcher->probes)
    health.check_monitor = [node = x.node, probes = x.watcher->probes](const monitor_definition& definition) {
      return why_not_looked_at(*probes, definition, node);
    };
}

// The API front relies on the order of the result.
std::vector<caf::actor> start_notifying(supervisor& role, const gateway_actor& front, const settings& config,
                                        const std::string& node, std::shared_ptr<const receiver_view> managed) {
  auto receivers = make_notifier_options(config, node, random_seed());
  receivers.managed.view = std::move(managed);
  const auto sender = role.start("notifier", notifier, receivers);
  const auto watch = role.start("node_watch", node_watch, make_node_watch_options(config, node), front, sender);
  alert_reminder_options reminding{receivers.receivers, node};
  reminding.managed = receivers.managed;
  const auto reminder = role.start("alert_reminder", alert_reminder, reminding, front);
  return {caf::actor_cast<caf::actor>(sender), caf::actor_cast<caf::actor>(watch),
          caf::actor_cast<caf::actor>(reminder)};
}

} // namespace

void configure_executor(node_setup& x, const settings& config, const handler_registry& handlers,
                        const std::shared_ptr<node_services>& services, std::shared_ptr<const probe_registry> probes) {
  const auto& tasks = config.tasks;
  const auto machine = learn_capacity(config.resources.cpus, config.resources.memory_mb);
  x.seed = random_seed;
  x.capacity = {x.node, tasks.max_concurrent_tasks, machine.cpus, machine.memory_mb, config.node.labels};
  x.pools.clear();
  for (const auto& [task_type, handler] : handlers.entries()) {
    const auto configured = tasks.slots.find(task_type);
    auto& one = x.pools.emplace_back();
    one.task_type = task_type;
    one.node = x.node;
    one.handler = handler;
    one.services = services;
    one.follows_node_limit = configured == tasks.slots.end() && handler.options.slots == 0;
    one.slots = configured != tasks.slots.end() ? configured->second
                : handler.options.slots > 0     ? handler.options.slots
                                                : tasks.max_concurrent_tasks;
    one.output_limit = uint64_t{tasks.output_limit_mb} << 20;
    if (handler.options.hooks.snapshot)
      x.snapshotter.hooks[task_type] = handler.options.hooks;
  }
  auto& watching = x.watcher ? *x.watcher : x.watcher.emplace();
  watching.node = x.node;
  watching.probes = std::move(probes);
  constexpr uint64_t most_probe_threads = 4'096;
  watching.looking.max_threads =
    std::clamp<uint64_t>(spare_threads(), watching.looking.quick_looks, most_probe_threads);
  if (!watching.unconfirmed)
    watching.unconfirmed = std::make_shared<unconfirmed_failures>();
}

void configure_server(node_setup& x, const settings& config) {
  x.events.node = x.replica.node = x.scheduler.node = x.node;
  x.commands.clear();
  for (const auto& entry : config.commands)
    x.commands.insert(entry.first);
  x.events.max_events = config.storage.event_history;
  x.start_notifier = [config, node = x.node, managed = x.receivers](supervisor& role, const gateway_actor& front) {
    return start_notifying(role, front, config, node, managed);
  };
  auto earlier = x.membership.value_or(membership_options{});
  x.membership = make_membership_options(config, x.identity, x.gateway.status.instance, 0);
  x.membership->store_problem = std::move(earlier.store_problem);
  x.membership->contents = std::move(earlier.contents);
  x.membership->on_replaced = [directory = config.node.data_dir](const std::string& successor) {
    fence_and_exit(directory, successor);
  };
  x.journal.min_free_bytes = uint64_t{config.storage.min_free_mb} << 20;
  x.replica.checkpoint_bytes = uint64_t{config.storage.checkpoint_mb} << 20;
  x.replica.log_level = config.log.level;
  x.replica.access = access_mode_of(config.cluster.access);
  x.replica.standalone = config.cluster.nodes.empty();
  x.scheduler.waiting.ready = {config.tasks.ready_window, config.tasks.ageing_step};
  x.scheduler.max_lost = config.tasks.max_lost;
  x.scheduler.reserve_after = config.resources.reserve_after;
  x.scheduler.adopt_timeout = config.cluster.adopt_timeout;
  x.scheduler.lease = config.cluster.lease;
  x.scheduler.restore_limit = config.snapshots.restore_limit;
  x.retention = {config.tasks.retention, config.tasks.failed_retention, config.tasks.cleanup_interval,
                 std::max(retention_options{}.idle_interval, config.tasks.cleanup_interval)};
  configure_singletons(x, config);
  auto subsystems = pool_subsystems(config);
  for (auto& one : x.pools)
    one.subsystems = subsystems[one.task_type];
  set_slot_ranges(x, config);
  auto& sessions = x.sessions.emplace();
  sessions.node = x.node;
  sessions.lease = config.workers.lease;
  sessions.max_sessions = config.workers.max;
  sessions.task_types = x.gateway.task_types;
  sessions.pool.output_limit = x.gateway.output_limit;
}

} // namespace overwatch
