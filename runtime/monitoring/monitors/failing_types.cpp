#include "runtime/monitoring/monitors/failing_types.hpp"

#include "messages/error_code.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"

namespace overwatch::monitors {

namespace {

constexpr std::chrono::hours failures_count_for{24}; // a type that no longer runs does not alert forever
constexpr std::chrono::hours skipped_undo_counts_for{1};
constexpr std::chrono::minutes recovered_type_stays{10};

double recent_failure_percent(const type_health& x, timestamp now) {
  return x.failed_at > now - failures_count_for ? 100.0 * x.recent_failures / recent_outcomes : 0;
}

bool skipped_undo_lately(const type_health& x, timestamp now) {
  return x.undo_skipped_at > now - skipped_undo_counts_for;
}

// Its id is nil if there is none.
unsettled_task lately_unsettled_task(const type_health_reply& all, const std::string& task_type, timestamp now) {
  const auto found = all.unsettled.find(task_type);
  return found != all.unsettled.end() && found->second.time > now - unsettled_counts_for ? found->second
                                                                                         : unsettled_task{};
}

probe_finding finding_of_type(const std::string& task_type) {
  probe_finding result;
  result.resource_id = "type:" + task_type;
  return result;
}

probe_finding measure_type(const type_health& x, const unsettled_task& left, const stalled_tasks& stalled,
                           timestamp now) {
  auto result = finding_of_type(x.task_type);
  const auto add = [&result](std::string_view name, double value, const std::string& note) {
    result.values.push_back(measured(monitor_kind::task_queue, name, value, value > 0 ? note : std::string{}));
  };
  const auto command = "`overwatch failures --type " + x.task_type + '`';
  add("recent_failure_percent", recent_failure_percent(x, now), command + " shows the errors");
  add("held_tasks", static_cast<double>(x.held), "retry or cancel them; " + command + " shows the errors");
  add("no_worker_s", static_cast<double>(std::chrono::floor<std::chrono::seconds>(stalled.duration).count()),
      "start a worker that fits, or cancel the tasks; see `overwatch why " + to_string(stalled.task) + '`');
  add("undo_skipped", skipped_undo_lately(x, now) ? 1 : 0,
      "the rollback of task " + to_string(x.undo_skipped_in) + " skipped an undo; check that its step had no effect");
  add("unsettled", left.id.is_nil() ? 0 : 1,
      left.reason.empty()
        ? "a task ended with undos, restores, cleanups or signals left; `overwatch show " + to_string(left.id) +
            "` lists them"
        : "the restore of a task needs attention: " + left.reason + "; see `overwatch why " + to_string(left.id) + '`');
  return result;
}

} // namespace

std::vector<probe_finding> failing_types::find(const caf::expected<type_health_reply>& reply, timestamp now) {
  std::vector<probe_finding> result;
  if (!reply) {
    for (const auto& [task_type, time] : last_bad_) {
      auto& unknown = result.emplace_back(finding_of_type(task_type));
      unknown.unreachable = true;
      unknown.problem = "cannot read the outcomes of the task type: " + describe(reply.error()).message;
    }
    return result;
  }
  std::map<std::string, const type_health*> current;
  for (const auto& x : reply->types) {
    current.emplace(x.task_type, &x);
    if (x.held > 0 || recent_failure_percent(x, now) > 50 || skipped_undo_lately(x, now) ||
        !lately_unsettled_task(*reply, x.task_type, now).id.is_nil())
      last_bad_[x.task_type] = now;
  }
  std::map<std::string, stalled_tasks> longest_stalls;
  for (const auto& x : reply->stalled)
    if (auto& longest = longest_stalls[x.task_type]; x.duration > longest.duration) {
      longest = x;
      last_bad_[x.task_type] = now;
    }
  for (auto i = last_bad_.begin(); i != last_bad_.end();) {
    const auto found = current.find(i->first);
    result.push_back(measure_type(found != current.end() ? *found->second : type_health{i->first},
                                  lately_unsettled_task(*reply, i->first, now), longest_stalls[i->first], now));
    i = std::chrono::abs(now - i->second) > recovered_type_stays ? last_bad_.erase(i) : std::next(i);
  }
  return result;
}

} // namespace overwatch::monitors
