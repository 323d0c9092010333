#include "runtime/gateway_services.hpp"
#include "runtime/monitoring/monitors/edge_stalls.hpp"

#include <caf/scoped_actor.hpp>

namespace overwatch {

namespace {

class gateway_services : public node_services {
public:
  gateway_services(caf::actor_system& system, gateway_actor gateway, milliseconds timeout)
    : system_{system}, gateway_{std::move(gateway)}, timeout_{timeout} {}

  caf::expected<submit_receipt> submit(const attempt_context& from, task_spec spec, std::string payload) override {
    spec.origin = {origin_kind::task, to_string(from.task().id)};
    submit_request request{
      {{std::make_shared<const task_spec>(std::move(spec)), std::make_shared<const std::string>(std::move(payload))}}};
    auto reply = ask<submit_reply>(request);
    if (!reply)
      return std::move(reply.error());
    auto& receipt = reply->receipts.front();
    if (receipt.error)
      return make_error(receipt.error);
    return std::move(receipt);
  }

  caf::expected<key_record> get_key(const std::string& key) override { return ask<key_record>(get_key_request{key}); }

  caf::expected<key_record> put_key(const std::string& key, std::string value,
                                    std::optional<uint64_t> expected) override {
    return ask<key_record>(put_key_request{key, std::move(value), expected});
  }

  caf::expected<key_record> remove_key(const std::string& key, std::optional<uint64_t> expected) override {
    return ask<key_record>(remove_key_request{key, expected});
  }

  caf::expected<task_record> get_task(const task_id& id) override { return ask<task_record>(get_request{id}); }

  std::vector<std::string> servers_with_command(const std::string& name) override {
    const auto found = ask<command_servers_reply>(command_servers_request{name});
    if (!found)
      return {};
    return {found->servers.begin(), found->servers.end()};
  }

  caf::expected<std::vector<uint64_t>> acknowledged() override {
    auto here = ask<cluster_status>(cluster_request{});
    if (!here)
      return std::move(here.error());
    std::vector<uint64_t> result;
    for (const auto& group : here->partitions) {
      auto there = ask<cluster_status>(cluster_request{group.partition});
      if (!there)
        return std::move(there.error());
      result.push_back(there->partitions.at(0).committed);
    }
    return result;
  }

  caf::expected<step_page> write_steps(const write_steps_request& request) override { return ask<step_page>(request); }
  caf::expected<step_page> read_steps(const steps_request& request) override { return ask<step_page>(request); }

  template <class Reply, class Request>
  caf::expected<Reply> ask(const Request& request) {
    caf::scoped_actor self{system_};
    caf::expected<Reply> result{caf::error{}};
    self->request(gateway_, timeout_, request)
      .receive([&](Reply& reply) { result = std::move(reply); }, [&](caf::error& error) { result = std::move(error); });
    return result;
  }

private:
  caf::actor_system& system_;
  gateway_actor gateway_;
  milliseconds timeout_;
};

caf::expected<type_health_reply> read_type_health(gateway_services& node) {
  auto health = node.ask<type_health_reply>(type_health_request{.with_stalls = true});
  if (!health || health->stalled.empty())
    return health;
  const auto edges = node.ask<edges_reply>(edges_request{});
  if (!edges)
    return edges.error();
  monitors::drop_stalls_of_edges(health->stalled, edges->nodes);
  return health;
}

} // namespace

std::shared_ptr<node_services> make_gateway_services(caf::actor_system& system, gateway_actor gateway,
                                                     milliseconds timeout) {
  return std::make_shared<gateway_services>(system, std::move(gateway), timeout);
}

probe_services make_probe_services(caf::actor_system& system, gateway_actor gateway, milliseconds timeout) {
  auto node = std::make_shared<gateway_services>(system, std::move(gateway), timeout);
  return {[node] { return node->ask<stats_reply>(stats_request{}); },
          [node] { return node->ask<node_status>(status_request{}); },
          [node] { return node->ask<cluster_status>(cluster_request{}); },
          [node](const list_request& x) { return node->ask<task_page>(x); },
          [node] { return node->ask<metrics_reply>(metrics_request{true}); },
          [node] { return read_type_health(*node); },
          [node] { return node->ask<gate_readings_reply>(gate_readings_request{}); }};
}

} // namespace overwatch
