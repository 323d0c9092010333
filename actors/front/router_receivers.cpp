#include "actors/front/router_requests.hpp"

#include <algorithm>

/// Tests a receiver from every server.
namespace overwatch {

namespace {

/// Collects one result from each server that was asked.
struct receiver_test_round {
  caf::typed_response_promise<test_receiver_reply> promise;
  test_receiver_reply all{};
  size_t missing = 0;
  bool has_reply = false;
  caf::error why{};

  void add(std::vector<receiver_test> results) {
    all.servers.insert(all.servers.end(), results.begin(), results.end());
    if (--missing > 0)
      return;
    std::ranges::sort(all.servers, [](const auto& x, const auto& y) { return x.node < y.node; });
    if (has_reply)
      promise.deliver(std::move(all));
    else
      promise.deliver(std::move(why));
  }
};

} // namespace

caf::result<test_receiver_reply> router_state::test_receiver(const test_receiver_request& x) {
  const auto own = gateway_of(options_.node, control_partition);
  if (!own)
    return make_error(ec::not_leader, "this node is not ready yet; try again in a moment");
  auto round =
    std::make_shared<receiver_test_round>(receiver_test_round{self_->make_response_promise<test_receiver_reply>()});
  std::map<std::string, partition_gateway_actor> asked{{options_.node, own}};
  for (const auto& [node, peer] : peers_)
    if (auto handle = gateway_of(node, control_partition))
      asked.emplace(node, std::move(handle));
    else
      round->all.servers.push_back({node, false, false, "the server is unreachable"});
  round->missing = asked.size();
  for (const auto& [node, to] : asked)
    send_request(
      to, options_.request_timeout, x,
      [round](test_receiver_reply& reply) {
        round->has_reply = true;
        round->add(std::move(reply.servers));
      },
      [round, name = node, is_own = to == own](caf::error& why) {
        if (is_own)
          round->why = why;
        round->add({{name, true, false, describe(why).message}});
      });
  return round->promise;
}

} // namespace overwatch
