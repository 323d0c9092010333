#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "config/text/json.hpp"
#include "config/text/strings.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/client/setting_options.hpp"
#include "runtime/cli/render/local_time.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <chrono>
#include <format>
#include <charconv>
#include <memory>
#include <ostream>

/// `overwatch store`: works on the data directory of a stopped node.
namespace overwatch::cli {

namespace {

struct store_command_options {
  std::string data_dir;
  setting_options settings;
  bool new_cluster = false;
  std::vector<std::string> skipped_entries;
};

entry_positions read_entry_positions(const std::vector<std::string>& texts) {
  entry_positions result;
  for (const auto& text : texts) {
    entry_positions::value_type entry;
    const auto* end = text.data() + text.size();
    auto read = std::from_chars(text.data(), end, entry.first);
    const auto has_index = read.ec == std::errc{} && read.ptr != end && *read.ptr == ':';
    if (has_index)
      read = std::from_chars(read.ptr + 1, end, entry.second);
    if (!has_index || read.ec != std::errc{} || read.ptr != end)
      throw usage_failure("--skip-entry: \"" + printable(text) + "\" is not PARTITION:INDEX, such as 0:4711");
    result.insert(entry);
  }
  return result;
}

std::string store_directory(const command_context& context, const store_command_options& options) {
  if (!options.data_dir.empty())
    return options.data_dir;
  const auto loaded = options.settings.load();
  if (loaded.problems.empty())
    return loaded.values.node.data_dir;
  report(context.console, loaded);
  throw usage_failure("the configuration is invalid: name the data directory with --data-dir");
}

template <class Result>
Result store_result_of(caf::expected<Result> result) {
  if (result)
    return std::move(*result);
  const auto reason = describe(result.error());
  const bool is_misnamed = reason.code == ec::invalid || reason.code == ec::not_found;
  throw command_failure{is_misnamed ? exit_code::usage : exit_code::failed, reason.message};
}

exit_code compact_store_offline(const command_context& context, const store_command_options& options) {
  const auto x = store_result_of(context.hooks.compact_store(store_directory(context, options)));
  if (context.options.json) {
    context.print_raw(json_of(boost::json::object{{"before_bytes", x.before_bytes},
                                                  {"after_bytes", x.after_bytes},
                                                  {"free_bytes", x.free_bytes},
                                                  {"complete", x.complete}}));
    return exit_code::good;
  }
  const auto size = [](uint64_t bytes) { return format_bytes(static_cast<double>(bytes)); };
  context.console.out << "the store had " << size(x.before_bytes) << " and now has " << size(x.after_bytes) << "; "
                      << size(x.free_bytes) << " are free\n";
  if (!x.complete)
    context.console.out << "there is no room for a full compaction, so only files with deleted data were rewritten\n";
  return exit_code::good;
}

void print_survivor(const console& console, const surviving_store& x, bool recovered) {
  const auto others = strings::join(x.other_nodes, ", ", printable);
  console.out << "node " << printable(x.node) << (others.empty() ? " was alone" : " was in a cluster with " + others)
              << "\nchanges that only the other nodes had are lost. The newest changes on this node are from:\n";
  for (size_t i = 0; i < x.newest_changes.size(); ++i)
    console.out << "  partition " << i << "  " << local_time(x.newest_changes[i]) << '\n';
  if (!x.lost_commands.empty())
    console.out << "these commands are left out with their entries, so repeat those that you need:\n";
  for (const auto& one : x.lost_commands)
    console.out << "  " << one.partition << ':' << one.index << "  " << one.kind << "  " << printable(one.subject)
                << '\n';
  console.out << "tasks that were running run again. Check `overwatch access list` for keys revoked after that.\n";
  if (!recovered) {
    console.out << "nothing was changed. "
                << (x.lost_commands.empty() ? "If a majority of the nodes is lost for good" : "To recover without them")
                << ", add --new-cluster\n";
    return;
  }
  console.out << "this node is now the only member of a new cluster, and stops the members of the old one.\n"
              << "Start it with " << printable(x.node)
              << " first in cluster.nodes, then start the other nodes with empty data directories.\n";
}

exit_code recover_store_offline(const command_context& context, const store_command_options& options) {
  const auto x = store_result_of(context.hooks.recover_store(store_directory(context, options), !options.new_cluster,
                                                             read_entry_positions(options.skipped_entries)));
  if (!context.options.json) {
    print_survivor(context.console, x, options.new_cluster);
    return exit_code::good;
  }
  std::vector<std::string> times;
  times.reserve(x.newest_changes.size());
  for (const auto time : x.newest_changes)
    times.push_back(std::format("{:%FT%TZ}", time));
  boost::json::array lost;
  for (const auto& one : x.lost_commands)
    lost.push_back(boost::json::object{
      {"partition", one.partition}, {"index", one.index}, {"kind", one.kind}, {"subject", one.subject}});
  context.print_raw(json_of(boost::json::object{{"recovered", options.new_cluster},
                                                {"node", x.node},
                                                {"other_nodes", to_array({x.other_nodes.begin(), x.other_nodes.end()})},
                                                {"newest_changes", to_array(times)},
                                                {"lost_commands", std::move(lost)}}));
  return exit_code::good;
}

CLI::App* add_store_command(CLI::App* group, const char* name, const char* meaning, store_command_options& options) {
  auto* command = group->add_subcommand(name, meaning);
  command->add_option("--data-dir", options.data_dir, "Data directory of the node [the one that `start` would use]")
    ->type_name("DIR");
  command->add_option("--config-file", options.settings.config_file, "Read the data directory from this file")
    ->type_name("FILE");
  return command;
}

} // namespace

void add_store_commands(CLI::App& app, command_context& context) {
  auto options = std::make_shared<store_command_options>();
  auto* group = app.add_subcommand("store", "Compact or recover the data directory of a stopped node");
  group->require_subcommand(1);
  group->footer("Stop the node first, and run these commands as its user.\n"
                "Example:\n  overwatch store compact --data-dir /var/lib/overwatch");

  auto* compact = add_store_command(group, "compact", "Release the disk space of deleted data", *options);
  compact->footer("A running node does this by itself.\n"
                  "Example:\n  overwatch store compact --data-dir /var/lib/overwatch");
  runs(compact, context, [&context, options] { return compact_store_offline(context, *options); });

  auto* recover =
    add_store_command(group, "recover", "Create a new cluster from one survivor after permanent quorum loss", *options);
  recover->add_flag("--new-cluster", options->new_cluster, "Do it; without this flag, only report what may be lost");
  recover->add_option("--skip-entry", options->skipped_entries, "Leave out a Raft log entry that crashes the node")
    ->type_name("PARTITION:INDEX");
  recover->footer("This cannot be undone. Use it on one node only, after all nodes of the old cluster have stopped.\n"
                  "Examples:\n"
                  "  overwatch store recover --data-dir /var/lib/overwatch\n"
                  "  overwatch store recover --data-dir /var/lib/overwatch --new-cluster\n"
                  "  overwatch store recover --data-dir /var/lib/overwatch --skip-entry 0:4711 --new-cluster");
  runs(recover, context, [&context, options] { return recover_store_offline(context, *options); });
}

} // namespace overwatch::cli
