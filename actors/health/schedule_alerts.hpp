#pragma once

#include "actors/health/alert_book.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

inline constexpr std::string_view schedule_resource_type = "schedule";

/// On a schedule's task template: the schedule raises no alert.
inline constexpr std::string_view no_alert_tag = "no-alert";

/// Its `resource_id` is the schedule's name, and `reading.note` is the end of the failed run's output.
inline bool is_schedule_alert(const alert_record& x) {
  return x.resource_type == schedule_resource_type && x.metric.empty() && x.monitor.empty();
}

/// The task of the run that a schedule's alert describes; nil if there is none.
task_id run_of(const alert_record& x);

/// Keeps one alert open for each schedule whose newest run failed, was missed or overruns.
///
/// The alert follows from the schedule's stored history alone, so a new leader reaches the same result.
class schedule_alerts {
public:
  struct problem {
    std::string text;
    timestamp slot;
    task_id task{};
    std::string output{};
  };

  /// The schedule's stored document; null: it was removed. False: it cannot be read, and its alert stays as it is.
  bool set(const std::string& name, const std::string* document);

  /// Raises, updates and resolves alerts. All alerts and schedules must have been loaded.
  void look(alert_book& alerts, timestamp now);

  /// True if the next `look` has work.
  bool has_changed() const { return !changed_.empty(); }

  /// The tags of the schedule's task template.
  std::vector<std::string> tags_of(const std::string& name) const;

private:
  struct entry {
    std::vector<std::string> tags;
    std::optional<problem> to_raise;
    bool to_resolve = false; // after `to_raise`, so that a short problem is still recorded
  };

  void update(const std::string& name, alert_book& alerts, timestamp now);

  std::map<std::string, entry> schedules_;
  std::set<std::string> changed_;
  bool first_look_ = true;
};

} // namespace overwatch
