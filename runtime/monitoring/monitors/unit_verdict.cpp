#include "runtime/monitoring/monitors/unit_verdict.hpp"

#include "config/text/strings.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>

namespace overwatch::monitors {

const char* const unit_properties =
  "Id,LoadState,ActiveState,SubState,Result,Type,RemainAfterExit,TimeoutStartUSec,TriggeredBy,ConsistsOf,NRestarts,"
  "InactiveExitTimestampMonotonic,ActiveEnterTimestampMonotonic,MainPID,ControlGroup,TimersMonotonic,TimersCalendar,"
  "Unit,LastTriggerUSecMonotonic,InactiveEnterTimestampMonotonic,ConditionResult,ConditionTimestampMonotonic,"
  "AssertResult,AssertTimestampMonotonic,Job";

namespace {

// `systemctl show` has a line for each setting, such as `{ OnCalendar=*-*-* 02:00:00 ; next_elapse=... }`.
bool is_repeating_timer_setting(const std::string& text) {
  const auto setting = text.substr(0, text.find(';'));
  if (!setting.contains("OnCalendar="))
    return setting.contains("OnUnit");
  return setting.find_first_of("*,") != std::string::npos || setting.contains("..");
}

// Unlike the other times, `systemctl show` prints a timer's as a span, such as `2d 3h 39min 45.126530s`.
std::chrono::microseconds parse_systemd_span(const std::string& text) {
  static const std::map<std::string_view, double> units{{"y", 31'557'600e6}, {"month", 2'629'800e6},
                                                        {"w", 604'800e6},    {"d", 86'400e6},
                                                        {"h", 3'600e6},      {"min", 60e6},
                                                        {"s", 1e6},          {"ms", 1e3},
                                                        {"us", 1},           {"", 1}};
  int64_t result = 0;
  for (const auto& word : strings::words(text, " ")) {
    double count = 0;
    const auto* end = std::from_chars(word.data(), word.data() + word.size(), count, std::chars_format::fixed).ptr;
    if (const auto unit = units.find(end); unit != units.end() && std::isfinite(count))
      result += std::llround(count * unit->second);
  }
  return std::chrono::microseconds{result};
}

unit_state unit_of_properties(std::map<std::string, std::string>& x) {
  auto number = [&x](const char* name) {
    int64_t value = 0;
    const auto& text = x[name];
    std::from_chars(text.data(), text.data() + text.size(), value);
    return value;
  };
  unit_state result;
  result.id = x["Id"];
  result.load = x["LoadState"];
  result.state = x["ActiveState"];
  result.step = x["SubState"];
  result.result = x["Result"];
  result.type = x["Type"];
  result.remains_after_exit = x["RemainAfterExit"] == "yes";
  result.has_start_timeout = !x["TimeoutStartUSec"].empty() && x["TimeoutStartUSec"] != "infinity";
  result.triggers = x["TriggeredBy"];
  const auto stem = result.id.substr(0, result.id.rfind('.'));
  for (auto& part : strings::words(x["ConsistsOf"], " "))
    if (part.starts_with(stem + '@') || part.starts_with(stem + '-'))
      result.parts.push_back(std::move(part));
  result.restarts = static_cast<uint64_t>(number("NRestarts"));
  result.started_at = std::chrono::microseconds{number("InactiveExitTimestampMonotonic")};
  result.active_at = std::chrono::microseconds{number("ActiveEnterTimestampMonotonic")};
  result.main = static_cast<pid_t>(number("MainPID"));
  result.control_group = x["ControlGroup"];
  const auto timers = strings::words(x["TimersMonotonic"] + x["TimersCalendar"], "{}");
  result.repeats = std::ranges::any_of(timers, is_repeating_timer_setting);
  result.starts = x["Unit"];
  result.triggered_at = parse_systemd_span(x["LastTriggerUSecMonotonic"]);
  result.ended_at = std::chrono::microseconds{number("InactiveEnterTimestampMonotonic")};
  if (x["ConditionResult"] == "no")
    result.skipped_at = std::chrono::microseconds{number("ConditionTimestampMonotonic")};
  if (x["AssertResult"] == "no")
    result.refused_at = std::chrono::microseconds{number("AssertTimestampMonotonic")};
  result.is_queued = !x["Job"].empty() && x["Job"] != "0";
  return result;
}

bool is_unit_active(const unit_state& x) {
  return x.state == "active" || x.state == "reloading" || x.state == "refreshing";
}

bool unit_awaits_restart(const unit_state& x) { return x.step.contains("auto-restart"); }

// `exec-condition`: its `ExecCondition` has skipped the run.
bool has_unit_failed(const unit_state& x) {
  return !x.result.empty() && x.result != "success" && x.result != "exec-condition";
}

// A one-shot unit is meant to end. A timer can also start a daemon, so a unit of another type counts only with
// `least=0`.
bool is_one_shot_unit(const unit_state& x, const unit_context& context) {
  return !x.remains_after_exit && (x.type == "oneshot" || (context.may_be_idle && x.triggers.contains(".timer")));
}

unit_verdict bad_unit(const unit_state& x, const std::string& what) {
  return {unit_health::bad, "unit " + x.id + ' ' + what + (has_unit_failed(x) ? " (" + x.result + ")" : "")};
}

unit_verdict restarted_unit(const unit_state& x) {
  return bad_unit(x, "exited, and systemd has restarted it " +
                       (x.restarts == 1 ? "once" : std::to_string(x.restarts) + " times"));
}

unit_verdict evaluate_one_shot_unit(const unit_state& x, const unit_context& context) {
  if (has_unit_failed(x))
    return bad_unit(x, "has failed");
  if (x.state == "inactive") // systemd forgets the times of a unit that nothing triggers
    return {x.started_at.count() == 0 && !x.triggers.empty() ? unit_health::undecided : unit_health::good};
  if (x.restarts > 0)
    return restarted_unit(x);
  if (context.now - x.started_at > longest_one_shot_run && !(x.type == "oneshot" && x.has_start_timeout))
    return bad_unit(x, "has been running for more than " + std::to_string(longest_one_shot_run.count()) + " hours");
  return {unit_health::undecided};
}

unit_verdict evaluate_active_unit(const unit_state& x, const unit_context& context) {
  if (x.restarts > context.restarts_before.value_or(x.restarts) ||
      (x.restarts > 0 && context.now - x.active_at < stable_unit_after))
    return restarted_unit(x);
  if (x.step == "exited" && x.type != "oneshot" && !context.may_be_idle) // such as the daemon of an init script
    return bad_unit(x, "is active, but all its processes have exited");
  if (x.step == "elapsed" && x.repeats)
    return bad_unit(x, "is active, but will never fire again; give it OnBootSec or an OnCalendar in the future");
  return {};
}

} // namespace

std::vector<unit_state> parse_units(std::string_view text) {
  std::vector<unit_state> result;
  std::map<std::string, std::string> properties;
  for (const auto& line : strings::split(std::string{text} + '\n', "\n")) {
    if (const auto equals = line.find('='); equals != std::string::npos) {
      auto& value = properties[line.substr(0, equals)];
      value = (line.starts_with("Timers") ? value : "") + line.substr(equals + 1);
    } else if (!properties.empty()) {
      result.push_back(unit_of_properties(properties));
      properties.clear();
    }
  }
  return result;
}

unit_verdict evaluate_unit(const unit_state& unit, const unit_context& context) {
  if (unit.state == "failed")
    return bad_unit(unit, "has failed");
  if (unit.load != "loaded" && !is_unit_active(unit)) // a running unit outlives its file
    return bad_unit(unit, unit.load == "not-found" ? "does not exist" : "cannot be loaded: " + unit.load);
  if (unit_awaits_restart(unit))
    return bad_unit(unit, "is waiting for a restart");
  if (is_one_shot_unit(unit, context))
    return evaluate_one_shot_unit(unit, context);
  if (is_unit_active(unit))
    return evaluate_active_unit(unit, context);
  if (unit.state == "activating") {
    if (unit.restarts > 0)
      return restarted_unit(unit);
    if (context.now - unit.started_at > longest_unit_start)
      return bad_unit(unit, "has been starting for more than " + std::to_string(longest_unit_start.count()) + " s");
    return {unit_health::undecided, "unit " + unit.id + " is starting"};
  }
  if (has_unit_failed(unit) || (unit.triggers.empty() && unit.type != "dbus"))
    return bad_unit(unit, "is " + unit.state);
  return context.may_be_idle ? unit_verdict{}
                             : bad_unit(unit, "is " + unit.state + "; set least=0 if it only runs on demand");
}

unit_verdict evaluate_timer(const unit_state& timer, const unit_state& started, std::chrono::microseconds now) {
  if (timer.step == "running" && timer.repeats && is_unit_active(started)) {
    const auto stays = "will never fire again, because " + started.id + " stays active; ";
    if (started.step == "exited")
      return bad_unit(timer, stays + "remove its RemainAfterExit");
    if (started.id.substr(started.id.rfind('.') + 1) == "target" && now - started.active_at > longest_unit_start)
      return bad_unit(timer, stays + "give it StopWhenUnneeded=yes");
  }
  const auto is_idle = started.state == "inactive" || started.state == "failed";
  // A trigger joins a run that is in progress, so the end of a run counts too.
  if (!is_idle || std::max({started.started_at, started.ended_at, started.skipped_at}) >= timer.triggered_at)
    return {};
  if (started.is_queued && now - timer.triggered_at <= longest_one_shot_run)
    return {unit_health::undecided};
  const auto cause =
    started.is_queued
      ? "it has waited for other units for more than " + std::to_string(longest_one_shot_run.count()) + " hours"
    : started.load != "loaded"                 ? "it cannot be loaded: " + started.load
    : started.refused_at >= timer.triggered_at ? "one of its assertions failed"
    : started.result == "start-limit-hit"      ? "it has reached its start limit"
                                               : "a unit that it requires failed, or the start was cancelled";
  return bad_unit(timer, "did not start " + started.id + " at its last trigger: " + cause);
}

bool is_unit_running(const unit_state& unit) {
  return (is_unit_active(unit) || unit.state == "activating") && !unit_awaits_restart(unit);
}

} // namespace overwatch::monitors
