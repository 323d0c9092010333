#include "runtime/node_condition.hpp"

#include "messages/votes.hpp"

#include <caf/scoped_actor.hpp>

#include <algorithm>
#include <chrono>

namespace overwatch {

namespace {

using steady = std::chrono::steady_clock;

constexpr milliseconds start_answer_limit{2'000}; // of each question to a node that starts
constexpr milliseconds others_limit{5'000};       // until nobody waits for the other nodes of a cluster any more

template <class Reply, class Request>
caf::expected<Reply> ask(caf::actor_system& system, const gateway_actor& front, const Request& request,
                         milliseconds limit) {
  caf::scoped_actor self{system};
  caf::expected<Reply> result{caf::error{}};
  self->request(front, limit, request)
    .receive([&](Reply& reply) { result = std::move(reply); }, [&](caf::error& error) { result = std::move(error); });
  return result;
}

// A component that refuses is alive; one that does not answer another component is not.
bool is_silence(const caf::error& x) { return x == caf::sec::request_timeout || describe(x).code == ec::timed_out; }

} // namespace

node_looks::readiness judge_readiness(const node_status& status, const cluster_status& cluster, milliseconds passed,
                                      const std::string& address) {
  if (status.ready)
    return {true, "serving " + address};
  if (status.disk != disk_state::ok)
    return {true, status.problem};
  const auto lacks_leader =
    std::any_of(cluster.partitions.begin(), cluster.partitions.end(), [](const auto& x) { return x.leader.empty(); });
  const auto waits = !cluster.waiting_for.empty() || (cluster.nodes.size() > 1 && lacks_leader) || is_learner(cluster);
  if (waits && passed >= others_limit)
    return {true, "listening; waiting for other nodes: " +
                    (cluster.waiting_for.empty() ? status.problem : cluster.waiting_for)};
  return {};
}

node_looks look_at_node(caf::actor_system& system, const gateway_actor& front, const std::string& address) {
  node_looks result;
  result.readiness_of_node = [&system, front, address, begin = steady::now()]() -> node_looks::readiness {
    const auto status = ask<node_status>(system, front, status_request{}, start_answer_limit);
    if (!status)
      return {};
    cluster_status cluster;
    if (!status->ready)
      if (auto reply = ask<cluster_status>(system, front, cluster_request{}, start_answer_limit))
        cluster = std::move(*reply);
    return judge_readiness(*status, cluster, std::chrono::duration_cast<milliseconds>(steady::now() - begin), address);
  };
  // Of a cluster it asks the router, a gateway, the scheduler and all replicas.
  result.answers = [&system, front](milliseconds limit) {
    const auto reply = ask<cluster_status>(system, front, cluster_request{}, limit);
    return reply || !is_silence(reply.error());
  };
  return result;
}

} // namespace overwatch
