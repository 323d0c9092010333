#include "runtime/cli/views/alert_view.hpp"

#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/views/monitor_view.hpp"
#include "runtime/cli/client/short_ids.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <ostream>
#include <set>
#include <sstream>

namespace overwatch::cli {

namespace {

constexpr size_t step_width = 12; // of the longest step
constexpr const char* indent = "                         ";

std::string lasted(const boost::json::value& alert, timestamp now) {
  return time_since_field(alert, "started_at", parse_api_time(text_of(alert, "resolved_at")).value_or(now));
}

// Where it stands: `open`, `acknowledged by ann`, `open, silenced by upgrade`.
std::string standing_of(const boost::json::value& alert) {
  auto result = text_of(alert, "state");
  if (const auto who = text_of(alert, "acknowledged_by"); result == "acknowledged" && !who.empty())
    result += " by " + who;
  if (const auto holder = text_of(alert, "held_by"); !holder.empty() && result != "resolved")
    result += ", suppressed by " + holder;
  if (is_true(alert, "no_data"))
    result += ", no data";
  if (is_true(alert, "flapping"))
    result += ", flapping";
  return result;
}

colour colour_of_step(std::string_view step) {
  if (step == "resolved" || step == "repaired")
    return colour::green;
  if (step == "raised" || step == "escalated" || step == "not_repaired" || step == "gave_up" || step == "not_told")
    return colour::red;
  return colour::plain;
}

std::string shown_step(std::string step) {
  std::replace(step.begin(), step.end(), '_', ' ');
  return step;
}

// What the task was and what it said. Its record may be gone: tasks are not kept as long as alerts.
void print_repair_task(const command_context& context, const rest_client& client, const std::string& id) {
  const auto& out = context.console;
  const auto path = "/tasks/" + percent_encode(id);
  const auto reply = client.send("GET", path);
  out.out << indent << "task " << printable(id);
  if (!reply.good()) {
    out.out << (reply.status == 404 ? "  is no longer stored\n" : "  cannot be read now\n");
    return;
  }
  const auto task = content_of(reply);
  const auto status = text_of(task, "status");
  const auto seconds = number_of(task, "execution_time");
  out.out << "  " << printable(text_of(task, "name")) << "  " << paint(out, colour_of_status(status), printable(status))
          << (seconds ? " in " + format_duration(*seconds) : std::string{}) << '\n';
  if (const auto* error = find_field(task, "error"); error != nullptr && error->is_object())
    if (const auto message = text_of(*error, "message"); !message.empty())
      out.out << indent << "  " << paint(out, colour::red, printable(message)) << '\n';
  const auto log = client.send("GET", path + "/logs");
  if (!log.good())
    return;
  const auto lines = content_of(log);
  for (const auto& entry : list_of(lines, "entries"))
    out.out << indent << "  | " << printable(text_of(entry, "message")) << '\n';
}

std::string delivery_detail(const boost::json::value& delivery) {
  const auto state = text_of(delivery, "state");
  const auto due = short_time(text_of(delivery, "due_at"));
  if (state == "muted")
    return "by " + text_of(delivery, "muted_by");
  if (state == "retrying")
    return (due.empty() ? "" : "next at " + due + "; ") + text_of(delivery, "error");
  if (state == "sending")
    return "task " + text_of(delivery, "task");
  return state == "waiting" && !due.empty() ? "until " + due : std::string{};
}

void print_deliveries(const console& console, const boost::json::value& alert) {
  table result{{{"RECEIVER", false, true}, {"DELIVERY", false, true}, {"LAST ACCEPTED", false, true}, {"DETAIL"}}};
  for (const auto& delivery : list_of(alert, "deliveries")) {
    const auto state = text_of(delivery, "state");
    const auto accepted = text_of(delivery, "accepted");
    result.add({text_of(delivery, "receiver"),
                {shown_step(state), state == "delivered"  ? colour::green
                                    : state == "retrying" ? colour::red
                                                          : colour::plain},
                accepted.empty() ? "-" : accepted + ", " + short_time(text_of(delivery, "accepted_at")),
                delivery_detail(delivery)});
  }
  if (result.empty())
    return;
  console.out << '\n';
  result.print(console);
}

void print_facts(const console& console, const boost::json::value& alert) {
  const auto severity = text_of(alert, "severity");
  fact_list facts;
  facts.add("alert", text_of(alert, "id"));
  facts.add("message", text_of(alert, "message"), colour_of_health(severity));
  facts.add("severity", severity, colour_of_health(severity));
  facts.add("state", standing_of(alert));
  facts.add("monitor", text_of(alert, "monitor"));
  facts.add("resource", text_of(alert, "resource_type") + " " + text_of(alert, "resource_id"));
  if (const auto* reading = find_field(alert, "reading"); reading != nullptr && reading->is_object()) {
    const auto warning = text_of(*reading, "warning");
    const auto critical = text_of(*reading, "critical");
    facts.add("latest value", reading_text(*reading) + (warning.empty() ? "" : ", warning at " + warning) +
                                (critical.empty() ? "" : ", critical at " + critical));
  }
  facts.add("node", text_of(alert, "node"));
  facts.add("since", short_time(text_of(alert, "started_at")));
  facts.add("resolved", short_time(text_of(alert, "resolved_at")));
  if (const auto time = short_time(text_of(alert, "reopens_at")); !time.empty())
    facts.add("raised again", "at " + time + " if it still fails, or as soon as it gets worse");
  facts.add("duration", text_of(alert, "resolved_at").empty() ? "" : lasted(alert, now()));
  facts.print(console);
  std::istringstream output{text_of(alert, "output")};
  for (std::string line; std::getline(output, line);)
    console.out << "  | " << printable(line) << '\n';
}

} // namespace

void print_alerts(const console& console, const boost::json::array& alerts, timestamp now) {
  table result{{{"ID", false, true},
                {"SEVERITY", false, true},
                {"STATE", false, false, 2},
                {"SINCE", false, true, 3},
                {"LASTED", true, true, 1},
                {"WHAT"}}};
  const auto ids = shown_ids(console, texts_of(alerts, "id"));
  for (size_t i = 0; i < alerts.size(); ++i) {
    const auto severity = text_of(alerts[i], "severity");
    const bool is_over = text_of(alerts[i], "state") == "resolved";
    result.add({ids[i],
                {severity, is_over ? colour::dim : colour_of_health(severity)},
                standing_of(alerts[i]),
                short_time(text_of(alerts[i], "started_at")),
                lasted(alerts[i], now),
                text_of(alerts[i], "message")});
  }
  result.print(console);
}

void print_story(const command_context& context, const rest_client& client, const boost::json::value& alert) {
  const auto& console = context.console;
  print_facts(console, alert);
  print_deliveries(console, alert);
  console.out << '\n';
  std::set<std::string> told; // tasks whose log was printed
  for (const auto& entry : list_of(alert, "story")) {
    const auto step = text_of(entry, "step");
    const auto by = text_of(entry, "by");
    const auto text = text_of(entry, "text");
    console.out << paint(console, colour::dim, printable(short_time(text_of(entry, "time")))) << "  "
                << paint(console, colour_of_step(step), pad(printable(shown_step(step)), step_width)) << "  "
                << printable(text) << (by.empty() ? "" : (text.empty() ? "by " : " (") + printable(by))
                << (by.empty() || text.empty() ? "" : ")") << '\n';
    if (const auto task = text_of(entry, "task"); !task.empty() && step == "repair" && told.insert(task).second)
      print_repair_task(context, client, task);
  }
}

std::string open_alerts_text(const boost::json::value& page) {
  const auto open = count_of(page, "open");
  const auto& alerts = list_of(page, "alerts");
  if (open == 0 || alerts.empty())
    return "none open";
  return format_count(open) + " open; newest: " + text_of(alerts.front(), "message");
}

std::string receiver_failure_text(const boost::json::value& receiver) {
  if (text_of(receiver, "status") != "failing")
    return {};
  return "failing since " + short_time(text_of(receiver, "failing_since")) + ": " + text_of(receiver, "error");
}

} // namespace overwatch::cli
