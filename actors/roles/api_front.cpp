#include "actors/access/access_follower.hpp"
#include "actors/events/metrics.hpp"
#include "actors/health/delivery/receiver_follower.hpp"
#include "actors/roles/supervisor.hpp"
#include "config/log/log.hpp"

#include <algorithm>

namespace overwatch {

namespace {

void log_access_mode(access_mode mode) {
  if (mode == access_mode::open)
    log_line(severity::warning, "access",
             "authentication is disabled: any client that reaches a node has full access. Enable it with `overwatch "
             "access create`, which creates the first access key, or with `overwatch access close`");
  else
    log_line(severity::info, "access", "authentication is enabled: remote clients need an access key");
}

/// Supervises the actors that serve clients, edge nodes and receivers. Each of them restarts alone.
class api_front_role final : public supervisor {
  void start_missing() override {
    if (own_.gateways.empty()) { // these two outlive the role
      list_actor(self_, untyped(setup_->router), {"router"});
      list_actor(self_, untyped(setup_->first_gateway), role_in_partition("gateway", control_partition));
    }
    if (!runs(own_.events))
      own_.events = watch("event_hub", spawn_event_hub(system(), setup_->events));
    if (!runs(own_.metrics))
      own_.metrics = watch("metrics", spawn_metrics(system()));
    start_gateways();
    start_notifier();
    if (entries_.host.replicas.empty())
      return;
    if (setup_->access && !runs(follower_))
      follower_ = watch("access_follower",
                        spawn_access_follower(system(), access_follower_options{log_access_mode}, setup_->access,
                                              entries_.host.replicas.front(), setup_->front()));
    if (setup_->receivers && !runs(receiver_follower_))
      receiver_follower_ = watch("receiver_follower",
                                 spawn_receiver_follower(system(), setup_->receivers, entries_.host.replicas.front()));
    if (setup_->edge_host && !runs(edge_host_))
      start_edge_host();
  }

  void start_gateways() {
    own_.gateways.resize(std::max({own_.gateways.size(), entries_.host.schedulers.size(), size_t{1}}));
    own_.gateways.front() = setup_->first_gateway;
    for (partition_id number = 1; number < own_.gateways.size(); ++number) {
      if (runs(own_.gateways[number]))
        continue;
      auto x = setup_->gateway;
      x.partition = number;
      x.seed = setup_->seed();
      own_.gateways[number] = watch_for(role_in_partition("gateway", number), spawn_gateway(system(), std::move(x)));
    }
  }

  void start_notifier() {
    auto is_running = [this](const caf::actor& x) { return runs(x); };
    if (!setup_->start_notifier || (!notifying_.empty() && std::ranges::all_of(notifying_, is_running)))
      return;
    for (auto& x : notifying_)
      dismiss(x);
    notifying_ = setup_->start_notifier(*this, setup_->front());
  }

  void start_edge_host() {
    auto x = *setup_->edge_host;
    x.replica = entries_.host.replicas.front();
    x.links.router = caf::actor_cast<partition_gateway_actor>(setup_->router);
    x.links.history = entries_.executor.history;
    x.links.partitions = static_cast<uint32_t>(entries_.host.replicas.size());
    edge_host_ = watch("edge_host", spawn_edge_host(system(), std::move(x)));
    for (const auto& [number, leader] : schedulers_)
      caf::anon_send(edge_host_, leader);
  }

  void recover(std::string_view /*failed*/) override {}

  void publish() override { self_->send(directory_, own_); }

  void take_entries(const role_entries& before) override {
    if (entries_.host.replicas != before.host.replicas)
      dismiss(follower_, receiver_follower_, edge_host_);
    if (entries_.executor.history != before.executor.history)
      dismiss(edge_host_);
    if (setup_->router && entries_.host.journal != before.host.journal)
      self_->send(entries_.host.journal, caf::subscribe_atom::value, untyped(setup_->router));
    self_->send(setup_->router, caf::connect_atom::value, untyped(entries_.executor.sessions));
    update();
    link_gateways();
  }

  void link_gateways() {
    const auto& host = entries_.host;
    gateway_links x;
    static_cast<host_links&>(x) = host;
    static_cast<executor_links&>(x) = entries_.executor;
    x.events = own_.events;
    x.metrics = own_.metrics;
    x.notifier = notifying_.empty() ? notifier_actor{} : caf::actor_cast<notifier_actor>(notifying_.front());
    x.front = caf::actor_cast<partition_gateway_actor>(setup_->router);
    x.restarts = entries_.restarts;
    x.configured = configured_;
    x.commands = setup_->commands;
    for (partition_id number = 0; number < own_.gateways.size(); ++number) {
      auto of = [number](const auto& all) {
        return number < all.size() ? all[number] : std::decay_t<decltype(all[0])>{};
      };
      x.scheduler = of(host.schedulers);
      x.reader = of(host.readers);
      x.replica = handle_for("gateway", of(host.replicas));
      self_->send(own_.gateways[number], x);
      self_->send(setup_->router, caf::join_atom::value, number, untyped(own_.gateways[number]));
    }
  }

  void take_leader(const leader_report& x) override {
    self_->send(setup_->router, x);
    if (x.partition == control_partition)
      self_->send(follower_, x);
  }

  void take_scheduler(const leader_in_sight& x) override {
    schedulers_[x.partition] = x;
    caf::anon_send(edge_host_, x);
  }

  void reconfigure(const new_setup& x) override {
    configured_ = std::make_shared<const std::map<std::string, std::string>>(setup_->gateway.settings);
    if (x.notifier && !notifying_.empty())
      dismiss(notifying_.front());
    update();
    link_gateways();
  }

  void leave() override {
    self_->send(setup_->first_gateway, caf::leave_atom::value);
    if (!notifying_.empty() && notifying_.at(1))
      caf::anon_send(notifying_.at(1), caf::leave_atom::value);
    step_done();
  }

  front_entry own_;
  std::vector<caf::actor> notifying_; // none, or the notifier, the node watch and the alert reminder
  access_follower_actor follower_;
  receiver_follower_actor receiver_follower_;
  caf::actor edge_host_;
  std::map<partition_id, leader_in_sight> schedulers_;
  std::shared_ptr<const std::map<std::string, std::string>> configured_; // null until the first reload
};

} // namespace

std::shared_ptr<supervisor> make_api_front() { return std::make_shared<api_front_role>(); }

void node_setup::start_router(caf::actor_system& system, const router_options& routing) {
  first_gateway = spawn_gateway(system, gateway);
  router = spawn_router(system, routing);
  caf::anon_send(router, caf::join_atom::value, control_partition, untyped(first_gateway));
}

} // namespace overwatch
