#include "runtime/cli/views/alert_view.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "messages/alert.hpp"
#include "runtime/cli/client/account.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/render/text.hpp"
#include "config/text/json.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <ostream>

/// `overwatch alerts ...`
namespace overwatch::cli {

namespace {

constexpr uint32_t most_alerts = 1'000; // the node's own limit
constexpr const char* all_states = "state=open,acknowledged,resolved";

struct alert_filter {
  std::string monitor, type, resource;
  uint32_t limit = 100;
};

std::string alert_query(const alert_filter& filter) {
  std::string result = "limit=" + std::to_string(filter.limit);
  const auto add = [&](const char* name, const std::string& value) {
    if (!value.empty())
      result += std::string{"&"} + name + "=" + percent_encode(value);
  };
  add("monitor", filter.monitor);
  add("resource_type", filter.type);
  add("resource_id", filter.resource);
  return result;
}

exit_code list_alerts(const command_context& context, const std::string& query, const char* nothing) {
  const auto reply = context.client().request("GET", "/alerts?" + query);
  return answer(context, reply, [&](const boost::json::value& page) {
    const auto& alerts = list_of(page, "alerts");
    if (alerts.empty())
      context.console.out << nothing << '\n';
    else
      print_alerts(context.console, alerts, now());
    if (!text_of(page, "next").empty())
      context.console.out << "more alerts match: raise --limit to see them\n";
  });
}

std::string whole_alert_id(const rest_client& client, const std::string& text) {
  return whole_id(client, text, "alerts", all_states);
}

exit_code show_alert(const command_context& context, const std::string& text) {
  const auto client = context.client();
  const auto reply = client.request("GET", "/alerts/" + percent_encode(whole_alert_id(client, text)));
  return answer(context, reply, [&](const boost::json::value& alert) { print_story(context, client, alert); });
}

// One request per alert; goes on after a refusal, and ends with its code.
exit_code change_alerts(const command_context& context, const std::vector<std::string>& ids, const char* action,
                        const account& who, const std::string& lasting) {
  auto content = body_of(who);
  if (!lasting.empty())
    content["for"] = seconds_of(lasting, "--for");
  const auto client = context.client();
  const auto body = json_of(content);
  auto worst = exit_code::good;
  std::string answers;
  for (const auto& text : ids)
    try {
      const auto id = whole_alert_id(client, text);
      const auto reply = client.request("POST", "/alerts/" + percent_encode(id) + "/" + action, body);
      answers += (answers.empty() ? "" : ",") + reply.body;
      if (!context.options.json)
        context.console.out << printable(id) << "  " << printable(text_of(content_of(reply), "state")) << '\n';
    } catch (const command_failure& failure) {
      if (failure.code == exit_code::unreachable)
        throw;
      worst = std::max(worst, failure.code);
      context.console.err << "overwatch: " << printable(text) << ": " << failure.what() << '\n';
    }
  if (context.options.json)
    context.print_raw("[" + answers + "]");
  return worst;
}

void add_filter_options(CLI::App* command, alert_filter& place) {
  command->add_option("--monitor", place.monitor, "Filter by monitor; * is a wildcard")->type_name("NAME");
  command->add_option("--type", place.type, "Filter by resource type")->type_name("TYPE");
  command->add_option("--resource", place.resource, "Filter by resource")->type_name("ID");
  command->add_option("--limit", place.limit, "Maximum number of alerts")
    ->check(CLI::Range(1U, most_alerts))
    ->capture_default_str();
}

void add_change_command(CLI::App* alerts, command_context& context, const char* name, const char* meaning,
                        const char* action) {
  struct change_options {
    std::vector<std::string> ids;
    account who;
    std::string lasting;
  };
  auto options = std::make_shared<change_options>();
  auto* command = alerts->add_subcommand(name, meaning);
  command->add_option("ID", options->ids, "Alert ids")->required();
  add_account_options(command, options->who, false);
  if (std::string_view{action} == "resolve")
    command->add_option("--for", options->lasting, "Raise the alert again after this time if it still fails [24h]")
      ->type_name("DURATION");
  command->footer(std::string{"Example:\n  overwatch alerts "} + name + " 019ab3d2 --reason \"investigating\"");
  runs(command, context, [&context, options, action] {
    return change_alerts(context, options->ids, action, options->who, options->lasting);
  });
}

} // namespace

void add_alert_commands(CLI::App& app, command_context& context) {
  constexpr const char* none_open = "no open alerts";
  auto* alerts = add_group(app, context, "alerts", "Manage alerts (default: list)",
                           [&context] { return list_alerts(context, alert_query(alert_filter{}), none_open); });
  alerts->footer("Examples:\n"
                 "  overwatch alerts\n"
                 "  overwatch alerts show 019ab3d2\n"
                 "  overwatch alerts ack 019ab3d2 --reason \"investigating\"");
  auto open = std::make_shared<alert_filter>();
  auto* list = alerts->add_subcommand("list", "List unresolved alerts, newest first");
  add_filter_options(list, *open);
  list->footer("Example:\n  overwatch alerts list --monitor \"web*\"");
  runs(list, context, [&context, open] { return list_alerts(context, alert_query(*open), none_open); });

  auto id = std::make_shared<std::string>();
  auto* show = alerts->add_subcommand("show", "Show an alert, its state at each receiver and its timeline");
  show->add_option("ID", *id, "Alert id")->required();
  show->footer("Example:\n  overwatch alerts show 019ab3d2");
  runs(show, context, [&context, id] { return show_alert(context, *id); });

  add_change_command(alerts, context, "ack", "Acknowledge alerts: no notifications unless their severity rises", "ack");
  add_change_command(alerts, context, "resolve", "Resolve alerts manually, until they get worse or a time has passed",
                     "resolve");

  auto past = std::make_shared<alert_filter>();
  auto* history = alerts->add_subcommand("history", "List alerts including resolved ones, newest first");
  add_filter_options(history, *past);
  history->footer("Example:\n  overwatch alerts history --monitor web --limit 20");
  runs(history, context, [&context, past] {
    return list_alerts(context, std::string{all_states} + "&" + alert_query(*past), "no alerts");
  });
}

} // namespace overwatch::cli
