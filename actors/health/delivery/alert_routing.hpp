#pragma once

#include "actors/health/alerts/alert_book.hpp"
#include "actors/health/checks/edge_book.hpp"
#include "actors/health/checks/monitor_book.hpp"
#include "actors/health/alerts/schedule_alerts.hpp"
#include "actors/health/checks/watch_plan.hpp"
#include "actors/seams/notification.hpp"
#include "messages/alert.hpp"

#include <string>
#include <vector>

namespace overwatch {

/// Decides which receivers an alert is for, whatever its severity. A receiver gets:
/// - the alerts that its patterns select,
/// - the alert about a dead node, if it selects a monitor that no other node can check in that node's place,
/// - the alert about another failing receiver, if it selects `node`, or if no working receiver does.
class alert_routing {
public:
  /// All arguments must outlive it.
  alert_routing(const std::vector<receiver_rule>& receivers, const alert_book& alerts, const monitor_book& monitors,
                const schedule_alerts& schedules, const watch_plan& plan, const edge_book& edges)
    : receivers_{&receivers}, alerts_{&alerts}, monitors_{&monitors}, schedules_{&schedules}, plan_{&plan}, edges_{
                                                                                                              &edges} {}

  bool is_selected(const receiver_rule& to, const alert_record& x) const;

  /// The description and tags of the alert's monitor or schedule.
  alert_context context_of(const alert_record& x) const;

private:
  bool selects_monitor(const receiver_rule& to, const std::string& name) const;
  bool selects_monitor_on(const receiver_rule& to, const std::string& node) const;
  bool hears_of_receivers(const receiver_rule& to) const;

  const std::vector<receiver_rule>* receivers_;
  const alert_book* alerts_;
  const monitor_book* monitors_;
  const schedule_alerts* schedules_;
  const watch_plan* plan_;
  const edge_book* edges_;
};

} // namespace overwatch
