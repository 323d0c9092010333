#pragma once

#include "actors/interfaces/actors.hpp"
#include "runtime/monitoring/notify/errands.hpp"
#include "runtime/monitoring/notify/node_alarms.hpp"

#include <caf/stateful_actor.hpp>

#include <functional>
#include <optional>
#include <string>

namespace overwatch {

struct node_watch_options {
  std::string node;
  std::string heartbeat_url; ///< empty, likewise below: nobody outside watches
  std::string heartbeat_url_file;
  milliseconds look_interval = stall_watch::check_interval;
  milliseconds alarm_interval{60'000};     ///< what is wrong is said again; the notifier tells people less often
  milliseconds heartbeat_interval{60'000}; ///< while the node is well
  std::function<timestamp()> clock = now;
};

node_watch_options make_node_watch_options(const settings& config, const std::string& node);

/// Looks at its own node as a client would. What cannot wait for the log goes to the notifier; while all is well, a
/// watcher outside hears it, who calls somebody when that stops.
using node_watch_actor = caf::typed_actor<
  // Internal: look.
  caf::reacts_to<caf::tick_atom>,
  // The node stops. Its last flush may delay its status for long, which is no fault.
  caf::reacts_to<caf::leave_atom>>;

class node_watch_state {
public:
  static inline const char* name = "node_watch";
  using pointer = node_watch_actor::stateful_pointer<node_watch_state>;

  void set_up(pointer self, node_watch_options options, gateway_actor front, notifier_actor notifier);
  void look();
  void leave() { is_stopping_ = true; }
  const node_watch_options& options() const { return options_; }

private:
  void judge(const node_check& x);
  void beat_unless_receivers_fail();
  void beat();

  pointer self_ = nullptr;
  node_watch_options options_;
  gateway_actor front_;
  notifier_actor notifier_;
  node_alarms alarms_{{}};
  errand_desk errands_;
  std::optional<timestamp> said_at_;
  std::optional<timestamp> beat_at_;
  bool is_stopping_ = false;
  bool all_receivers_fail_ = false;
  bool is_heard_ = true; ///< the watcher outside answered the last time
};

node_watch_actor::behavior_type node_watch(node_watch_state::pointer self, node_watch_options options,
                                           gateway_actor front, notifier_actor notifier);

} // namespace overwatch
