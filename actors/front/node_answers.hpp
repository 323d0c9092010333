#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// Speaks for the node: its state, pools, workers and metrics.
class node_answers {
public:
  explicit node_answers(gateway_context& gateway) : gateway_{gateway} {}

  answer<node_status> status();
  answer<pools_reply> pools();
  answer<workers_reply> workers();
  answer<subsystems_reply> subsystems();
  answer<metrics_reply> metrics();
  answer<metrics_reply> runnable();
  caf::result<command_servers_reply> command_servers(const command_servers_request& x) const;

private:
  /// Asks all `actors` at once, and returns the responses of those that gave one.
  template <class Handle, class Request>
  answer<std::vector<response_of<Handle, Request>>> gather(std::vector<Handle> actors, Request x);

  answer<pools_reply> attached_pools();

  gateway_context& gateway_;
  bool votes_everywhere_ = false; // a voter never becomes a learner again
};

} // namespace overwatch
