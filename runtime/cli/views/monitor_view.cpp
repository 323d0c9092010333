#include "runtime/cli/views/monitor_view.hpp"

#include "config/text/number.hpp"
#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/cli/views/receiver_view.hpp"
#include "runtime/cli/views/window_text.hpp"

#include <boost/json.hpp>
#include <ostream>
#include <sstream>

namespace overwatch::cli {

namespace {

std::string with_unit(const boost::json::value& reading) {
  const auto value = number_of(reading, "value");
  const auto unit = text_of(reading, "unit");
  if (!value)
    return "-";
  return short_number(*value) + (unit.empty() || unit == "bool" ? "" : " " + unit);
}

// `latency_ms: warning 500, critical 1000, clears at 300, after 1m 00s; mon,tue 22:00-06:00`
std::string threshold_text(const std::string& metric, const boost::json::value& threshold) {
  std::string result;
  const auto add = [&](const std::string& text) { result += (result.empty() ? "" : ", ") + text; };
  for (const auto* field : {"warning", "critical"})
    if (const auto limit = text_of(threshold, field); !limit.empty())
      add(std::string{field} + " " + limit);
  if (result.empty())
    return metric + ": no threshold";
  if (text_of(threshold, "bad_when") == "low")
    add("alerts on low values");
  if (const auto clear = text_of(threshold, "clear"); !clear.empty())
    add("clears at " + clear);
  if (const auto lasting = number_of(threshold, "for").value_or(0); lasting > 0)
    add("after " + format_duration(lasting));
  const auto hours = windows_text(threshold, "hours");
  return metric + ": " + result + (hours.empty() ? "" : "; " + hours);
}

void add_thresholds(fact_list& facts, const boost::json::value& monitor) {
  const auto* thresholds = find_field(monitor, "thresholds");
  if (thresholds == nullptr || !thresholds->is_object())
    return;
  for (const auto& member : thresholds->get_object()) {
    const std::string metric{member.key().data(), member.key().size()};
    if (const auto* several = member.value().if_array())
      for (const auto& one : *several)
        facts.add("threshold", threshold_text(metric, one));
    else
      facts.add("threshold", threshold_text(metric, member.value()));
  }
}

std::string repair_text(const boost::json::value& monitor) {
  const auto* repair = find_field(monitor, "repair");
  const auto* task = repair == nullptr ? nullptr : find_field(*repair, "task");
  if (task == nullptr || !task->is_object())
    return {};
  const auto* payload = find_field(*task, "payload");
  const auto command = payload == nullptr ? std::string{} : text_of(*payload, "command");
  return (command.empty() ? "task " + text_of(*task, "name") : command) + ", at most " +
         text_of(*repair, "most_per_hour") + " per hour, checked after " +
         format_duration(number_of(*repair, "check_after").value_or(0));
}

std::string status_text(const boost::json::value& x) {
  const auto status = text_of(x, "status");
  return status == "no_data" ? "no data" : status;
}

void add_heartbeat_times(fact_list& facts, const boost::json::value& heartbeat) {
  facts.add("next due", short_time(text_of(heartbeat, "due_at")));
  if (text_of(heartbeat, "deadline") != text_of(heartbeat, "due_at"))
    facts.add("missed at", short_time(text_of(heartbeat, "deadline")));
  for (const auto& run : list_of(heartbeat, "running")) {
    const auto id = text_of(run, "run");
    facts.add("running since", short_time(text_of(run, "started_at")) + (id.empty() ? "" : " (" + id + ')'));
  }
}

void print_pings(const console& console, const boost::json::array& pings) {
  if (pings.empty())
    return;
  table result{{{"TIME"}, {"PING"}, {"EXIT", true, true}, {"DURATION", true, true}, {"RUN", false, true}, {"MESSAGE"}}};
  for (const auto& ping : pings) {
    const auto seconds = number_of(ping, "duration");
    result.add({short_time(text_of(ping, "time")), text_of(ping, "kind"), text_of(ping, "exit_code"),
                seconds ? format_duration(*seconds) : std::string{}, text_of(ping, "run"), text_of(ping, "message")});
  }
  console.out << '\n';
  result.print(console);
}

} // namespace

// Nothing where there is nothing to judge by.
table::cell status_of(const boost::json::value& reading) {
  const auto status = text_of(reading, "status");
  if (status == "healthy" && text_of(reading, "warning").empty() && text_of(reading, "critical").empty())
    return "";
  return {status_text(reading), colour_of_health(status)};
}

colour colour_of_health(std::string_view status) {
  if (status == "healthy")
    return colour::green;
  return status == "critical" || status == "unhealthy" ? colour::red : colour::yellow;
}

std::string reading_text(const boost::json::value& reading) {
  const auto note = text_of(reading, "note");
  const auto value = text_of(reading, "value");
  return text_of(reading, "name") +
         (value.empty() ? ": " + (note.empty() ? "no value" : note) : " " + with_unit(reading));
}

std::string trouble_of(const boost::json::value& resource) {
  const auto status = text_of(resource, "status");
  if (status == "healthy")
    return {};
  if (auto problem = text_of(resource, "problem"); !problem.empty())
    return problem;
  for (const auto& reading : list_of(resource, "readings"))
    if (text_of(reading, "status") == status)
      return reading_text(reading);
  return {};
}

void print_resources(const console& console, const boost::json::array& resources) {
  table result{{{"RESOURCE"},
                {"METRIC", false, true},
                {"VALUE", true, true},
                {"STATUS", false, true},
                {"WARNING", true, true, 2},
                {"CRITICAL", true, true, 3},
                {"NODE", false, true, 4},
                {"NOTE", false, false, 1}}};
  for (const auto& resource : resources) {
    const auto id = text_of(resource, "resource_id");
    const auto node = text_of(resource, "node");
    const auto problem = text_of(resource, "problem");
    const auto& readings = list_of(resource, "readings");
    if (readings.empty() || !problem.empty())
      result.add(
        {id, "", "", {status_text(resource), colour_of_health(text_of(resource, "status"))}, "", "", node, problem});
    for (const auto& reading : readings)
      result.add({id, text_of(reading, "name"), with_unit(reading), status_of(reading), text_of(reading, "warning"),
                  text_of(reading, "critical"), node, text_of(reading, "note")});
  }
  if (!result.empty())
    result.print(console);
}

std::string uptime_text(const boost::json::value& monitor) {
  const auto* uptime = find_field(monitor, "uptime");
  if (uptime == nullptr || !uptime->is_object())
    return {};
  std::ostringstream text;
  for (const auto* period : {"day", "month", "year"}) {
    if (text.tellp() > 0)
      text << ' ';
    if (const auto percent = number_of(*uptime, period))
      text << *percent << '%';
    else
      text << '-';
  }
  return text.str();
}

void print_monitor(const console& console, const boost::json::value& monitor, const std::string& node_url) {
  const auto& resources = list_of(monitor, "resources");
  fact_list facts;
  facts.add("monitor", text_of(monitor, "name"));
  facts.add("kind", text_of(monitor, "kind"));
  facts.add("target", text_of(monitor, "target"));
  facts.add("description", text_of(monitor, "description"));
  if (is_true(monitor, "paused"))
    facts.add("status", "paused", colour::yellow);
  else
    facts.add("status", resources.empty() ? "not checked yet" : status_text(monitor),
              colour_of_health(text_of(monitor, "status")));
  if (const auto* options = find_field(monitor, "options"); options != nullptr && !text_of(*options, "cron").empty())
    facts.add("expected at", text_of(*options, "cron") + " (" + text_of(monitor, "time_zone") + ')');
  else
    facts.add("check every", format_duration(number_of(monitor, "interval").value_or(0)));
  const auto* heartbeat = find_field(monitor, "heartbeat");
  if (heartbeat != nullptr)
    add_heartbeat_times(facts, *heartbeat);
  if (const auto uptime = uptime_text(monitor); !uptime.empty())
    facts.add("uptime", uptime + " (day, month, year)");
  if (const auto path = text_of(monitor, "ping_path"); !path.empty())
    facts.add("ping URL", node_url + path);
  facts.add("notifies", notified_text(monitor));
  facts.add("options", joined_field(monitor, "options"));
  facts.add("node", text_of(monitor, "node"));
  facts.add("home", text_of(monitor, "home"));
  facts.add("nodes with", joined_field(monitor, "node_labels"));
  add_thresholds(facts, monitor);
  facts.add("depends on", joined_field(monitor, "depends_on"));
  facts.add("repair", repair_text(monitor));
  facts.add("by", text_of(monitor, "by"));
  facts.add("created", short_time(text_of(monitor, "created_at")));
  facts.print(console);
  if (heartbeat != nullptr)
    print_pings(console, list_of(*heartbeat, "pings"));
  if (resources.empty())
    return;
  console.out << '\n';
  print_resources(console, resources);
}

} // namespace overwatch::cli
