#pragma once

#include "runtime/monitoring/health_monitor/sample.hpp"

#include <caf/error.hpp>
#include <caf/expected.hpp>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

struct sqlite3;

namespace overwatch::health_monitor {

/// Who is looked at.
struct monitored {
  std::set<std::string> agents, workspaces;
};

struct written_alert {
  sample what;
  level severity = level::healthy;
};

/// What `status` tells.
struct summary {
  struct alert {
    std::string resource_type, resource_id, alert_type, severity, message, time;
  };
  bool running = false;
  monitored monitors;
  uint64_t recent_metrics = 0; ///< of the last five minutes
  std::map<std::string, uint64_t> metrics_by_status;
  std::vector<alert> active_alerts; ///< newest first
};

/// The SQLite file of the HealthMonitor daemon, which others read and write meanwhile. Each change is one transaction.
class health_file {
public:
  static constexpr std::chrono::minutes recent{5};
  static constexpr std::chrono::hours all_kept{48};   ///< of metrics; then one for ten minutes
  static constexpr std::chrono::hours some_kept{720}; ///< then none; likewise of alerts that are resolved or repeated

  /// Makes the file, and the tables that it lacks.
  static caf::expected<health_file> open(const std::string& path);

  /// Stores what was seen at one time, and what becomes of its alerts. Returns those that were written.
  caf::expected<std::vector<written_alert>> write(const std::vector<sample>& samples, timestamp now,
                                                  std::chrono::seconds cooldown);

  caf::expected<summary> read_summary(timestamp now);

  caf::expected<monitored> read_monitors();
  caf::error add(const std::string& type, const std::string& id);

  /// Resolves its alerts, too.
  caf::error remove(const std::string& type, const std::string& id, timestamp now);

  /// A process begins to look, also at these until it ends.
  caf::error begin_run(const monitored& extra);

  /// It looks now, and again before `until`.
  caf::error note_run(int64_t pid, timestamp until);
  caf::error end_run(int64_t pid);

  /// Removes some of what is old, and gives the space back now and then. True: there is more.
  caf::expected<bool> prune(timestamp now);

private:
  struct closer {
    void operator()(sqlite3* x) const;
  };
  using handle = std::unique_ptr<sqlite3, closer>;

  explicit health_file(handle db) : db_{std::move(db)} {}

  handle db_;
};

} // namespace overwatch::health_monitor
