#pragma once

#include "actors/health/delivery/message_plan.hpp"
#include "messages/requests.hpp"

namespace overwatch {

/// Makes the tasks that tell people. Those of one receiver run in the order in which they were made, whatever becomes
/// of each; one that fails is tried again for up to a day.
class notification_tasks {
public:
  notification_tasks(notification_writer write, std::function<task_id(timestamp)> ids)
    : write_{std::move(write)}, ids_{std::move(ids)} {}

  /// A stored alert, whose tasks may not have ended.
  void load(const kept_alert& x);

  /// Notes the task in the alerts of the message.
  submission make(const message_plan::message& x, alert_book& alerts, timestamp now);

  void ended(const task_id& id);

private:
  notification_writer write_;
  std::function<task_id(timestamp)> ids_;
  std::map<std::string, task_id> last_; // by receiver; unfinished ones
};

} // namespace overwatch
