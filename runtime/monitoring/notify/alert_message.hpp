#pragma once

#include "actors/seams/notification.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// What a receiver is told: a `notification` as the payload of its task brings it.
struct alert_message {
  std::string id; ///< the same for each attempt, so that a receiver can tell a second delivery
  timestamp time; ///< when there was reason to send it
  std::string receiver;
  std::string group;
  std::string reason;
  std::vector<alert_record> alerts; ///< at most `max_told_alerts`, the worst first; of their story only what texts need
  uint64_t left_out = 0;            ///< alerts beyond that
  bool trial = false;               ///< nothing is wrong
  std::map<task_id, health_status> earlier_severity; ///< see `notification`
  std::vector<std::string> only_to; ///< mail goes only to these of the receiver's addresses; empty: to all
  std::string web_ui;               ///< base of links; empty: no links
  task_id destination;              ///< see `notification`
  std::map<task_id, alert_context> contexts;

  /// Empty if the alert has none.
  const alert_context& context_of(const alert_record& x) const;
};

inline constexpr size_t max_told_alerts = 100;

/// A `notification_writer`.
std::string write_notification(const notification& x);

/// The same valid payload, for only these mail addresses.
std::string restrict_notification(std::string_view payload, const std::vector<std::string>& addresses);

/// Fills all but `id`, `time` and `web_ui`. Empty, or a sentence that says what is wrong.
std::string read_notification(std::string_view payload, alert_message& x);

/// The worst and the newest first, those that are over last.
void sort_for_people(std::vector<alert_record>& alerts);

/// That of its most urgent alert.
urgency urgency_of(const alert_message& x);

inline bool is_over(const alert_record& x) { return x.state == alert_state::resolved; }

/// The entry of a resolved alert's timeline that gives the reason; null: there is none.
const alert_entry* resolution_of(const alert_record& x);

} // namespace overwatch
