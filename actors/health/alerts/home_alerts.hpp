#pragma once

#include "actors/health/alerts/alert_book.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace overwatch {

inline constexpr std::string_view home_resource_type = "home";

inline bool is_home_alert(const alert_record& x) {
  return x.resource_type == home_resource_type && x.monitor.empty() && x.metric.empty();
}

/// Knows which servers are gone, and keeps an alert open for each that an active monitor depends on, because nothing
/// checks that monitor. A home is gone if it was removed or is no member. A node that a monitor names is gone only if
/// it was removed, because it may be an edge node or join later.
///
/// The alerts follow from the stored monitors, nodes and members, so a new leader reaches the same result.
class home_alerts {
public:
  /// An empty `server`: the monitor depends on none, is paused, or was removed. `is_home`: it does not name the server.
  void set_monitor(const std::string& name, const std::string& server, bool is_home);
  void set_removed(const std::string& server, bool is_removed);

  /// Replaces the homes that are no members of the cluster.
  void set_absent(std::set<std::string> homes);

  bool is_removed(const std::string& server) const { return removed_.contains(server); }
  bool is_home_gone(const std::string& home) const { return is_removed(home) || absent_.contains(home); }

  /// Brings the alerts up to date. Does nothing before `set_absent`, which must follow the loading of all monitors and
  /// nodes. It is cheap without a change.
  void report(alert_book& alerts, timestamp now);

private:
  using place = std::pair<std::string, bool>; // a server, and whether it is the monitors' home

  std::string describe_unchecked(const std::string& server) const;

  std::map<std::string, place> place_of_;
  std::map<place, std::set<std::string>> monitors_at_; // never empty
  std::set<std::string> removed_;
  std::set<std::string> absent_;
  bool knows_members_ = false;
  bool has_changed_ = false;
};

} // namespace overwatch
