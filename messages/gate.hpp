#pragma once

#include "messages/error_code.hpp"
#include "messages/inspect_std.hpp"
#include "messages/requests.hpp"
#include "messages/task.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <string>
#include <vector>

/// Gates: named switches that tasks require to be open when they start. A gate that nobody declared is closed.
namespace overwatch {

enum class gate_kind : uint8_t {
  manual,  ///< people and programs switch it
  health,  ///< closed while a condition on a metric holds
  window,  ///< open only in given times
  approval ///< closed but for the tasks that a person approved
};
inline constexpr std::array<std::string_view, 4> gate_kind_names{"manual", "health", "window", "approval"};
inline std::string_view name_of(gate_kind x) { return gate_kind_names[static_cast<size_t>(x)]; }

enum class comparison : uint8_t { above, below };
inline constexpr std::array<std::string_view, 2> comparison_names{"above", "below"};
inline std::string_view name_of(comparison x) { return comparison_names[static_cast<size_t>(x)]; }

/// Holds once `metric` was at or beyond `threshold` for `lasting`; ends once it is back by more than `margin`
/// (a value at the edge does not flap; see `margin_in_reach`). A metric that cannot be read leaves the state as it is.
struct metric_condition {
  std::string metric; ///< see `health_metric_names`
  comparison side = comparison::above;
  double threshold = 0;
  double margin = 2;       ///< at least 0, in the unit of the metric
  milliseconds lasting{0}; ///< 0 to 1 day
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, metric_condition& x) {
  return f(x.metric, x.side, x.threshold, x.margin, x.lasting);
}

/// What a condition may look at: percent of the machine, load per core, tasks that wait, percent of tasks that failed
/// among those that ended in the last five minutes.
inline constexpr std::array<std::string_view, 7> health_metric_names{
  "cpu_percent", "memory_percent", "disk_percent", "load_per_core", "queue_depth", "running_tasks", "failure_percent"};

/// Whether the name has the form `TYPE/ID/METRIC` of a resource's metric. The id may have slashes in it.
inline bool is_resource_metric(std::string_view name) {
  auto type_end = name.find('/');
  auto id_end = name.rfind('/');
  return type_end != std::string_view::npos && type_end > 0 && type_end + 1 < id_end && id_end + 1 < name.size();
}

/// Where the values of the metric end on the side on which the condition does not hold; none: nowhere.
inline std::optional<double> far_end(const metric_condition& x) {
  constexpr std::string_view percent = "_percent";
  if (x.side == comparison::above)
    return 0;
  auto is_percent = x.metric.size() > percent.size() && x.metric.rfind(percent) == x.metric.size() - percent.size();
  return is_percent ? std::optional{100.0} : std::nullopt;
}

/// How far there is to go from the threshold to that end.
inline std::optional<double> room_to_clear(const metric_condition& x) {
  auto end = far_end(x);
  return end ? std::optional{x.side == comparison::above ? x.threshold - *end : *end - x.threshold} : std::nullopt;
}

/// The margin that counts: there must be values beyond it. One that leaves none is cut to half the way to the end:
/// `running_tasks` above 1 has cleared at 0, whatever the margin. A resource's metric may end anywhere (`up` ends at
/// 1), so without a known end the default margin is at most a tenth of the threshold.
inline double margin_in_reach(const metric_condition& x) {
  auto room = room_to_clear(x);
  if (!room && is_resource_metric(x.metric) && x.margin == metric_condition{}.margin)
    return std::min(x.margin, std::abs(x.threshold) / 10);
  return room && x.margin >= *room ? std::max(0.0, *room / 2) : x.margin;
}

/// What is wrong with a threshold that all values have reached; empty: nothing. A resource's metric has no known range.
inline std::string_view why_always_reached(const metric_condition& x) {
  if (is_resource_metric(x.metric) || room_to_clear(x).value_or(1) > 0)
    return {};
  return x.side == comparison::above ? "is always reached, so the gate would never open: give more than 0"
                                     : "is always reached, so the gate would never open: give less than 100";
}

/// Open from `from` until `to` on the given days. A window that ends before it begins goes over midnight and
/// belongs to the day on which it begins; equal ends mean the whole day.
struct time_window {
  uint8_t days = 0x7F; ///< bit 0 is Monday
  uint16_t from = 0;   ///< minutes after midnight, 0 to 1439
  uint16_t to = 0;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, time_window& x) {
  return f(x.days, x.from, x.to);
}

/// What a gate is told to be.
struct gate_definition {
  gate_kind kind = gate_kind::manual;
  std::string description;
  metric_condition closes_while;    ///< of kind health
  std::vector<time_window> windows; ///< of kind window; at most 64
  std::string time_zone = "UTC";    ///< of kind window, an IANA name
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, gate_definition& x) {
  return f(x.kind, x.description, x.closes_while, x.windows, x.time_zone);
}

/// One entry of a gate's history.
struct gate_change {
  timestamp time;
  bool open = true;
  std::string by; ///< a person, a program, or `gate_manager`
  std::string reason;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, gate_change& x) {
  return f(x.time, x.open, x.by, x.reason);
}

struct gate_record {
  std::string name;
  gate_definition definition;
  bool open = true;                 ///< of kind approval always false
  std::vector<gate_change> history; ///< newest first, at most `max_gate_history`; the first is what holds now
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, gate_record& x) {
  return f(x.name, x.definition, x.open, x.history);
}

inline constexpr size_t max_gates = 10'000;
inline constexpr size_t max_gate_history = 100;
inline constexpr size_t max_windows = 64;

// -- requests ------------------------------------------------------------------

/// All gates, by name.
struct gates_request {
  static constexpr bool only_reads = true;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, gates_request&) {
  return f();
}

struct gates_reply {
  std::vector<gate_record> gates;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, gates_reply& x) {
  return f(x.gates);
}

/// Declares a gate or changes it. Fields that are not set stay as they are (a new gate: manual, open).
/// Answers with the gate once the change is durable. `open` is refused for kinds that judge by themselves.
struct set_gate_request {
  std::string name;
  std::optional<gate_definition> definition;
  std::optional<bool> open;
  std::string by;
  std::string reason;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, set_gate_request& x) {
  return f(x.name, x.definition, x.open, x.by, x.reason);
}

/// Deletes a gate and returns it. Fails with `not_found`, or with `conflict` while an unfinished task or a stored
/// definition requires the gate.
struct remove_gate_request {
  std::string name;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, remove_gate_request& x) {
  return f(x.name);
}

/// Opens an approval gate for one task. `gate` may be empty when the task requires one approval gate only.
struct approve_request {
  task_id id;
  std::string gate;
  std::string by;
  std::string reason;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, approve_request& x) {
  return f(x.id, x.gate, x.by, x.reason);
}

} // namespace overwatch
