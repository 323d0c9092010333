#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// Answers for the nodes of the cluster: who they are, and who shall be added, removed or drained.
class cluster_answers {
public:
  explicit cluster_answers(gateway_context& gateway) : gateway_{gateway} {}

  answer<cluster_status> status(cluster_request x);
  answer<lag_reply> lag(); ///< in the partitions that this node leads
  answer<cluster_status> add(add_node_request x);
  answer<cluster_status> remove(remove_node_request x);
  answer<cluster_status> drain(drain_node_request x);

private:
  answer<cluster_status> describe();
  answer<cluster_status> store(std::vector<command> commands);

  gateway_context& gateway_;
};

} // namespace overwatch
