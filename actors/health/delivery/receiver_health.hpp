#pragma once

#include "actors/health/alerts/alert_book.hpp"
#include "actors/seams/notification.hpp"
#include "messages/delivery.hpp"
#include "messages/time.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// A receiver fails after this many failed attempts in a row, or when it has accepted nothing for this long while a
/// notification was waiting.
inline constexpr uint32_t failing_receiver_attempts = 3;
inline constexpr auto failing_receiver_delay = std::chrono::minutes{15};

/// Raises an alert for each failing receiver, and resolves it when the receiver accepts a notification. The alert is
/// the only durable state: a new leader counts the attempts again. Without actors, clock and I/O.
class receiver_health {
public:
  receiver_health(const std::vector<receiver_rule>& receivers, timestamp started) { set_receivers(receivers, started); }

  /// Paused receivers count as removed. The attempts of one with a new destination are counted anew.
  void set_receivers(const std::vector<receiver_rule>& receivers, timestamp now);

  /// The outcome of one attempt. Receivers that are not configured are ignored.
  void accepted(alert_book& alerts, const std::string& receiver, timestamp now);
  void failed(alert_book& alerts, const std::string& receiver, const std::string& error, timestamp now);

  /// Forgets the receiver's failed attempts.
  void reset(const std::string& receiver, timestamp now);

  /// Raises the alerts of stalled receivers, and resolves those of removed ones.
  void look(alert_book& alerts, timestamp now);

  /// The error of the receiver's newest attempt; empty if that did not fail.
  std::string error_of(const std::string& receiver) const;

  /// By name.
  std::vector<receiver_status> list(const alert_book& alerts) const;

  void move_times(std::chrono::microseconds by);

private:
  struct entry {
    uint32_t failures = 0; ///< in a row
    std::string error{};
    timestamp working_at{}; ///< its last success, or the start of this leader
    task_id destination{};
  };

  std::map<std::string, entry> receivers_;
};

} // namespace overwatch
