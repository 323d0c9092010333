#pragma once

#include "messages/monitor.hpp"

/// Alerts: what is wrong, since when, who was told, and what was done about it.
namespace overwatch {

enum class alert_state : uint8_t { open, acknowledged, resolved };
inline constexpr std::array<std::string_view, 3> alert_state_names{"open", "acknowledged", "resolved"};
inline std::string_view name_of(alert_state x) { return alert_state_names[static_cast<size_t>(x)]; }

/// What happened in the life of an alert. Append only.
enum class alert_step : uint8_t {
  raised,
  escalated,    ///< the severity rose
  eased,        ///< it fell
  lost_data,    ///< nothing is known of the resource any more
  found_data,   ///< and again something is
  flapping,     ///< it comes and goes too often to be told each time
  steady,       ///< that is over
  acknowledged, ///< a person takes care of it
  silenced,     ///< a silence, a maintenance window or another alert holds its messages back
  told,         ///< a receiver took a message; `task` is the one that sent it
  not_told,     ///< a message could not be delivered
  repair,       ///< `task` was started to mend it
  repaired,     ///< after which the resource was healthy
  not_repaired, ///< after which it was not
  gave_up,      ///< too many repairs: a person is called
  resolved
};
inline constexpr std::array<std::string_view, 16> alert_step_names{
  "raised",   "escalated", "eased",    "lost_data", "found_data", "flapping",     "steady",  "acknowledged",
  "silenced", "told",      "not_told", "repair",    "repaired",   "not_repaired", "gave_up", "resolved"};
inline std::string_view name_of(alert_step x) { return alert_step_names[static_cast<size_t>(x)]; }

struct alert_entry {
  timestamp time;
  alert_step step = alert_step::raised;
  std::string text;
  std::string by; ///< a person or a program; empty: Overwatch
  task_id task;   ///< nil: of none
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, alert_entry& x) {
  return f(x.time, x.step, x.text, x.by, x.task);
}

/// One for each resource and metric that is bad. It escalates in place, and ends once the metric has cleared.
struct alert_record {
  task_id id; ///< sorts by time, as ids of tasks do
  std::string monitor;
  std::string resource_type;
  std::string resource_id;
  std::string metric; ///< empty: the resource answers wrongly, or no data come
  std::string node;
  health_status severity = health_status::degraded;
  alert_state state = alert_state::open;
  metric_reading reading; ///< the newest
  std::string message;    ///< one sentence for people
  bool no_data = false;
  bool flapping = false;
  std::string held_by; ///< the silence, window or alert that holds its messages back; empty: none
  timestamp started_at;
  timestamp changed_at;
  std::optional<timestamp> resolved_at;
  std::string acknowledged_by;
  std::vector<alert_entry> story; ///< oldest first, at most `max_alert_story`; the first stays
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, alert_record& x) {
  return f(x.id, x.monitor, x.resource_type, x.resource_id, x.metric, x.node, x.severity, x.state, x.reading, x.message,
           x.no_data, x.flapping, x.held_by, x.started_at, x.changed_at, x.resolved_at, x.acknowledged_by, x.story);
}

inline constexpr size_t max_open_alerts = 10'000;
inline constexpr size_t max_alert_story = 200;
inline constexpr size_t max_edge_story = 50; ///< lines; bounds the log entries that an edge node can cause

/// Holds the messages of some alerts back, never the checks. Patterns have `*` and `?`; empty: any.
struct silence {
  std::string monitor;
  std::string resource_type;
  std::string resource_id;
  std::string metric;
  std::string node;
  std::string reason; ///< never empty
  std::string by;
  timestamp starts_at;
  std::optional<timestamp> ends_at; ///< none: only with `hours`
  std::vector<time_window> hours;   ///< it repeats; empty: the whole time
  std::string time_zone = "UTC";    ///< of `hours`, an IANA name
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, silence& x) {
  return f(x.monitor, x.resource_type, x.resource_id, x.metric, x.node, x.reason, x.by, x.starts_at, x.ends_at, x.hours,
           x.time_zone);
}

struct silence_record {
  std::string name;
  silence what;
  bool active = false; ///< now
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, silence_record& x) {
  return f(x.name, x.what, x.active);
}

inline constexpr size_t max_silences = 1'000;

// -- requests ------------------------------------------------------------------

/// Newest first.
struct alerts_request {
  static constexpr bool only_reads = true;
  std::vector<alert_state> states; ///< empty: those that are not resolved
  std::string resource_type;       ///< patterns, likewise below; empty: any
  std::string resource_id;
  std::string monitor;
  uint32_t limit = 100;          ///< 1 to 1,000
  std::optional<task_id> before; ///< older than this one
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, alerts_request& x) {
  return f(x.states, x.resource_type, x.resource_id, x.monitor, x.limit, x.before);
}

struct alert_page {
  std::vector<alert_record> alerts;
  std::optional<task_id> next; ///< `before` of the next page; none: this is the last
  uint64_t open = 0;           ///< all that are not resolved
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, alert_page& x) {
  return f(x.alerts, x.next, x.open);
}

struct alert_request {
  static constexpr bool only_reads = true;
  task_id id;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, alert_request& x) {
  return f(x.id);
}

enum class alert_action : uint8_t { acknowledge, resolve };

/// A person takes care of an alert (its messages stop), or says that it is over.
struct change_alert_request {
  task_id id;
  alert_action action = alert_action::acknowledge;
  std::string by;
  std::string reason;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, change_alert_request& x) {
  return f(x.id, x.action, x.by, x.reason);
}

struct silences_request {
  static constexpr bool only_reads = true;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, silences_request&) {
  return f();
}

struct silences_reply {
  std::vector<silence_record> silences; ///< by name
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, silences_reply& x) {
  return f(x.silences);
}

/// Creates or replaces a silence. Without a name it gets one.
struct put_silence_request {
  std::string name;
  silence what;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, put_silence_request& x) {
  return f(x.name, x.what);
}

struct remove_silence_request {
  std::string name;
  std::string by;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, remove_silence_request& x) {
  return f(x.name, x.by);
}

/// Sends a message of trial through a receiver of the node that is asked, on the way that alerts take.
struct try_receiver_request {
  std::string receiver;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, try_receiver_request& x) {
  return f(x.receiver);
}

struct try_receiver_reply {
  bool taken = false;
  std::string answer; ///< of the receiver, as it came; at most 4 KiB
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, try_receiver_reply& x) {
  return f(x.taken, x.answer);
}

} // namespace overwatch
