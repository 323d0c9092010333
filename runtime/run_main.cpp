#include "runtime/main.hpp"

#include "actors/cluster/refounding.hpp"
#include "actors/state/documents/live_settings.hpp"
#include "actors/state/documents/receiver_document.hpp"
#include "actors/health/checks/expected_nodes.hpp"
#include "runtime/cli/client/cli.hpp"
#include "runtime/monitoring/health_monitor/health_monitor.hpp"
#include "runtime/monitoring/monitors/probes.hpp"
#include "runtime/node.hpp"
#include "runtime/offline_store.hpp"
#include "runtime/random_seed.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/store_backup.hpp"
#include "messages/restore_pause.hpp"

namespace overwatch {

namespace {

node_backup as_shown(const store_backup& x) {
  return {x.id, x.time, x.node, x.bytes, x.new_bytes, x.format, x.damaged};
}

caf::expected<std::vector<node_backup>> list_backups(const std::string& from) {
  auto stored = list_store_backups(from);
  if (!stored)
    return stored.error();
  std::vector<node_backup> result;
  for (const auto& x : *stored)
    result.push_back(as_shown(x));
  return result;
}

caf::expected<node_backup> restore_backup(const std::string& from, std::optional<uint32_t> id,
                                          const std::string& data_directory, bool new_cluster) {
  refounding_options options;
  options.of_member = new_cluster;
  options.time = now();
  options.random = random_seed;
  options.forget_more = [](const document_table& documents, timestamp time) {
    auto commands = forget_expected_nodes(documents, time);
    for (auto& x : pause_restored_receivers(documents, time))
      commands.push_back(std::move(x));
    commands.emplace_back(setting_command{dispatch_setting, dispatch_stopped});
    commands.emplace_back(setting_command{restore_pause_setting, "1"});
    return commands;
  };
  auto found = [&](store& db) {
    auto made = refound(db, options);
    return made ? caf::error{} : std::move(made.error());
  };
  auto restored = restore_store_backup(from, id, data_directory, {}, found);
  if (!restored)
    return restored.error();
  return as_shown(*restored);
}

} // namespace

int run_main(int argc, char** argv, const handler_registry& own) {
  cli_hooks hooks;
  hooks.start_node = [&](const load_result& config, bool daemon) { return run_node(config, daemon, own); };
  hooks.list_node_backups = list_backups;
  hooks.restore_node_backup = restore_backup;
  hooks.read_storage_version = read_storage_version;
  hooks.compact_store = compact_stopped_store;
  hooks.recover_store = recover_stopped_store;
  hooks.health_monitor = [](const health_monitor_call& call, const cli::console& console) {
    return run_health_monitor(call, console, make_probes({}));
  };
  return run_cli(argc, argv, hooks);
}

} // namespace overwatch
