#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "messages/gate.hpp"
#include "runtime/cli/client/account.hpp"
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

// Without `may_declare`, the node's answer for an unknown gate names the nearest one.
exit_code put_gate(const command_context& context, const std::string& name, const json::object& body,
                   bool may_declare) {
  constexpr long precondition_failed = 412;
  const auto client = context.client();
  const auto reply = client.send("PUT", gate_path(name), json_of(body), {}, rest_client::json_type,
                                 may_declare ? nullptr : "If-Match: *");
  if (reply.status == precondition_failed)
    client.request("GET", gate_path(name));
  if (!reply.good())
    throw failure_of(reply);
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

void add_set_gate_command(CLI::App* gates, command_context& context) {
  auto* set = gates->add_subcommand("set", "Create or redefine a gate");
  const auto name = required_argument(set, "NAME", "Gate name");
  body_flags gate{set, context};
  gate.choice("--kind", "kind", "What opens and closes the gate", gate_kind_names)->required();
  gate.text("--description", "description", "Free-text description");
  const CLI::Validator is_metric = CLI::IsMember(texts_of(health_metric_names));
  gate
    .text("--metric", "condition.metric",
          "Health gates: the metric to compare with the threshold, or TYPE/ID/METRIC of a monitored resource")
    ->check([=](const std::string& x) { return std::ranges::count(x, '/') >= 2 ? "" : is_metric(x); },
            is_metric.get_description());
  auto* above = gate.number<double>("--above", "condition.above", "Close at or above this threshold")->type_name("N");
  gate.number<double>("--below", "condition.below", "Close at or below this threshold")
    ->type_name("N")
    ->excludes(above);
  gate
    .number<double>("--margin", "condition.margin",
                    "Reopen once the metric recovers by more than this; if that is impossible, halfway to 0 (or 100%) "
                    "[2; with --below on a resource's metric that is no percentage, at most a tenth of the threshold]")
    ->type_name("N");
  gate.duration("--for", "condition.for", "Close only after the threshold has been crossed for this long [0s]");
  gate.list("--window", "windows", "Window gates: when the gate is open; repeatable", "[DAYS] FROM-TO", window_value);
  gate.text("--time-zone", "time_zone", "Time zone of the windows [UTC]", "ZONE");
  auto* open = gate.sets("--open", "open", "Manual gates: open the gate");
  gate.sets("--closed", "open", "Manual gates: close the gate", false)->excludes(open);
  add_account_flags(gate, false);
  set->footer(
    "Examples:\n"
    "  overwatch gates set deploy --kind manual --closed --reason \"awaiting review\"\n"
    "  overwatch gates set calm --kind health --metric cpu_percent --above 90 --margin 5 --for 30s\n"
    "  overwatch gates set night --kind window --window \"mon-fri 22:00-06:00\" --window \"sat,sun 00:00-00:00\" \\\n"
    "    --time-zone Europe/Berlin\n"
    "  overwatch gates set four-eyes --kind approval");
  runs(set, context, [=, &context] { return put_gate(context, *name, gate.read(), true); });
}

// `gates open` and `gates close`.
void add_switch_command(CLI::App* gates, command_context& context, const char* name, const char* meaning, bool open) {
  auto* command = gates->add_subcommand(name, meaning);
  const auto gate = required_argument(command, "NAME", "Name of a gate that `gates set` has declared");
  body_flags change{command, context};
  add_account_flags(change, true);
  command->footer(std::string{"Example:\n  overwatch gates "} + name + " deploy --reason \"release 7\"");
  runs(command, context, [=, &context] { return put_gate(context, *gate, change.read({{"open", open}}), false); });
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
