#pragma once

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/delivery/reconcile.hpp"
#include "actors/health/checks/monitor_book.hpp"
#include "actors/health/delivery/silence_book.hpp"

namespace overwatch {

/// What keeps people from hearing of an alert: something that it depends on is bad, a silence, or a repair that may
/// help. Checks are never held back.
///
/// Once what it depended on is well, an alert is looked at again before anything is said of it.
class message_holds {
public:
  message_holds(const monitor_book& monitors, const silence_book& silences)
    : monitors_{monitors}, silences_{silences} {}

  /// Finds the outages that other alerts may depend on.
  void look(const alert_book& alerts, timestamp now);

  /// The outages in the result are valid until the next `look`.
  alert_mutes mutes_of(const alert_book& alerts, const kept_alert& x, timestamp now) const;

  /// Is something that it depends on bad, or was it a moment ago? Then nothing can be done about it itself.
  bool depends_on_bad(const kept_alert& x, timestamp now) const { return !outages_of(x, now).empty(); }

  void move_times(std::chrono::microseconds by);

private:
  std::vector<const dependency_outage*> outages_of(const kept_alert& x, timestamp now) const;

  const monitor_book& monitors_;
  const silence_book& silences_;
  std::map<std::string, dependency_outage> outages_; // by `monitor NAME`, `on NODE MONITOR` or `node NAME`
};

} // namespace overwatch
