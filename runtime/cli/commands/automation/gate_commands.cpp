#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "messages/gate.hpp"
#include "runtime/cli/client/account.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/window_text.hpp"
#include "config/text/json.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <ostream>

/// `overwatch gates ...`
namespace overwatch::cli {

namespace {

namespace json = boost::json;

std::string gate_path(const std::string& name) { return "/gates/" + percent_encode(name); }

colour colour_of(bool open) { return open ? colour::green : colour::red; }

// Nobody opens an approval gate for all tasks.
table::cell gate_state_of(const json::value& gate) {
  if (text_of(gate, "kind") == "approval")
    return {"per task", colour::yellow};
  const bool open = is_true(gate, "open");
  return {open ? "open" : "closed", colour_of(open)};
}

exit_code list_gates(const command_context& context) {
  const auto reply = context.client().request("GET", "/gates");
  return answer(context, reply, [&](const json::value& content) {
    table result{
      {{"GATE"}, {"STATE", false, true}, {"KIND", false, true, 1}, {"SINCE", false, true, 2}, {"BY"}, {"REASON"}}};
    for (const auto& gate : list_of(content, "gates"))
      result.add({text_of(gate, "name"), gate_state_of(gate), text_of(gate, "kind"), short_time(text_of(gate, "since")),
                  text_of(gate, "by"), text_of(gate, "reason")});
    if (result.empty())
      context.console.out << "no gates are declared\n";
    else
      result.print(context.console);
  });
}

// `cpu_percent is at or above 90 for 30.0 s; open again below 85`
std::string condition_of(const json::value& gate) {
  const auto* condition = find_field(gate, "condition");
  if (condition == nullptr || !condition->is_object())
    return {};
  const bool above = number_of(*condition, "above").has_value();
  const auto threshold = number_of(*condition, above ? "above" : "below").value_or(0);
  const auto margin = margin_in_reach({text_of(*condition, "metric"), above ? comparison::above : comparison::below,
                                       threshold, number_of(*condition, "margin").value_or(0)});
  const auto lasting = number_of(*condition, "for").value_or(0);
  return text_of(*condition, "metric") + " is at or " + (above ? "above " : "below ") +
         text_of(json::value(threshold)) + (lasting > 0 ? " for " + format_duration(lasting) : "") + "; reopens " +
         (above ? "below " : "above ") + text_of(json::value(above ? threshold - margin : threshold + margin));
}

// `12 on b, measured 1.0 s ago`; empty if the response has no reading.
table::cell gate_value_of(const json::value& gate) {
  const auto* reading = find_field(gate, "reading");
  if (reading == nullptr)
    return {""};
  const auto age = format_duration(number_of(*reading, "age").value_or(0));
  if (!number_of(*reading, "value"))
    return {"no value for " + age + ", so the gate stays " + gate_state_of(gate).text, colour::yellow};
  const auto node = text_of(*reading, "node");
  return {text_of(*reading, "value") + (node.empty() ? "" : " on " + node) + ", measured " + age + " ago"};
}

// The node's own metrics get their first value a moment after the gate is saved, so only a resource's can be missing.
void report_gate_value(const console& console, const json::value& gate) {
  const auto* reading = find_field(gate, "reading");
  const auto* condition = find_field(gate, "condition");
  if (reading == nullptr || condition == nullptr)
    return;
  const auto metric = text_of(*condition, "metric");
  if (number_of(*reading, "value"))
    console.err << printable(metric + " is " + gate_value_of(gate).text) << '\n';
  else if (is_resource_metric(metric))
    console.err << "warning: " << printable(metric) << " has no value, so the gate stays " << gate_state_of(gate).text
                << " until it has one; compare the name with the resources in `overwatch monitors show`\n";
}

void print_gate(const console& console, const json::value& gate) {
  const auto state = gate_state_of(gate);
  const auto kind = text_of(gate, "kind");
  fact_list facts;
  facts.add("gate", text_of(gate, "name"));
  facts.add("kind", kind);
  facts.add("state", kind == "approval" ? "opens for each task approved with `overwatch approve`" : state.text,
            state.shade);
  facts.add("description", text_of(gate, "description"));
  facts.add("closes while", condition_of(gate));
  const auto value = gate_value_of(gate);
  facts.add("value", value.text, value.shade);
  for (const auto& window : list_of(gate, "windows"))
    facts.add("window", window_text(window));
  facts.add("time zone", kind == "window" ? text_of(gate, "time_zone") : "");
  facts.add("since", short_time(text_of(gate, "since")));
  facts.add("by", text_of(gate, "by"));
  facts.add("reason", text_of(gate, "reason"));
  facts.print(console);
}

exit_code show_gate(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("GET", gate_path(name));
  return answer(context, reply, [&](const json::value& gate) { print_gate(context.console, gate); });
}

exit_code show_history(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("GET", gate_path(name));
  if (context.options.json) {
    context.print_raw(json_of(list_of(content_of(reply), "history")));
    return exit_code::good;
  }
  const auto gate = content_of(reply);
  table result{{{"TIME", false, true}, {"STATE", false, true}, {"BY"}, {"REASON"}}};
  for (const auto& change : list_of(gate, "history")) {
    const bool open = is_true(change, "open");
    result.add({short_time(text_of(change, "time")),
                {open ? "open" : "closed", colour_of(open)},
                text_of(change, "by"),
                text_of(change, "reason")});
  }
  result.print(context.console);
  return exit_code::good;
}

exit_code put_gate(const command_context& context, const std::string& name, const json::object& body) {
  const auto reply = context.client().request("PUT", gate_path(name), json_of(body));
  return answer(context, reply, [&](const json::value& gate) {
    const auto state = gate_state_of(gate);
    context.console.out << printable(name) << "  " << paint(context.console, state.shade, state.text) << '\n';
    report_gate_value(context.console, gate);
  });
}

exit_code remove_gate(const command_context& context, const std::string& name) {
  const auto reply = context.client().request("DELETE", gate_path(name));
  return answer(context, reply, [&](const json::value&) { context.console.out << printable(name) << "  deleted\n"; });
}

struct gate_options {
  std::string name, kind, description, metric, lasting, time_zone;
  std::optional<double> above, below, margin;
  std::vector<std::string> windows;
  bool open = false;
  bool closed = false;
  account who;
};

json::object definition_of(const gate_options& options) {
  auto body = body_of(options.who);
  body["kind"] = options.kind;
  if (!options.description.empty())
    body["description"] = options.description;
  json::object condition;
  if (!options.metric.empty())
    condition["metric"] = options.metric;
  if (options.above)
    condition["above"] = *options.above;
  if (options.below)
    condition["below"] = *options.below;
  if (options.margin)
    condition["margin"] = *options.margin;
  if (!options.lasting.empty())
    condition["for"] = seconds_of(options.lasting, "--for");
  if (!condition.empty())
    body["condition"] = std::move(condition);
  json::array windows;
  for (const auto& window : options.windows)
    windows.push_back(window_value(window, "--window"));
  if (!windows.empty())
    body["windows"] = std::move(windows);
  if (!options.time_zone.empty())
    body["time_zone"] = options.time_zone;
  if (options.open || options.closed)
    body["open"] = options.open;
  return body;
}

void add_set_gate_command(CLI::App* gates, command_context& context) {
  auto options = std::make_shared<gate_options>();
  auto* set = gates->add_subcommand("set", "Create or redefine a gate");
  set->add_option("NAME", options->name, "Gate name")->required();
  set->add_option("--kind", options->kind, "What opens and closes the gate")
    ->required()
    ->check(CLI::IsMember(texts_of(gate_kind_names)));
  set->add_option("--description", options->description, "Free-text description")->type_name("TEXT");
  set
    ->add_option("--metric", options->metric,
                 "Health gates: the metric to compare with the threshold, or TYPE/ID/METRIC of a monitored resource")
    ->check(
      [](const std::string& name) -> std::string {
        if (std::count(name.begin(), name.end(), '/') >= 2)
          return {};
        return CLI::IsMember(texts_of(health_metric_names))(name);
      },
      CLI::IsMember(texts_of(health_metric_names)).get_description());
  auto* above = set->add_option("--above", options->above, "Close at or above this threshold")->type_name("N");
  set->add_option("--below", options->below, "Close at or below this threshold")->type_name("N")->excludes(above);
  set
    ->add_option("--margin", options->margin,
                 "Reopen once the metric recovers by more than this; if that is impossible, halfway to 0 (or 100%) "
                 "[2; with --below on a resource's metric that is no percentage, at most a tenth of the threshold]")
    ->type_name("N");
  set->add_option("--for", options->lasting, "Close only after the threshold has been crossed for this long [0s]")
    ->type_name("DURATION");
  add_list_option(set, "--window", options->windows, "Window gates: when the gate is open; repeatable",
                  "[DAYS] FROM-TO");
  set->add_option("--time-zone", options->time_zone, "Time zone of the windows [UTC]")->type_name("ZONE");
  auto* open = set->add_flag("--open", options->open, "Manual gates: open the gate");
  set->add_flag("--closed", options->closed, "Manual gates: close the gate")->excludes(open);
  add_account_options(set, options->who, false);
  set->footer(
    "Examples:\n"
    "  overwatch gates set deploy --kind manual --closed --reason \"awaiting review\"\n"
    "  overwatch gates set calm --kind health --metric cpu_percent --above 90 --margin 5 --for 30s\n"
    "  overwatch gates set night --kind window --window \"mon-fri 22:00-06:00\" --window \"sat,sun 00:00-00:00\" \\\n"
    "    --time-zone Europe/Berlin\n"
    "  overwatch gates set four-eyes --kind approval");
  runs(set, context, [&context, options] { return put_gate(context, options->name, definition_of(*options)); });
}

// `gates open` and `gates close`.
void add_switch_command(CLI::App* gates, command_context& context, const char* name, const char* meaning, bool open) {
  struct switch_options {
    std::string name;
    account who;
  };
  auto options = std::make_shared<switch_options>();
  auto* command = gates->add_subcommand(name, meaning);
  command->add_option("NAME", options->name, "Gate name; an undeclared gate is created as a manual gate")->required();
  add_account_options(command, options->who, true);
  command->footer(std::string{"Example:\n  overwatch gates "} + name + " deploy --reason \"release 7\"");
  runs(command, context, [&context, options, open] {
    auto body = body_of(options->who);
    body["open"] = open;
    return put_gate(context, options->name, body);
  });
}

} // namespace

void add_gate_commands(CLI::App& app, command_context& context) {
  const auto list = [&context] { return list_gates(context); };
  auto* gates =
    add_group(app, context, "gates", "Manage gates, the switches that hold back tasks (default: list)", list);
  gates->footer("Examples:\n"
                "  overwatch gates\n"
                "  overwatch gates close deploy --reason \"release 7 is bad\"\n"
                "  overwatch create-task release --gate deploy --on-closed-gate wait");
  auto* all = gates->add_subcommand("list", "List declared gates");
  all->footer("Example:\n  overwatch gates list");
  runs(all, context, list);
  const named_commands by_name{gates, context, "Gate name", "deploy"};
  by_name.add("show", "Show a gate's details", show_gate);
  by_name.add("history", "Show who opened or closed a gate, when and why, newest first", show_history);
  add_switch_command(gates, context, "open", "Open a gate so that its tasks can start", true);
  add_switch_command(gates, context, "close", "Close a gate so that its tasks cannot start", false);
  add_set_gate_command(gates, context);
  by_name.add("delete", "Delete a gate that no unfinished task or definition requires", remove_gate);
}

} // namespace overwatch::cli
