#include "actors/automation/rule_view.hpp"

namespace overwatch {

void rule_view::set_gate(const std::string& gate, const std::optional<gate_record>& record) {
  if (record)
    gates_[gate] = record->open;
  else
    gates_.erase(gate);
}

void rule_view::count_failure(timestamp time, timestamp now) {
  ++failures_[std::chrono::time_point_cast<std::chrono::seconds>(time)];
  failures_.erase(failures_.begin(), failures_.lower_bound(now - recent_failures));
}

void rule_view::set_stats(const stats_reply& x, timestamp now) {
  stats_ = {{"submitted", static_cast<double>(x.submitted)},
            {"completed", static_cast<double>(x.completed)},
            {"failed", static_cast<double>(x.failed)},
            {"cancelled", static_cast<double>(x.cancelled)},
            {"queue_depth", 0},
            {"pending", 0},
            {"running", 0}};
  for (const auto& count : x.counts) {
    if (count.status == task_status::queued)
      stats_["queue_depth"] += static_cast<double>(count.count);
    else if (count.status == task_status::pending || count.status == task_status::retrying)
      stats_["pending"] += static_cast<double>(count.count);
    else if (count.status == task_status::running)
      stats_["running"] += static_cast<double>(count.count);
  }
  stats_time_ = now;
}

bool rule_view::has_new_stats(timestamp now) const {
  return stats_time_ && *stats_time_ <= now && now - *stats_time_ < rule_stats_age;
}

void rule_view::follow_clock(const clock_step& step) {
  started_ += step.by();
  failures_.clear();
  stats_time_.reset();
}

rule_inputs rule_view::show(timestamp now) const {
  rule_inputs result;
  result.now = now;
  result.node = node_;
  result.uptime = std::chrono::duration_cast<std::chrono::seconds>(now - started_);
  result.gates = gates_;
  result.stats = stats_;
  uint64_t failed = 0;
  for (const auto& [second, count] : failures_)
    failed += now - second < recent_failures ? count : 0;
  result.stats["failed_last_minute"] = static_cast<double>(failed);
  return result;
}

} // namespace overwatch
