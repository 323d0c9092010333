#include "actors/automation/failure_share.hpp"
#include "messages/error_code.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/oldest_waiting.hpp"

namespace overwatch::monitors {

namespace {

/// The tasks of the whole cluster.
class task_queue_probe : public probe {
public:
  explicit task_queue_probe(const probe_services& services) : services_{services} {}

  std::vector<probe_finding> look(milliseconds) override {
    probe_finding result;
    result.resource_id = "cluster";
    auto add = [&result](std::string_view name, std::optional<double> value, const std::string& note = {}) {
      result.values.push_back(measured(monitor_kind::task_queue, name, value, note));
    };
    auto stats = services_.stats();
    if (!stats) {
      result.unreachable = true;
      result.problem = "cannot read the task counts: " + describe(stats.error()).message;
      return {std::move(result)};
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
    if (waiting == 0) {
      add("oldest_waiting_s", 0);
    } else if (services_.tasks) {
      auto since = oldest_.find(services_.tasks, time);
      if (since)
        add("oldest_waiting_s", *since ? std::max(0.0, std::chrono::duration<double>(time - **since).count()) : 0);
      else
        add("oldest_waiting_s", std::nullopt, describe(since.error()).message);
    }
    add("failure_percent", failures_.add(time, stats->failed, stats->completed + stats->failed + stats->cancelled));
    // A rate needs an earlier check, and neither the clock nor the counters may have been set back since.
    if (previous_ && time > previous_->time && stats->completed >= previous_->completed &&
        stats->failed >= previous_->failed) {
      auto minutes = std::chrono::duration<double, std::ratio<60>>(time - previous_->time).count();
      add("completed_per_minute", static_cast<double>(stats->completed - previous_->completed) / minutes);
      add("failed_per_minute", static_cast<double>(stats->failed - previous_->failed) / minutes);
    }
    previous_ = outcome_counters{time, stats->completed, stats->failed};
    return {std::move(result)};
  }

private:
  struct outcome_counters {
    timestamp time;
    uint64_t completed = 0;
    uint64_t failed = 0;
  };

  const probe_services services_;
  oldest_waiting oldest_;
  failure_share failures_;
  std::optional<outcome_counters> previous_;
};

} // namespace

std::unique_ptr<probe> make_task_queue_probe(const probe_services& services) {
  return std::make_unique<task_queue_probe>(services);
}

} // namespace overwatch::monitors
