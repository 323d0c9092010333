#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/render/local_time.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"
#include "messages/restore_pause.hpp"

#include <boost/json.hpp>

#include <chrono>
#include <format>
#include <filesystem>
#include <memory>
#include <ostream>
#include <ranges>
#include <set>

/// `overwatch restore`: works without a node, on the machine where the backups are.
namespace overwatch::cli {

namespace {

namespace json = boost::json;

struct restore_options {
  std::string from;
  std::string data_dir;
  std::optional<uint32_t> backup;
  bool new_cluster = false;
  bool list = false;
};

// In UTC, as scripts know it.
std::string json_time(timestamp time) {
  return std::format("{:%F %T}", std::chrono::floor<std::chrono::seconds>(time));
}

json::object to_json(const node_backup& x) {
  return {{"backup", x.id},           {"time", json_time(x.time)}, {"node", x.node},      {"bytes", x.bytes},
          {"new_bytes", x.new_bytes}, {"format", x.format},        {"damaged", x.damaged}};
}

// No node has a part in it: either the directories or the backup that were named are wrong, or this machine fails.
[[noreturn]] void fail_restore(const failure& reason) {
  const bool misnamed = reason.code == ec::conflict || reason.code == ec::invalid || reason.code == ec::not_found;
  throw command_failure{misnamed ? exit_code::usage : exit_code::failed, reason.message};
}

exit_code list_backups(const command_context& context, const std::string& from) {
  const auto backups = context.hooks.list_node_backups(from);
  if (!backups)
    fail_restore(describe(backups.error()));
  if (context.options.json) {
    json::array all;
    for (const auto& x : *backups)
      all.push_back(to_json(x));
    context.print_raw(json_of(all));
    return exit_code::good;
  }
  table rows{{{"BACKUP", true, true},
              {"TIME", false, true},
              {"SIZE", true, true},
              {"STORED", true, true},
              {"FORMAT", true, true},
              {"NODE"}}};
  for (const auto& x : *backups)
    rows.add({std::to_string(x.id), local_time(x.time), format_bytes(static_cast<double>(x.bytes)),
              format_bytes(static_cast<double>(x.new_bytes)), x.format > 1 ? std::to_string(x.format) : "unknown",
              x.damaged ? x.node + " (DAMAGED)" : x.node});
  if (rows.empty())
    context.console.out << "no backups\n";
  else
    rows.print(context.console);
  return exit_code::good;
}

// Any member's backup has all data of a cluster. Otherwise each node has its own.
void require_obvious_backup(const command_context& context, const restore_options& options) {
  const auto all = context.hooks.list_node_backups(options.from);
  if (!all || all->empty())
    return; // the restore reports it
  std::set<std::string> nodes;
  std::set<std::string> offered;
  std::string candidates;
  for (const auto& x : *all | std::views::reverse) {
    nodes.insert(x.node);
    if (!x.damaged && offered.insert(x.node).second)
      candidates += "\n  " + std::to_string(x.id) + "  " + local_time(x.time) + "  node " + printable(x.node);
  }
  if (!all->back().damaged && (nodes.size() == 1 || options.new_cluster))
    return;
  const auto doubt = all->back().damaged ? "the newest backup, " + std::to_string(all->back().id) + ", is DAMAGED"
                                         : options.from + " has backups of several nodes";
  throw command_failure{exit_code::usage,
                        "nothing was restored, because " + doubt + ". Name a backup with --backup ID" + candidates};
}

// On standard error, so that it also shows with --json.
void warn_of_old_state(const command_context& context, const node_backup& restored) {
  context.console.err
    << "warning: access keys revoked since " << local_time(restored.time)
    << " are valid again, and keys created since then are gone. Check `overwatch access list` before clients connect.\n"
       "warning: edge nodes removed and join tokens revoked since then are valid again; newer nodes must join again.\n"
       "warning: dispatch and managed receivers are paused, so that a copy runs no task and notifies nobody: "
    << restore_pause_fix
    << ".\n"
       "warning: tasks that were unfinished then run again. Other pauses, gates and silences are as they were then.\n"
       "warning: tasks, schedules and monitors that name a node wait until a node has that name. This backup is of "
       "node "
    << printable(restored.node) << " (see `overwatch start --name`).\n";
}

exit_code restore_node(const command_context& context, const restore_options& options) {
  if (options.list)
    return list_backups(context, options.from);
  if (options.data_dir.empty())
    throw command_failure{exit_code::usage, "--data-dir is required: an empty directory to restore into"};
  if (!options.backup)
    require_obvious_backup(context, options);
  const auto target = std::filesystem::absolute(options.data_dir).lexically_normal().string();
  const auto restored = context.hooks.restore_node_backup(options.from, options.backup, target, options.new_cluster);
  if (!restored)
    fail_restore(describe(restored.error()));
  warn_of_old_state(context, *restored);
  if (context.options.json) {
    context.print_raw(json_of(to_json(*restored)));
    return exit_code::good;
  }
  context.console.out << "restored backup " << restored->id << " of node " << printable(restored->node) << ", created "
                      << local_time(restored->time) << " (" << format_bytes(static_cast<double>(restored->bytes))
                      << "), all checksums verified\n  overwatch start --data-dir " << printable(target) << '\n';
  if (options.new_cluster)
    context.console.out << "this node bootstraps a new cluster: start the other nodes with empty data directories\n";
  return exit_code::good;
}

} // namespace

void add_restore_command(CLI::App& app, command_context& context) {
  auto options = std::make_shared<restore_options>();
  auto* command = app.add_subcommand("restore", "Create a data directory from a store backup; needs no running node");
  command->add_option("--from", options->from, "Directory of backups made by `overwatch backup create --node`")
    ->type_name("DIR")
    ->required();
  command->add_option("--backup", options->backup, "Backup to restore [the newest]")->type_name("ID");
  command->add_option("--data-dir", options->data_dir, "Target directory; must be empty or not exist")
    ->type_name("DIR");
  command->add_flag("--new-cluster", options->new_cluster,
                    "Bootstrap a new cluster from the backup of a cluster member");
  command->add_flag("--list", options->list, "Only list the available backups");
  command->footer(
    "Existing data is never overwritten. To restore a file backup (made without --node), use\n"
    "`overwatch backup restore`.\n"
    "To replace one node of a cluster, do not restore it: start it with an empty directory, and it copies the\n"
    "data from its peers. --new-cluster creates a separate cluster with all the data of the old one.\n"
    "The two never connect.\n"
    "Examples:\n"
    "  overwatch restore --from /mnt/backup-node --list\n"
    "  overwatch restore --from /mnt/backup-node --data-dir /var/lib/overwatch\n"
    "  overwatch restore --from /mnt/backup-node --data-dir /var/lib/overwatch --new-cluster");
  runs(command, context, [&context, options] { return restore_node(context, *options); });
}

} // namespace overwatch::cli
