#include "runtime/monitoring/notify/sentences.hpp"

#include "actors/health/alerts/alert_text.hpp"
#include "actors/health/alerts/schedule_alerts.hpp"
#include "config/text/encoding.hpp"
#include "config/text/strings.hpp"
#include "runtime/handlers/output_lines.hpp"

#include <algorithm>
#include <ctime>
#include <map>
#include <set>
#include <utility>

namespace overwatch {

namespace {

constexpr std::string_view ellipsis = "…";

std::string_view word_of(const alert_record& x) {
  if (is_over(x))
    return "Resolved";
  switch (x.severity) {
  case health_status::critical:
    return "Critical";
  case health_status::unhealthy:
    return "Unhealthy";
  case health_status::no_data:
    return "No data";
  default:
    return "Degraded";
  }
}

/// In the time zone of this machine, which it names: who is called at night shall not calculate.
std::string local_time(timestamp time) {
  auto seconds = static_cast<std::time_t>(time.time_since_epoch().count() / 1'000'000);
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  char text[64];
  return {text, std::strftime(text, sizeof(text), "%Y-%m-%d %H:%M %Z", &parts)};
}

std::string length_of(std::chrono::microseconds duration) {
  constexpr int64_t most = 120; // of a unit, before the next one counts
  auto seconds = std::max<int64_t>(std::chrono::duration_cast<std::chrono::seconds>(duration).count(), 0);
  if (seconds < most)
    return std::to_string(seconds) + " s";
  if (seconds < most * 60)
    return std::to_string(seconds / 60) + " min";
  return seconds < 48 * 3600 ? std::to_string(seconds / 3600) + " h" : std::to_string(seconds / 86'400) + " days";
}

std::string quantity(double value, const std::string& unit) {
  if (unit == "bool")
    return value != 0 ? "yes" : "no";
  return amount_text(value, one_line(unit, 20));
}

std::optional<double> limit_of(const alert_record& x) {
  const auto& limits = x.reading.limits;
  return x.severity == health_status::critical && limits.critical ? limits.critical : limits.warning;
}

std::string value_line(const alert_record& x) {
  if (x.metric.empty() || !x.reading.value || x.no_data)
    return {};
  auto reading = x.reading;
  reading.metric = x.metric;
  auto result = one_line(metric_label(reading)) + " is " + quantity(*x.reading.value, shown_unit(reading));
  if (auto limit = limit_of(x); limit && x.reading.unit != "bool")
    result += (x.reading.limits.side == comparison::above ? " (threshold: " : " (minimum: ") +
              quantity(*limit, shown_unit(reading)) + ")";
  return result + "\n";
}

std::string cause_lines(const alert_record& x) {
  if (const auto* loss = data_loss_of(x))
    return one_line(loss->text) + "\nLast known problem: " + one_line(x.message) + "\n";
  return x.message.empty() ? "" : (is_over(x) ? "Previous problem: " : "") + one_line(x.message) + "\n";
}

std::string context_lines(const alert_context& x) {
  return (x.description.empty() ? "" : "Description: " + one_line(x.description, max_context_description) + "\n") +
         (x.tags.empty() ? "" : "Tags: " + one_line(strings::join(x.tags, ", ")) + "\n");
}

// The title already shows that an alert is new or resolved.
std::string reason_line(const alert_message& x) {
  return x.reason.empty() || x.reason == "new" || x.reason == "resolved" ? ""
                                                                         : "Status: " + one_line(x.reason, 100) + "\n";
}

std::string time_line(const alert_record& x) {
  if (!is_over(x))
    return "Since " + local_time(x.started_at) + "\n";
  auto end = x.resolved_at.value_or(x.changed_at);
  return "From " + local_time(x.started_at) + " to " + local_time(end) + ", " + length_of(end - x.started_at) + "\n";
}

std::string resolution_line(const alert_record& x) {
  const auto* end = resolution_of(x);
  if (end == nullptr)
    return {};
  if (end->by.empty())
    return "Resolution: " + one_line(end->text) + "\n";
  return "Resolved by " + one_line(end->by, 100) + ", not by a check" +
         (end->text.empty() ? "" : ": " + one_line(end->text)) + "\n";
}

std::string repair_lines(const alert_record& x) {
  std::string result;
  for (const auto& entry : x.story) {
    auto begin = entry.step == alert_step::repair         ? "Repair attempted: "
                 : entry.step == alert_step::repaired     ? "Repair succeeded: "
                 : entry.step == alert_step::not_repaired ? "Repair failed: "
                 : entry.step == alert_step::gave_up      ? "Manual action required: "
                                                          : "";
    if (*begin != '\0')
      result += begin + one_line(entry.text) + "\n";
  }
  return result;
}

// A service is known by the name of its monitor; its resource id is an address.
const std::string& subject_of(const alert_record& x) {
  return x.resource_type == name_of(monitor_kind::service) && !x.monitor.empty() ? x.monitor : x.resource_id;
}

// Indented, so that a program's output cannot pass for a line of the notification.
std::string output_block(const alert_record& x) {
  if (is_over(x) || !x.metric.empty() || x.reading.note.empty())
    return {};
  std::string result{"Last lines of output:\n  "};
  for (char c : printable_lines(x.reading.note))
    result.append(1, c).append(c == '\n' ? "  " : "");
  return result + "\n";
}

/// `service web, schedule backup, …`
std::string resource_list(const alert_message& x) {
  constexpr size_t most_named = 3;
  std::vector<std::string> names;
  std::string result;
  for (const auto& alert : x.alerts) {
    auto name = one_line(alert.resource_type + " " + subject_of(alert), 60);
    if (std::find(names.begin(), names.end(), name) != names.end())
      continue;
    if (names.size() == most_named)
      return result + ", " + std::string{ellipsis};
    result += (names.empty() ? "" : ", ") + name;
    names.push_back(std::move(name));
  }
  return result;
}

std::string count_line(const alert_message& x) {
  std::map<std::string_view, size_t> counts;
  for (const auto& alert : x.alerts)
    ++counts[word_of(alert)];
  std::string result;
  for (std::string_view word : {"Critical", "Unhealthy", "Degraded", "No data", "Resolved"})
    if (auto found = counts.find(word); found != counts.end()) {
      auto name = std::string{word};
      name.front() = static_cast<char>(name.front() - 'A' + 'a');
      result += (result.empty() ? "" : ", ") + std::to_string(found->second) + " " + name;
    }
  return x.left_out == 0 ? result : std::to_string(x.alerts.size() + x.left_out) + " alerts, including " + result;
}

std::string place_of(const alert_record& x) {
  return x.node.empty() || x.node == x.resource_id ? "" : " on " + one_line(x.node, 64);
}

/// `disk /srv on db1`
std::string full_name_of(const alert_record& x) {
  const auto has_id = !x.resource_id.empty() && x.resource_id != x.resource_type;
  return one_line(x.resource_type, 60) + (has_id ? " " + one_line(subject_of(x), 120) : "") + place_of(x);
}

/// `/srv`, with the node if another alert of the message has the same subject elsewhere.
std::string short_name_of(const alert_record& x, const std::vector<alert_record>& all) {
  const auto is_ambiguous = std::any_of(all.begin(), all.end(), [&](const auto& other) {
    return subject_of(other) == subject_of(x) && other.node != x.node;
  });
  return one_line(subject_of(x).empty() ? x.resource_type : subject_of(x), 60) + (is_ambiguous ? place_of(x) : "");
}

struct alert_names {
  std::string lines;
  size_t count = 0; ///< of the alerts that they name, from the first on
};

/// One line for each severity, such as `Unhealthy: shop, wiki`.
alert_names names_of(const std::vector<alert_record>& all, bool in_full, size_t max_bytes) {
  alert_names result;
  std::string_view word;
  std::set<std::string> in_line;
  for (const auto& x : all) {
    const auto continues = std::exchange(word, word_of(x)) == word_of(x);
    if (!continues)
      in_line.clear();
    if (in_line.insert(full_name_of(x)).second) {
      const auto begin = continues ? ", " : (result.lines.empty() ? "" : "\n") + std::string{word} + ": ";
      const auto next = begin + (in_full ? full_name_of(x) : short_name_of(x, all));
      if (result.lines.size() + next.size() + 1 > max_bytes)
        break;
      result.lines += next;
    }
    ++result.count;
  }
  result.lines += result.lines.empty() ? "" : "\n";
  return result;
}

std::string more_line(uint64_t count) { return std::to_string(count) + " more: overwatch alerts\n"; }

/// `reason` is added beyond `max_bytes`.
std::string names_and_details(const alert_message& x, size_t max_bytes, const std::string& reason) {
  const auto listed = x.alerts.size();
  const auto total = listed + x.left_out;
  auto names = names_of(x.alerts, true, max_bytes / 2);
  if (names.count < listed)
    names = names_of(x.alerts, false, max_bytes);
  if (x.left_out > 0)
    names.lines += more_line(x.left_out);
  if (names.count < listed || names.lines.size() > max_bytes) {
    names = names_of(x.alerts, false, max_bytes - std::min(max_bytes, more_line(total).size()));
    return names.lines + reason + more_line(total - names.count);
  }
  const std::string details_of_rest = "Details of ";
  const auto room = max_bytes - std::min(max_bytes, details_of_rest.size() + more_line(total).size());
  auto result = names.lines + "\n";
  auto rest = listed;
  for (const auto& alert : x.alerts) {
    auto block = headline_of(alert) + "\n" + details_of(alert, x.web_ui, x.context_of(alert)) + "\n";
    if (constexpr size_t shortest_block = 100;
        rest == listed && result.size() + shortest_block <= room && result.size() + block.size() > room)
      block = shortened(block, room - result.size() - 1) + "\n";
    if (result.size() + block.size() > room)
      break;
    result += block;
    --rest;
  }
  if (rest == listed)
    return names.lines + reason + (names.lines.size() <= room ? "Details: overwatch alerts\n" : "");
  return result + reason + (rest == 0 ? "" : details_of_rest + more_line(rest + x.left_out));
}

} // namespace

std::string shortened(std::string_view text, size_t max_bytes) {
  if (text.size() <= max_bytes)
    return std::string{text};
  return valid_utf8(text, max_bytes - std::min(max_bytes, ellipsis.size())) + std::string{ellipsis};
}

std::string printable_lines(std::string_view text) {
  auto result = valid_utf8(text, text.size());
  for (char& c : result)
    if ((static_cast<unsigned char>(c) < ' ' && c != '\n') || c == '\x7F')
      c = ' ';
  return result;
}

std::string one_line(std::string_view text, size_t max_bytes) {
  auto result = printable_lines(text);
  std::replace(result.begin(), result.end(), '\n', ' ');
  return shortened(result, max_bytes);
}

std::string link_of(const alert_record& x, const std::string& web_ui) {
  if (web_ui.empty() || x.id.is_nil())
    return {};
  auto run = is_over(x) ? task_id{} : run_of(x);
  return web_ui + (run.is_nil() ? "/#/health/alerts/" + to_string(x.id) : "/#/tasks/" + to_string(run));
}

std::string headline_of(const alert_record& x) { return std::string{word_of(x)} + ": " + full_name_of(x); }

std::string details_of(const alert_record& x, const std::string& web_ui, const alert_context& context) {
  auto result = cause_lines(x) + value_line(x) + context_lines(context) + time_line(x) + resolution_line(x);
  if (x.flapping)
    result += "This alert is flapping. Notifications resume when it is stable.\n";
  if (!x.acknowledged_by.empty() && !is_over(x))
    result += "Acknowledged by " + one_line(x.acknowledged_by, 100) + "\n";
  result += repair_lines(x);
  if (!x.id.is_nil())
    result += "Details: overwatch alerts show " + to_string(x.id) + "\n";
  if (const auto link = link_of(x, web_ui); !link.empty())
    result += link + "\n";
  return result + output_block(x);
}

std::string title_of(const alert_message& x) {
  if (x.trial)
    return "Test notification for " + one_line(x.receiver, 100);
  if (x.alerts.size() == 1 && x.left_out == 0)
    return headline_of(x.alerts.front());
  if (x.group == group_of_many)
    return count_line(x) + ": " + resource_list(x);
  if (!x.alerts.empty() && x.group == x.alerts.front().resource_type + ' ' + x.alerts.front().resource_id)
    return one_line(x.alerts.front().resource_type + ' ' + subject_of(x.alerts.front()), 150) + ": " + count_line(x);
  return (x.group.empty() ? "" : one_line(x.group, 150) + ": ") + count_line(x);
}

std::string text_of(const alert_message& x, size_t max_bytes) {
  const auto reason = reason_line(x);
  std::string result;
  if (x.alerts.size() == 1 && x.left_out == 0) {
    const auto& alert = x.alerts.front();
    const auto room = max_bytes - std::min(max_bytes / 2, reason.size() + 1);
    result = shortened(details_of(alert, x.web_ui, x.context_of(alert)), room) + "\n" + reason;
  } else {
    result = names_and_details(x, max_bytes - std::min(max_bytes / 2, reason.size()), reason);
  }
  while (!result.empty() && result.back() == '\n')
    result.pop_back();
  return shortened(result, max_bytes);
}

} // namespace overwatch
