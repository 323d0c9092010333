#include "actors/health/checks/heartbeat_times.hpp"

#include "actors/automation/cron.hpp"
#include "actors/health/checks/confirmation.hpp"
#include "config/settings/values.hpp"
#include "config/text/duration_text.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr const char* heartbeat_cron_option = "cron";
constexpr const char* heartbeat_grace_option = "grace";
constexpr const char* heartbeat_runtime_option = "max-runtime";

constexpr milliseconds default_cron_grace = std::chrono::hours{1};
constexpr milliseconds min_heartbeat_duration = std::chrono::seconds{1};
constexpr milliseconds max_heartbeat_duration = std::chrono::hours{24 * 32};
constexpr milliseconds max_report_lead = std::chrono::minutes{1};
constexpr milliseconds max_heartbeat_slack = std::chrono::seconds{30};

const std::string* heartbeat_option(const monitor_definition& x, const char* name) {
  const auto found = x.options.find(name);
  return found == x.options.end() || found->second.empty() ? nullptr : &found->second;
}

std::optional<milliseconds> heartbeat_duration(const monitor_definition& x, const char* name) {
  const auto* text = heartbeat_option(x, name);
  return text == nullptr ? std::nullopt : parse_duration(*text);
}

milliseconds heartbeat_grace(const monitor_definition& x) {
  const bool has_cron = heartbeat_option(x, heartbeat_cron_option) != nullptr;
  return heartbeat_duration(x, heartbeat_grace_option).value_or(has_cron ? default_cron_grace : milliseconds{0});
}

std::optional<report_window> next_cron_window(const monitor_definition& x, timestamp last) {
  const auto* text = heartbeat_option(x, heartbeat_cron_option);
  if (text == nullptr)
    return std::nullopt;
  const auto cron = cron_schedule::parse(*text);
  const auto zone = time_zone::find(x.time_zone);
  const auto first = cron && zone ? cron->next(last, *zone) : std::nullopt;
  if (!first)
    return std::nullopt;
  auto due = *first;
  for (auto left = failures_needed(x); left > 1; --left)
    due = cron->next(due, *zone).value_or(due);
  return report_window{*first, *first, due + heartbeat_grace(x)};
}

std::string whole_seconds_text(milliseconds x) {
  return duration_text(std::chrono::duration_cast<std::chrono::seconds>(x));
}

} // namespace

report_window next_report_window(const monitor_definition& x, timestamp last) {
  if (const auto window = next_cron_window(x, last))
    return *window;
  // An interval usually includes a margin, such as 25 hours for a daily run.
  return {last + x.interval - x.interval / 10, last + x.interval,
          last + x.interval * failures_needed(x) + heartbeat_grace(x)};
}

timestamp next_deadline_after(const monitor_definition& x, timestamp first, timestamp now) {
  if (first > now)
    return first;
  if (const auto window = next_cron_window(x, now - heartbeat_grace(x)))
    return window->due + heartbeat_grace(x);
  return first + x.interval * ((now - first) / x.interval + 1);
}

timestamp credited_report_time(const monitor_definition& x, timestamp time) {
  const auto next = next_cron_window(x, time);
  if (!next || next->due - time > std::min(max_report_lead, heartbeat_grace(x) / 2))
    return time;
  const auto following = next_cron_window(x, next->due);
  return !following || next->due - time <= (following->due - next->due) / 10 ? next->due : time;
}

std::optional<milliseconds> max_runtime_of(const monitor_definition& x) {
  const auto limit = heartbeat_duration(x, heartbeat_runtime_option);
  return limit == milliseconds{0} ? std::nullopt : limit;
}

milliseconds heartbeat_slack_of(const monitor_definition& x) {
  const bool has_cron = heartbeat_option(x, heartbeat_cron_option) != nullptr;
  return has_cron ? milliseconds{0} : std::min(x.interval / 10, max_heartbeat_slack);
}

std::string missed_report_text(const monitor_definition& x) {
  const auto* cron = heartbeat_option(x, heartbeat_cron_option);
  const auto grace = heartbeat_grace(x);
  return "missed report: expected " +
         (cron == nullptr ? "every " + whole_seconds_text(x.interval) : "at \"" + *cron + "\" (" + x.time_zone + ')') +
         (grace > milliseconds{0} ? ", with a grace time of " + whole_seconds_text(grace) : "");
}

failure check_heartbeat_times(const monitor_definition& x) {
  if (x.kind != monitor_kind::heartbeat)
    return {};
  const auto refuse = [](const std::string& name, const std::string& text, const std::string& why) {
    return failure{ec::invalid, "/options/" + name, "option " + name + ": \"" + text + "\" " + why};
  };
  for (const auto* name : {heartbeat_grace_option, heartbeat_runtime_option}) {
    const auto* text = heartbeat_option(x, name);
    const auto value = heartbeat_duration(x, name);
    if (text != nullptr && value != milliseconds{0} &&
        (!value || *value < min_heartbeat_duration || *value > max_heartbeat_duration))
      return refuse(name, *text, "must be 0s, or a duration from 1s to 32d");
  }
  const auto* text = heartbeat_option(x, heartbeat_cron_option);
  if (text == nullptr)
    return {};
  if (const auto cron = cron_schedule::parse(*text); !cron)
    return refuse(heartbeat_cron_option, *text, "is not valid: " + describe(cron.error()).message);
  if (!next_cron_window(x, timestamp{}))
    return refuse(heartbeat_cron_option, *text, "has no run times; use an expression such as \"30 2 * * *\"");
  if (heartbeat_grace(x) == milliseconds{0})
    return refuse(heartbeat_grace_option, "0s", "must be at least 1s with a cron expression: a run takes time");
  return {};
}

} // namespace overwatch
