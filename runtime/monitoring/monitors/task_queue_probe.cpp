#include <algorithm>
#include <deque>

#include "actors/automation/failure_share.hpp"
#include "messages/error_code.hpp"
#include "runtime/monitoring/monitors/failing_types.hpp"
#include "runtime/monitoring/monitors/gates_without_value.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/overdue_handlers.hpp"
#include "runtime/monitoring/monitors/unsettled_workflows.hpp"
#include "runtime/monitoring/monitors/oldest_waiting.hpp"

namespace overwatch::monitors {

namespace {

caf::expected<double> longest_wait_seconds(const caf::expected<metrics_reply>& x) {
  if (!x)
    return x.error();
  double result = 0;
  for (const auto& family : x->families)
    if (family.name == oldest_runnable_family)
      for (const auto& sample : family.samples)
        result = std::max(result, sample.value);
  return result;
}

/// The tasks of the whole cluster.
class task_queue_probe : public probe {
public:
  explicit task_queue_probe(const probe_services& services) : services_{services} {}

  std::vector<probe_finding> look(milliseconds) override {
    std::vector<probe_finding> result{check_queue()};
    if (services_.type_health) {
      const auto health = services_.type_health();
      for (auto& type : types_.find(health, now()))
        result.push_back(std::move(type));
      for (auto& workflow : workflows_.find(health, now()))
        result.push_back(std::move(workflow));
      result.append_range(overdue_.find(health, now()));
    }
    if (services_.gate_readings)
      for (auto& gate : gates_.find(services_.gate_readings(), now()))
        result.push_back(std::move(gate));
    return result;
  }

private:
  probe_finding check_queue() {
    probe_finding result;
    result.resource_id = "cluster";
    auto add = [&result](std::string_view name, std::optional<double> value, const std::string& note = {}) {
      result.values.push_back(measured(monitor_kind::task_queue, name, value, note));
    };
    auto stats = services_.stats();
    if (!stats) {
      result.unreachable = true;
      result.problem = "cannot read the task counts: " + describe(stats.error()).message;
      return result;
    }
    uint64_t waiting = 0;
    uint64_t running = 0;
    for (const auto& x : stats->counts) {
      waiting += x.status == task_status::queued ? x.count : 0;
      running += x.status == task_status::running ? x.count : 0;
    }
    auto time = now();
    add("queue_depth", static_cast<double>(waiting));
    add("running_tasks", static_cast<double>(running));
    auto add_age = [&](std::string_view name, const caf::expected<double>& x) {
      add(name, x ? std::optional{*x} : std::nullopt, x ? "" : describe(x.error()).message);
    };
    if (waiting == 0) {
      oldest_.note_empty_queue(time);
      add("oldest_waiting_s", 0);
      add("oldest_runnable_s", 0);
    } else if (services_.tasks && services_.runnable) {
      const auto runnable = longest_wait_seconds(services_.runnable());
      const auto queued = oldest_.seconds(services_.tasks, time);
      add_age("oldest_waiting_s", queued && runnable && *runnable > *queued ? runnable : queued);
      add_age("oldest_runnable_s", runnable);
    }
    add("failure_percent", failures_.add(time, stats->failed, stats->completed + stats->failed + stats->cancelled));
    outcome_counters current{time, stats->completed, stats->failed};
    if (auto start = window_start(current)) {
      auto minutes = std::max(1.0, std::chrono::duration<double, std::ratio<60>>(time - start->time).count());
      add("completed_per_minute", static_cast<double>(current.completed - start->completed) / minutes);
      add("failed_per_minute", static_cast<double>(current.failed - start->failed) / minutes);
    }
    return result;
  }

  struct outcome_counters {
    timestamp time;
    uint64_t completed = 0;
    uint64_t failed = 0;
  };

  /// Records a check, and returns the newest one that is at least a minute old, or else the oldest. A rate over that
  /// window, and never over less than a minute, does not extrapolate a burst of a few seconds.
  std::optional<outcome_counters> window_start(const outcome_counters& current) {
    if (!checks_.empty() && (current.time < checks_.back().time || current.completed < checks_.back().completed ||
                             current.failed < checks_.back().failed))
      checks_.clear(); // the clock or the counters were set back
    while (checks_.size() > 1 && current.time - checks_[1].time >= std::chrono::minutes{1})
      checks_.pop_front();
    std::optional<outcome_counters> start;
    if (!checks_.empty())
      start = checks_.front();
    if (checks_.empty() || current.time - checks_.back().time >= std::chrono::seconds{1})
      checks_.push_back(current);
    return start;
  }

  const probe_services services_;
  oldest_waiting oldest_;
  failure_share failures_;
  failing_types types_;
  unsettled_workflows workflows_;
  overdue_handlers overdue_;
  gates_without_value gates_;
  /// Oldest first, and at least a second apart.
  std::deque<outcome_counters> checks_;
};

} // namespace

std::unique_ptr<probe> make_task_queue_probe(const probe_services& services) {
  return std::make_unique<task_queue_probe>(services);
}

} // namespace overwatch::monitors
