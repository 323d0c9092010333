#pragma once

#include "actors/health/alerts/alert_book.hpp"

#include <map>
#include <string>
#include <string_view>

namespace overwatch {

inline constexpr std::string_view rule_resource_type = "rule";

inline bool is_rule_alert(const alert_record& x) {
  return x.resource_type == rule_resource_type && x.monitor.empty() && x.metric.empty();
}

/// Keeps an alert open for each rule that has lost events, until the rule is saved again or removed. The alerts follow
/// from the stored rules, so a new leader reaches the same result.
class rule_alerts {
public:
  /// Takes a rule's stored document; null: it was removed. True if that changes an alert.
  bool set(const std::string& name, const std::string* document);

  /// Brings the alerts up to date. Call it once all rules are loaded, and after each change.
  void report(alert_book& alerts, timestamp now) const;

private:
  std::map<std::string, uint64_t> lost_; // never 0
};

} // namespace overwatch
