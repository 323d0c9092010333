#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// Answers for the nodes of the cluster: who they are, and who shall be added, removed or drained.
class cluster_answers {
public:
  explicit cluster_answers(gateway_context& gateway) : gateway_{gateway} {}

  caf::result<cluster_status> status(const cluster_request& x);
  caf::result<lag_reply> lag(); ///< in the partitions that this node leads
  caf::result<cluster_status> add(const add_node_request& x);
  caf::result<cluster_status> remove(const remove_node_request& x);
  caf::result<cluster_status> drain(const drain_node_request& x);

private:
  void describe(caf::typed_response_promise<cluster_status> promise);
  void store(std::vector<command> commands, caf::typed_response_promise<cluster_status> promise);

  gateway_context& gateway_;
};

} // namespace overwatch
