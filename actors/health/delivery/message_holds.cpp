#include "actors/health/delivery/message_holds.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr auto remember_parents = std::chrono::minutes{11}; ///< longer than a look takes

std::string key_of_monitor(const std::string& name) { return "monitor " + name; }
std::string key_of_monitor(const std::string& name, const std::string& node) { return "on " + node + ' ' + name; }
std::string key_of_node(const std::string& name) { return "node " + name; }

/// How long a failed repair may still turn out to have helped, beyond its `check_after`.
constexpr auto failed_repair_patience = std::chrono::seconds{30};

/// The repair that delays the notifications of the alert's resource; null: none. All repairs of one failure together
/// delay them for at most `repair_patience`.
const alert_repair* delaying_repair(const kept_alert& x, const monitor_definition* monitor, timestamp now) {
  const auto* repair = x.is_open() ? x.repair_under_way(now) : nullptr;
  const auto& all = x.memory.repairs;
  auto is_overdue = [&](const alert_repair& one) {
    return one.started_at >= x.record.started_at && now - one.started_at >= repair_patience;
  };
  if (repair == nullptr || std::any_of(all.begin(), all.end(), is_overdue))
    return nullptr;
  // The outcome of a task that an edge node started is not known here.
  auto has_failed = repair->ended_at && !repair->completed && !x.memory.on_edge && monitor != nullptr;
  return has_failed && now - *repair->ended_at >= monitor->repair.check_after + failed_repair_patience ? nullptr
                                                                                                       : repair;
}

} // namespace

void message_holds::look(const alert_book& alerts, timestamp now) {
  std::map<std::string, dependency_outage> current;
  for (const auto& id : alerts.active()) {
    const auto& x = *alerts.find(id);
    const auto& record = x.record;
    const auto* monitor = monitors_.find(record.monitor);
    if (!x.is_open() || !may_be_outage(record) || (monitor && monitor->paused))
      continue;
    if (reports_dead_node(record))
      current[key_of_node(record.resource_id)].alerts.push_back(id);
    // One node of a fleet says nothing about the others.
    auto is_local = monitor && monitor->node.empty() && (x.memory.on_edge || has_node_labels(*monitor));
    current[is_local ? key_of_monitor(record.monitor, record.node) : key_of_monitor(record.monitor)].alerts.push_back(
      id);
  }
  for (auto& [key, x] : outages_)
    if (now - x.ended_at.value_or(now) <= remember_parents)
      current.try_emplace(key, dependency_outage{std::move(x.alerts), x.ended_at.value_or(now)});
  outages_ = std::move(current);
}

alert_mutes message_holds::mutes_of(const alert_book& alerts, const kept_alert& x, timestamp now) const {
  alert_mutes result;
  result.outages = outages_of(x, now);
  if (auto silence = silences_.covering(x.record, now))
    result.silence = "silence " + *silence;
  for (const auto* other : alerts.of_resource(x.record.resource_type, x.record.resource_id))
    if (const auto* repair = delaying_repair(*other, monitors_.find(other->record.monitor), now))
      result.repair = "repair " + to_string(repair->task);
  return result;
}

std::vector<const dependency_outage*> message_holds::outages_of(const kept_alert& x, timestamp now) const {
  std::vector<const dependency_outage*> result;
  auto add = [&](const std::string& key, bool awaits_check) {
    auto i = outages_.find(key);
    if (i != outages_.end() && (!i->second.ended_at || (awaits_check && !x.is_known_since(*i->second.ended_at, now))))
      result.push_back(&i->second);
  };
  if (x.record.metric == report_age_metric)
    return result;
  // An edge node that returns reports what happened meanwhile, so there is no new check to wait for.
  add(key_of_node(x.record.node), !x.memory.on_edge);
  if (const auto* monitor = monitors_.find(x.record.monitor))
    for (const auto& name : monitor->depends_on)
      for (const auto& key : {key_of_monitor(name), key_of_monitor(name, x.record.node)})
        add(key, true);
  return result;
}

void message_holds::move_times(std::chrono::microseconds by) {
  for (auto& [key, x] : outages_)
    if (x.ended_at)
      *x.ended_at += by;
}

} // namespace overwatch
