#pragma once

#include "actors/seams/urgency.hpp"
#include "messages/alert.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// To whom a node can speak, and what of: the parts of its configuration that decide.
struct receiver_rule {
  std::string name;
  health_status from = health_status::degraded; ///< minimum severity; see `is_severe_enough`
  milliseconds after{0}; ///< an alert must be open, and acknowledged by nobody, for so long: steps of escalation
  milliseconds group_wait{30'000};      ///< before the first message of a group
  milliseconds group_interval{300'000}; ///< between two messages of a group
  milliseconds repeat{14'400'000};      ///< an alert that stays open is told again after it; 0: never
  std::vector<std::string> monitors{};  ///< patterns that select alerts; with all three lists empty, all are selected
  std::vector<std::string> schedules{};
  std::vector<std::string> tags{};
  bool tracks_groups = false;    ///< it expects an alert to be resolved in the group in which it fired
  size_t most_alerts = SIZE_MAX; ///< of one notification; the others follow in the next
  task_id destination{};         ///< of a managed receiver: differs once its notifications go elsewhere; else nil
  bool is_paused = false;        ///< it is sent nothing, and what it has accepted is kept
  /// A notification lists so many alerts and only counts the others, but the receiver needs the end of each listed one.
  size_t most_listed = SIZE_MAX;
};

inline bool is_severe_enough(health_status severity, const receiver_rule& to) {
  return urgency_of(severity) >= urgency_of(to.from);
}

/// The group of a notification about alerts of several groups.
inline constexpr std::string_view group_of_many = "cluster";

/// What an alert's monitor or schedule adds to its notifications.
struct alert_context {
  std::string description{};       ///< at most `max_context_description` bytes
  std::vector<std::string> tags{}; ///< at most `max_context_tags`, each of at most `max_context_tag` bytes
};
inline constexpr size_t max_context_description = 1'000;
inline constexpr size_t max_context_tags = 32;
inline constexpr size_t max_context_tag = 64;

/// A message: what changed in a group of alerts. Each one is a task of type `notification`.
struct notification {
  std::string receiver;
  std::string group;                ///< what its alerts have in common: the node, or the resource
  std::vector<alert_record> alerts; ///< firing ones and, once each, resolved ones
  std::string reason;               ///< for people: why now (raised, worse, resolved, still open, repair failed)
  std::map<task_id, health_status> earlier_severity{}; ///< of alerts last sent to this receiver with another one
  std::map<task_id, alert_context> contexts{};
  task_id destination{}; ///< of the receiver when the notification was made
};

/// Makes the payload of the task (JSON) that the handler of the type reads again.
using notification_writer = std::function<std::string(const notification&)>;

inline constexpr std::string_view notification_type = "notification";

} // namespace overwatch
