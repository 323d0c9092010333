#pragma once

#include "actors/health/alerts/alert_book.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>

namespace overwatch {

inline constexpr std::string_view home_resource_type = "home";

inline bool is_home_alert(const alert_record& x) {
  return x.resource_type == home_resource_type && x.monitor.empty() && x.metric.empty();
}

/// Keeps an alert open for each removed server that is still the home or the node of an active monitor, because nothing
/// checks that monitor. The alerts follow from the stored monitors and nodes, so a new leader reaches the same result.
class home_alerts {
public:
  /// An empty `home`: the monitor has none, is paused, or was removed.
  void set_monitor(const std::string& name, const std::string& home);
  void set_removed(const std::string& server, bool is_removed);

  /// Brings the alerts up to date. Call it only when all monitors and nodes are loaded. It is cheap without a change.
  void report(alert_book& alerts, timestamp now);

private:
  std::map<std::string, std::string> home_of_;
  std::map<std::string, std::set<std::string>> monitors_of_; // never empty
  std::set<std::string> removed_;
  bool has_changed_ = true; // an earlier leader may have left an alert
};

} // namespace overwatch
