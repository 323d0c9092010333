#include "runtime/cli/views/alert_view.hpp"
#include "runtime/cli/client/command.hpp"
#include "runtime/cli/commands/command_tree.hpp"

#include "messages/alert.hpp"
#include "runtime/cli/client/account.hpp"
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
                        const std::string& body) {
  const auto client = context.client();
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

body_flags add_alert_filter(CLI::App* command, const command_context& context) {
  body_flags filter{command, context};
  filter.text("--monitor", "monitor", "Filter by monitor; * is a wildcard", "NAME");
  filter.text("--type", "resource_type", "Filter by resource type", "TYPE");
  filter.text("--resource", "resource_id", "Filter by resource", "ID");
  filter.count("--limit", "limit", "Maximum number of alerts", alerts_request{}.limit, most_alerts);
  return filter;
}

void add_change_command(CLI::App* alerts, command_context& context, const char* name, const char* meaning,
                        const char* action) {
  auto ids = std::make_shared<std::vector<std::string>>();
  auto* command = alerts->add_subcommand(name, meaning);
  command->add_option("ID", *ids, "Alert ids")->required();
  body_flags change{command, context};
  add_account_flags(change, false);
  if (std::string_view{action} == "resolve")
    change.duration("--for", "for", "Raise the alert again after this time if it still fails [24h]");
  command->footer(std::string{"Example:\n  overwatch alerts "} + name + " 019ab3d2 --reason \"investigating\"");
  runs(command, context, [=, &context] { return change_alerts(context, *ids, action, json_of(change.read())); });
}

} // namespace

void add_alert_commands(CLI::App& app, command_context& context) {
  constexpr const char* none_open = "no open alerts";
  auto* alerts = add_group(app, context, "alerts", "Manage alerts (default: list)",
                           [&context] { return list_alerts(context, "", none_open); });
  alerts->footer("Examples:\n"
                 "  overwatch alerts\n"
                 "  overwatch alerts show 019ab3d2\n"
                 "  overwatch alerts ack 019ab3d2 --reason \"investigating\"");
  auto* list = alerts->add_subcommand("list", "List unresolved alerts, newest first");
  const auto open = add_alert_filter(list, context);
  list->footer("Example:\n  overwatch alerts list --monitor \"web*\"");
  runs(list, context, [&context, open] { return list_alerts(context, query_text(open.read()), none_open); });

  auto id = std::make_shared<std::string>();
  auto* show = alerts->add_subcommand("show", "Show an alert, its state at each receiver and its timeline");
  show->add_option("ID", *id, "Alert id")->required();
  show->footer("Example:\n  overwatch alerts show 019ab3d2");
  runs(show, context, [&context, id] { return show_alert(context, *id); });

  add_change_command(alerts, context, "ack", "Acknowledge alerts: no notifications unless their severity rises", "ack");
  add_change_command(alerts, context, "resolve", "Resolve alerts manually, until they get worse or a time has passed",
                     "resolve");

  auto* history = alerts->add_subcommand("history", "List alerts including resolved ones, newest first");
  const auto past = add_alert_filter(history, context);
  history->footer("Example:\n  overwatch alerts history --monitor web --limit 20");
  runs(history, context, [&context, past] {
    return list_alerts(context, std::string{all_states} + "&" + query_text(past.read()), "no alerts");
  });
}

} // namespace overwatch::cli
