#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// Speaks for the node: its state, pools, workers and metrics.
class node_answers {
public:
  explicit node_answers(gateway_context& gateway) : gateway_{gateway} {}

  caf::result<node_status> status();
  caf::result<pools_reply> pools();
  caf::result<workers_reply> workers();
  caf::result<subsystems_reply> subsystems();
  caf::result<metrics_reply> metrics();
  caf::result<metrics_reply> runnable();
  caf::result<command_servers_reply> command_servers(const command_servers_request& x) const;

private:
  template <class Reply, class Actors, class Request>
  void gather(const Actors& actors, const Request& x, std::function<void(std::vector<Reply>&)> done);
  void check_votes(node_status status, caf::typed_response_promise<node_status> promise);
  void with_attached(pools_reply reply, caf::typed_response_promise<pools_reply> promise);

  gateway_context& gateway_;
  bool votes_everywhere_ = false; // a voter never becomes a learner again
};

} // namespace overwatch
