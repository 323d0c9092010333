#pragma once

#include "messages/cluster.hpp"
#include "messages/gate_reading.hpp"
#include "messages/metric.hpp"
#include "messages/monitor.hpp"
#include "messages/type_health.hpp"

#include <caf/expected.hpp>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace overwatch {

/// What a look found of one resource.
struct probe_finding {
  struct value {
    std::string metric;
    std::optional<double> number; ///< none: it could not be collected, and `note` says why
    std::string unit;
    std::string note;
  };

  std::string resource_id;
  std::vector<value> values;
  std::string problem;      ///< one sentence: what is wrong beside the values; empty: nothing
  bool unreachable = false; ///< `problem` says why nothing could be collected: no data. Else it answers wrongly
  bool unchanged = false;   ///< it could not be asked now, for a good reason: what was found before still holds
  /// The values count, but the previous verdict stays. If there is none, the resource is healthy, or unknown for the
  /// reason in `problem`.
  bool undecided = false;
};

/// Lets a probe report its other resources while one is slow.
struct early_findings {
  milliseconds interval{0}; ///< of the monitor. The probe returns before the next check is due
  /// Takes one finding for each resource, on the thread of the check. Those that are not ready, or were delivered
  /// before, are `unchanged`; this also holds for the final result. Empty: the caller wants only the final result.
  std::function<void(std::vector<probe_finding>)> deliver;
};

/// Looks at the resources of one monitor. Keeps what it needs for differences (rates) between two looks.
class probe {
public:
  virtual ~probe() = default;

  /// Blocks, for `limit` where it can: it is called on a thread of its own, and never twice at once. One finding for
  /// each resource; those of a pattern come and go with what matches.
  virtual std::vector<probe_finding> look(milliseconds limit) = 0;

  /// `look`, for a probe whose resources can be slow independently.
  virtual std::vector<probe_finding> look_with(milliseconds limit, const early_findings&) { return look(limit); }
};

/// What probes may ask of the node. Each blocks up to its own limit; may be called from any thread.
struct probe_services {
  std::function<caf::expected<stats_reply>()> stats; ///< of the tasks of the cluster
  std::function<caf::expected<node_status>()> status;
  std::function<caf::expected<cluster_status>()> cluster;
  std::function<caf::expected<task_page>(const list_request&)> tasks = nullptr; ///< may be missing
  std::function<caf::expected<metrics_reply>()> runnable = nullptr;             ///< of `/metrics`; may be missing
  std::function<caf::expected<type_health_reply>()> type_health = nullptr;      ///< may be missing
  std::function<caf::expected<gate_readings_reply>()> gate_readings = nullptr;  ///< may be missing
  /// How many checks have found no free thread so far. The watcher provides it; may be missing.
  std::function<uint64_t()> missed_checks = nullptr;
};

struct probe_kind {
  /// Fails with the field of the definition that is wrong (`/target`, `/options/port`). Reaches nothing yet.
  std::function<caf::expected<std::unique_ptr<probe>>(const monitor_definition&, const probe_services&)> make;
  std::vector<metric_rule> limits; ///< unless the monitor has others
};

/// By kind; what is missing cannot be monitored here.
using probe_registry = std::map<monitor_kind, probe_kind>;

} // namespace overwatch
