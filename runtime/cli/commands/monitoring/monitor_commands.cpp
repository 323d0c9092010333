#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "runtime/cli/client/account.hpp"
#include "runtime/cli/commands/monitoring/graph_command.hpp"
#include "runtime/importers/kuma/kuma_command.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/commands/monitoring/monitor_options.hpp"
#include "runtime/cli/views/monitor_view.hpp"
#include "runtime/cli/views/receiver_view.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"

#include <boost/json.hpp>
#include <memory>
#include <ostream>

/// `overwatch monitors ...`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

constexpr milliseconds longest_look{300'000}; // the node's own limit

std::string monitor_path(const std::string& name) { return "/monitors/" + percent_encode(name); }

std::string note_of_monitor(const json::value& monitor) {
  for (const auto& resource : list_of(monitor, "resources"))
    if (text_of(resource, "status") == text_of(monitor, "status"))
      if (const auto trouble = trouble_of(resource); !trouble.empty())
        return trouble;
  return {};
}

table::cell state_of_monitor(const json::value& monitor) {
  if (is_true(monitor, "paused"))
    return {"paused", colour::dim};
  const auto status = text_of(monitor, "status");
  return {status == "no_data" ? "no data" : status, colour_of_health(status)};
}

exit_code list_monitors(const command_context& context) {
  const auto reply = context.client().request("GET", "/monitors?uptime=true");
  if (reply.headers.count("overwatch-cut-short") > 0)
    context.console.err << "the uptime of some monitors could not be read in time; `overwatch monitors show` has it\n";
  return answer(context, reply, [&](const json::value& content) {
    const auto& monitors = list_of(content, "monitors");
    const auto has_uptime = !monitors.empty() && find_field(monitors.front(), "uptime") != nullptr;
    std::vector<table::column> columns{{"MONITOR"},
                                       {"STATUS", false, true},
                                       {"KIND", false, true, 2},
                                       {"TARGET", false, false, 1},
                                       {"RESOURCES", true, true, 3},
                                       {"NOTE"}};
    if (has_uptime)
      columns.insert(columns.end() - 1, table::column{"UPTIME 1D 30D 1Y", false, true, 1});
    table result{std::move(columns)};
    for (const auto& monitor : monitors) {
      std::vector<table::cell> cells{text_of(monitor, "name"),
                                     state_of_monitor(monitor),
                                     text_of(monitor, "kind"),
                                     text_of(monitor, "target"),
                                     std::to_string(list_of(monitor, "resources").size()),
                                     note_of_monitor(monitor)};
      if (has_uptime)
        cells.insert(cells.end() - 1, table::cell{uptime_text(monitor)});
      result.add(std::move(cells));
    }
    if (result.empty())
      context.console.out << "no monitors\n";
    else
      result.print(context.console);
  });
}

exit_code show_monitor(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("GET", monitor_path(name));
  return answer(context, reply,
                [&](const json::value& monitor) { print_monitor(context.console, monitor, context.client().url()); });
}

exit_code put_monitor(const command_context& context, const std::string& name, const json::object& body) {
  const auto reply = context.client().request("PUT", monitor_path(name), json_of(body));
  return answer(context, reply, [&](const json::value& monitor) {
    context.console.out << printable(name) << (is_true(monitor, "paused") ? "  paused\n" : "  active\n");
    if (!is_true(monitor, "paused"))
      print_notified(context.console, monitor);
  });
}

exit_code pause_monitor(const command_context& context, const std::string& name) {
  return put_monitor(context, name, {{"paused", true}});
}

exit_code resume_monitor(const command_context& context, const std::string& name) {
  return put_monitor(context, name, {{"paused", false}});
}

exit_code remove_monitor(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("DELETE", monitor_path(name) + author_query());
  return answer(context, reply, [&](const json::value&) {
    context.console.out << printable(name) << "  removed; its alerts are resolved\n";
  });
}

// Good when all that was seen is healthy.
exit_code show_look(const command_context& context, const rest_reply& reply, const char* nothing) {
  const auto content = content_of(reply);
  answer(context, reply, [&](const json::value&) {
    const auto& resources = list_of(content, "resources");
    if (resources.empty())
      context.console.out << nothing << '\n';
    else
      print_resources(context.console, resources);
  });
  return text_of(content, "status") == "healthy" ? exit_code::good : exit_code::failed;
}

void add_define_command(CLI::App* monitors, command_context& context, bool is_new) {
  auto* command = is_new ? monitors->add_subcommand("add", "Create or replace a monitor")
                         : monitors->add_subcommand("set", "Change the given fields of a monitor");
  const auto name = required_argument(command, "NAME", "Monitor name");
  body_flags monitor{command, context};
  add_monitor_options(monitor, is_new);
  if (is_new) {
    monitor.sets("--paused", "paused", "Create it paused");
  } else {
    monitor.sets("--no-repair", "repair", "Remove the automatic repair", nullptr);
    monitor.sets("--no-labels", "node_labels", "Stop selecting nodes by label", nullptr)->excludes("--label");
  }
  add_author_flag(monitor, "Author of the change");
  command->footer(
    is_new ? "Examples:\n"
             "  overwatch monitors add web --kind service --target http://127.0.0.1:8080/ --every 30s \\\n"
             "    --warning latency_ms=500 --critical latency_ms=2000 --repair restart-web\n"
             "  overwatch monitors add api --kind service --target https://example.org/health --option json.status=ok\n"
             "  overwatch monitors add router --kind service --target ping:192.168.1.1\n"
             "  overwatch monitors add ssh --kind service --target tcp://192.168.1.2:22 --option expect=SSH-2.0\n"
             "  overwatch monitors add dump --kind file --target /var/backups/db.sql --warning age_s=90000\n"
             "  overwatch monitors add agents --kind agent --target \"/tmp/agent_*\"\n"
             "  overwatch monitors add nightly --kind heartbeat --target backup --every 25h"
           : "Examples:\n"
             "  overwatch monitors set web --repair restart-web --repairs-per-hour 3\n"
             "  overwatch monitors set web --warning latency_ms=2000 --hours \"mon-fri 22:00-06:00\"");
  runs(command, context, [=, &context] {
    const auto body = monitor.read();
    if (body.size() == 1) // the author
      throw usage_failure("monitors set: pass an option to change, such as --every 30s");
    return put_monitor(context, *name, body);
  });
}

void add_look_command(CLI::App* monitors, command_context& context) {
  auto* command =
    monitors->add_subcommand("test", "Run a check once without storing it; exits 1 if a resource is not healthy");
  body_flags monitor{command, context};
  monitor.text("NAME", "name", "An existing monitor; options override its fields for this check");
  add_monitor_options(monitor, false);
  command->footer("Examples:\n"
                  "  overwatch monitors test web\n"
                  "  overwatch monitors test --kind service --target http://127.0.0.1:8080/");
  runs(command, context, [=, &context] {
    const auto body = monitor.read();
    if (!body.contains("name") && !body.contains("kind"))
      throw usage_failure("monitors test: name a monitor, or define one with --kind");
    const auto reply = context.client().request("POST", "/monitors/test", json_of(body), longest_look);
    return show_look(context, reply, "no resource matches the target");
  });
}

// `common` has the fields of every value, and the thresholds.
json::array pushed_values(json::object common, const std::vector<std::string>& values) {
  auto thresholds = std::move(object_at(common, "thresholds"));
  common.erase("thresholds");
  json::array result;
  for (const auto& text : values) {
    const auto [metric, number] = metric_value(text, "VALUE");
    auto one = common;
    one["name"] = metric;
    one["value"] = number;
    if (const auto* limits = thresholds.if_contains(metric))
      one.insert(limits->get_object().begin(), limits->get_object().end());
    result.push_back(std::move(one));
  }
  if (result.empty()) { // a heartbeat
    common.erase("unit");
    result.push_back(std::move(common));
  }
  return result;
}

void add_push_command(CLI::App* monitors, command_context& context) {
  auto values = std::make_shared<std::vector<std::string>>();
  auto* command = monitors->add_subcommand("push", "Push metric values or a heartbeat");
  body_flags common{command, context};
  common.text("RESOURCE", "resource_id", "Resource name; no monitor is required")->required();
  command->add_option("VALUE", *values, "Metric values; omit them to send a heartbeat")->type_name("METRIC=N");
  common.text("--type", "resource_type", "Resource type, such as heartbeat [custom]");
  common.text("--unit", "unit", "Unit of the values");
  common.time("--time", "time", "Time of the measurement [now]")->type_name("TIME");
  add_threshold_options(common);
  command->footer("Examples:\n"
                  "  overwatch monitors push orders waiting=12 --warning waiting=100 --critical waiting=1000\n"
                  "  overwatch monitors push backup --type heartbeat");
  runs(command, context, [=, &context] {
    const auto reply =
      context.client().request("POST", "/monitors/values", json_of(pushed_values(common.read(), *values)));
    show_look(context, reply, "accepted");
    return exit_code::good;
  });
}

} // namespace

void add_monitor_commands(CLI::App& app, command_context& context) {
  const auto list = [&context] { return list_monitors(context); };
  auto* monitors = add_group(app, context, "monitors", "Manage monitors (default: list)", list);
  monitors->footer("Examples:\n"
                   "  overwatch monitors\n"
                   "  overwatch monitors add web --kind service --target http://127.0.0.1:8080/\n"
                   "  overwatch monitors show web");
  auto* all = monitors->add_subcommand("list", "List monitors");
  all->footer("Example:\n  overwatch monitors list");
  runs(all, context, list);
  const named_commands by_name{monitors, context, "Monitor name", "web"};
  by_name.add("show", "Show a monitor and its latest readings", show_monitor);
  add_define_command(monitors, context, true);
  add_define_command(monitors, context, false);
  by_name.add("pause", "Stop checking until `resume`", pause_monitor);
  by_name.add("resume", "Resume checking", resume_monitor);
  by_name.add("remove", "Delete a monitor and resolve its alerts", remove_monitor);
  add_look_command(monitors, context);
  add_push_command(monitors, context);
  add_monitor_import(*monitors, context);
  add_monitor_graph(*monitors, context);
}

} // namespace overwatch::cli
