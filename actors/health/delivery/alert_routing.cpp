#include "actors/health/delivery/alert_routing.hpp"

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/alerts/alert_text.hpp"
#include "actors/health/checks/monitor_book.hpp"
#include "actors/health/alerts/schedule_alerts.hpp"
#include "actors/seams/notification.hpp"
#include "config/monitors/alert_selectors.hpp"
#include "messages/alert.hpp"
#include "messages/delivery.hpp"
#include "messages/monitor.hpp"

#include <algorithm>
#include <vector>

namespace overwatch {

bool alert_routing::is_selected(const receiver_rule& to, const alert_record& x) const {
  if (is_receiver_alert(x))
    return to.name != x.resource_id && hears_of_receivers(to);
  if (selects_all(to))
    return true;
  if (is_schedule_alert(x))
    return selects_source(to, {true, x.resource_id, schedules_->tags_of(x.resource_id)});
  // A pushed resource without a monitor goes by its id.
  if (x.monitor.empty() ? selects_source(to, {false, x.resource_id}) : selects_monitor(to, x.monitor))
    return true;
  return reports_dead_node(x) && selects_monitor_on(to, x.resource_id);
}

alert_context alert_routing::context_of(const alert_record& x) const {
  alert_context result;
  if (is_schedule_alert(x))
    result = {schedules_->description_of(x.resource_id), schedules_->tags_of(x.resource_id)};
  else if (const auto* monitor = monitors_->find(x.monitor))
    result = {monitor->description, monitor_tags(monitor->options)};
  result.description = cut(std::move(result.description), max_context_description);
  result.tags.resize(std::min(result.tags.size(), max_context_tags));
  for (auto& tag : result.tags)
    tag = cut(std::move(tag), max_context_tag);
  return result;
}

bool alert_routing::selects_monitor(const receiver_rule& to, const std::string& name) const {
  const auto* monitor = to.tags.empty() ? nullptr : monitors_->find(name);
  return selects_source(
    to, {false, name, monitor != nullptr ? monitor_tags(monitor->options) : std::vector<std::string>{}});
}

// A new leader does not know the labels of a dead server, so any monitor with labels counts for it then.
bool alert_routing::selects_monitor_on(const receiver_rule& to, const std::string& node) const {
  auto is_missed = [&](const std::string& name) {
    const auto& monitor = *monitors_->find(name);
    return !monitor.paused && !is_pushed(monitor) && selects_monitor(to, name);
  };
  auto is_missed_there = [&, edge = edges_->find(node)](const std::string& name) {
    return is_missed(name) && (edge != nullptr ? edges_->is_assigned(*edge, name) : !plan_->is_deselected(node, name));
  };
  const auto& pinned = monitors_->on_node(node);
  const auto& spread = monitors_->on_many_nodes();
  return std::ranges::any_of(pinned, is_missed) || std::ranges::any_of(spread, is_missed_there);
}

bool alert_routing::hears_of_receivers(const receiver_rule& to) const {
  auto selects_node = [this](const receiver_rule& x) {
    return selects_monitor(x, std::string{name_of(monitor_kind::node)});
  };
  return selects_node(to) || std::ranges::none_of(*receivers_, [&](const auto& other) {
           return selects_node(other) && !other.is_paused &&
                  !alerts_->has_open(std::string{receiver_resource_type}, other.name);
         });
}

} // namespace overwatch
