#pragma once

#include "actors/interfaces/actors.hpp"
#include "messages/delivery.hpp"
#include "runtime/monitoring/notify/errands.hpp"
#include "runtime/monitoring/notify/receiver_directory.hpp"

#include <caf/stateful_actor.hpp>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

struct alert_reminder_options {
  courier_options receivers;
  std::string node;
  milliseconds interval{60'000};
  std::function<timestamp()> clock = now;
  managed_delivery_options managed{};
};

/// True if the receiver has accepted the alert and must get it again: while it is open, and for five minutes after.
bool needs_reminder(const alert_record& x, const receiver_delivery& delivery, timestamp now);

/// Says all alerts again every minute to receivers of kind `alertmanager`, which takes what it does not hear of for
/// over. It keeps nothing: the alerts are read each time, on the node that leads the control partition.
using alert_reminder_actor = caf::typed_actor<
  // Internal: remind.
  caf::reacts_to<caf::tick_atom>>;

class alert_reminder_state {
public:
  static inline const char* name = "alert_reminder";
  using pointer = alert_reminder_actor::stateful_pointer<alert_reminder_state>;

  void set_up(pointer self, alert_reminder_options options, gateway_actor front);
  void look();
  const alert_reminder_options& options() const { return options_; }

private:
  using due_alerts = std::map<std::string, alert_message>; ///< by receiver

  void gather(alerts_request x, due_alerts due);
  void select(alerts_request x, alert_page page, due_alerts due);
  void remind(const due_alerts& all);
  void report(const report_repetition_request& x);

  pointer self_ = nullptr;
  alert_reminder_options options_;
  gateway_actor front_;
  std::shared_ptr<const receiver_directory> receivers_;
  std::set<std::string> alertmanagers_; ///< as of the last look
  errand_desk errands_;
  size_t under_way_ = 0; ///< receivers that did not answer yet
};

alert_reminder_actor::behavior_type alert_reminder(alert_reminder_state::pointer self, alert_reminder_options options,
                                                   gateway_actor front);

} // namespace overwatch
