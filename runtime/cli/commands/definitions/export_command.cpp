#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "messages/heartbeat.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/commands/definitions/definition_file.hpp"
#include "runtime/cli/commands/definitions/node_definitions.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <memory>
#include <ostream>

/// `overwatch export`
namespace overwatch::cli {

namespace {

// Adds the tokens of ping URLs to the exported monitors, or notes that they are left out.
void export_ping_tokens(const command_context& context, boost::json::array& monitors, bool is_wanted) {
  std::map<std::string, std::string> paths;
  const auto records = content_of(context.client().request("GET", "/monitors"));
  for (const auto& record : list_of(records, "monitors"))
    paths[text_of(record, "name")] = text_of(record, "ping_path");
  size_t left_out = 0;
  for (auto& monitor : monitors) {
    const auto name = text_of(monitor, "name");
    const auto target = text_of(monitor, "target");
    if (text_of(monitor, "kind") != "heartbeat" ||
        (target.empty() ? name : target).find_first_of("*?[") != std::string::npos)
      continue;
    const auto& path = paths[name];
    if (!is_wanted)
      ++left_out;
    else if (path.empty())
      throw command_failure{exit_code::refused, "--ping-tokens needs the role operator, without limits"};
    else
      monitor.as_object()["options"].as_object()[ping_token_option] = path.substr(path.rfind('/') + 1);
  }
  if (left_out > 0)
    context.console.err << "note: the ping URLs of " << left_out << (left_out == 1 ? " heartbeat" : " heartbeats")
                        << " are secret and were left out; pass --ping-tokens to keep them on another cluster\n";
}

// An empty section would make the file unreadable for an earlier release, and `--prune` would remove all receivers.
bool exports_receivers(const command_context& context, const node_definitions& node, bool is_named) {
  if (node.list("receivers").empty())
    return is_named;
  if (!is_true(content_of(context.client().request("GET", "/receivers")), "routing_only"))
    return true;
  if (is_named)
    throw command_failure{exit_code::refused, "exporting receivers needs the role admin"};
  context.console.err << "note: the receivers were left out, because exporting them needs the role admin\n";
  return false;
}

// Without declared types, the file also suits an earlier release.
void export_task_types(const concurrent_client& client, bool is_named, boost::json::object& document) {
  boost::json::array list;
  for (const auto& [name, is_declared] : known_task_types(client))
    if (is_declared)
      list.push_back(boost::json::object{{"name", name}});
  if (is_named || !list.empty())
    document[std::string{task_types_section}] = std::move(list);
}

exit_code export_definitions(const command_context& context, const std::vector<std::string>& wanted,
                             bool with_ping_tokens) {
  const concurrent_client client{context};
  const node_definitions node{client};
  boost::json::object document;
  if (wanted.empty() || std::ranges::contains(wanted, task_types_section))
    export_task_types(client, !wanted.empty(), document);
  for (const auto section : definition_sections) {
    if (!wanted.empty() && std::ranges::find(wanted, section) == wanted.end())
      continue;
    if (section == "receivers" && !exports_receivers(context, node, !wanted.empty()))
      continue;
    auto& list = document[std::string{section}].emplace_array();
    for (const auto& [name, stored] : node.list(section)) {
      if (section == "schedules" && is_declared_by_app(stored.body))
        continue;
      boost::json::object entry;
      entry["name"] = name;
      entry.insert(stored.body.begin(), stored.body.end());
      if (const auto pause = pause_field_of(section); pause && is_true(stored.body, pause->name) == pause->when_active)
        entry.erase(pause->name); // or the file would end a later pause
      if (stored.is_open == false)
        entry["create_closed"] = true;
      list.emplace_back(std::move(entry));
    }
    if (section == "monitors")
      export_ping_tokens(context, list, with_ping_tokens);
  }
  context.print_raw(pretty(document));
  return exit_code::good;
}

} // namespace

void add_export_command(CLI::App& app, command_context& context) {
  auto sections = std::make_shared<std::vector<std::string>>();
  auto* command =
    app.add_subcommand("export", "Print task types, schedules, monitors, rules, gates, silences and receivers as JSON");
  auto names = texts_of(definition_sections);
  names.emplace_back(task_types_section);
  command->add_option("SECTION", *sections, "Export only these sections [all]")->check(CLI::IsMember(names));
  auto ping_tokens = std::make_shared<bool>(false);
  command->add_flag("--ping-tokens", *ping_tokens,
                    "Include the secret tokens of ping URLs, so that `apply` keeps them");
  command->footer("`overwatch apply` reads the output. Secrets in monitors and receivers are replaced by ***.\n"
                  "Examples:\n"
                  "  overwatch export > definitions.json\n"
                  "  overwatch export schedules gates");
  runs(command, context,
       [&context, sections, ping_tokens] { return export_definitions(context, *sections, *ping_tokens); });
}

} // namespace overwatch::cli
