#include "actors/cluster/leader_balance.hpp"
#include "actors/cluster/identity.hpp"
#include "actors/cluster/server_registrar.hpp"
#include "actors/log/group_plan.hpp"
#include "actors/log/mirror.hpp"
#include "actors/log/task_reader.hpp"
#include "actors/roles/supervisor.hpp"
#include "actors/rollouts/rollout_manager.hpp"
#include "config/log/log.hpp"

#include <algorithm>
#include <numeric>

namespace overwatch {

namespace {

constexpr auto balance_interval = std::chrono::seconds{5};
constexpr auto steady_before_balance = std::chrono::seconds{10}; // without a change of leaders
constexpr size_t max_moves = 16;                                 // per interval
constexpr auto low_disk_pause = std::chrono::seconds{20};        // before a node with a low disk is tried again
constexpr auto transfer_timeout = std::chrono::seconds{5};
constexpr auto settle_timeout = std::chrono::seconds{5}; // the log does not move while the disk is full
constexpr auto pause_before_transfer = std::chrono::seconds{1};
constexpr auto pause_timeout = std::chrono::seconds{8}; // the caller does not wait longer
constexpr auto flush_timeout = std::chrono::seconds{30};

/// Supervises the Raft groups and the actors that decide on their state. The singletons restart alone; any other
/// failure restarts the role.
class replica_host_role final : public supervisor {
  struct partition {
    scheduler_interface scheduler;
    task_reader_actor pages; // for the replica
    replica_interface replica;
    retention_state::interface retention;
    leader_report leader;
  };

  void start_missing() override {
    if (!identity_)
      identity_ = setup_->identity;
    if (!own_.journal)
      own_.journal = watch("journal", spawn_journal(system(), setup_->threads, setup_->db, setup_->journal));
    if (partitions_.empty()) {
      // A node that reports "ready" has all its components, and no pool of an earlier journal is left.
      if (!entries_.front.events || entries_.executor.journal != own_.journal)
        return;
      start_scheduler();
      start_membership();
    }
    if (own_.replicas.empty() && joined_)
      start_partitions();
    if (setup_->singletons && partitions_.front().leader.here && !own_.generator)
      start_singletons();
    const auto& control = partitions_.front().leader;
    if (!registrar_ && own_.membership && setup_->router && !setup_->address.empty() && !control.node.empty() &&
        !control.has_old_format)
      start_registrar();
  }

  server_document own_record() const {
    const auto& status = setup_->gateway.status;
    return {setup_->capacity.labels, setup_->membership ? setup_->membership->instance : status.instance,
            status.started_at, status.version};
  }

  void start_registrar() {
    const auto router = caf::actor_cast<partition_gateway_actor>(setup_->router);
    registered_labels_ = setup_->capacity.labels;
    registrar_ =
      watch("server_registrar",
            spawn_server_registrar(system(), {setup_->node, identity_->member, own_record(), router, own_.replicas}));
  }

  void start_scheduler() {
    auto x = setup_->scheduler;
    if (setup_->membership)
      x.partition = static_cast<partition_id>(partitions_.size());
    const task_reader_options reading{x.partition};
    x.seed = setup_->seed();
    if (identity_->partitions != 1)
      x.router = caf::actor_cast<partition_gateway_actor>(setup_->router);
    auto& added = partitions_.emplace_back();
    own_.readers.emplace_back(watch_for(role_in_partition("task_reader", reading.partition),
                                        spawn_task_reader(system(), setup_->threads, setup_->db, reading)));
    added.pages = watch_for(role_in_partition("task_reader", reading.partition),
                            spawn_task_reader(system(), setup_->threads, setup_->db, reading));
    added.scheduler = watch_for(role_in_partition("scheduler", reading.partition),
                                spawn_scheduler(system(), std::move(x), entries_.front.events));
    own_.schedulers.emplace_back(added.scheduler);
    self_->send(own_.journal, caf::subscribe_atom::value, untyped(added.scheduler));
  }

  void start_membership() {
    joined_ = !setup_->membership;
    if (joined_)
      return;
    auto x = *setup_->membership;
    x.identity = *identity_;
    x.seed = setup_->seed();
    auto keeper = watch("identity_keeper", spawn_identity_keeper(system(), setup_->threads, setup_->db));
    own_.membership = watch("membership", spawn_membership(system(), std::move(x), setup_->connector, keeper,
                                                           caf::actor_cast<identity_listener>(self_)));
    if (setup_->announce)
      setup_->announce(own_.membership);
  }

  void take_identity(const identity_report& x) override {
    identity_ = x.identity;
    if (!own_.membership)
      return; // it was stopped
    joined_ = x.identity.settled();
    own_.waiting_for = x.waiting_for;
    changed_ = true;
    update();
  }

  void start_partitions() {
    shipper_ = watch("state_shipper", spawn_state_shipper(system(), setup_->threads, setup_->db, setup_->shipper));
    own_.member = identity_->member;
    while (partitions_.size() < identity_->partitions)
      start_scheduler();
    for (auto& one : partitions_)
      start_replica(one);
    if (!own_.membership)
      return;
    announce();
    for (const auto& one : own_.replicas)
      subscribe_to_peers(untyped(one));
    for (const auto& one : {untyped(self_), untyped(entries_.front.events), untyped(setup_->router)})
      subscribe_to_peers(one);
    leaders_changed_ = self_->clock().now();
    if (!std::exchange(balancing_, true))
      self_->delayed_send(self_, balance_interval, caf::tick_atom::value);
  }

  void start_replica(partition& one) {
    const auto number = static_cast<partition_id>(own_.replicas.size());
    auto x = setup_->replica;
    x.on_transfer = [](const transfer_step& step) {
      log_fields fields{{"partition", step.partition}, {"node", step.node}};
      if (step.bytes)
        fields.emplace_back("bytes", *step.bytes);
      log_line(severity::info, "replica", step.message, fields);
    };
    if (setup_->membership) {
      x.partition = number;
      x.partitions = identity_->partitions;
      x.self = identity_->member;
      x.initial_members.clear();
      if (identity_->founder)
        x.initial_members.push_back({x.self, member_address(setup_->node, setup_->address), true});
    }
    one.retention = watch_for(role_in_partition("retention", number),
                              spawn_retention(system(), setup_->retention, own_.schedulers[number]));
    replica_links links{setup_->db, own_.journal, one.pages, entries_.front.events, entries_.front.metrics, shipper_};
    links.on_leadership = {caf::actor_cast<leader_listener>(self_), one.retention};
    links.roster_listener = own_.membership;
    one.replica = watch_for(role_in_partition("replica", number),
                            spawn_replica(system(), std::move(x), links, own_.schedulers[number], setup_->make_log));
    own_.replicas.emplace_back(one.replica);
    self_->send(shipper_, caf::join_atom::value, number, untyped(one.replica));
    self_->send(own_.journal, caf::subscribe_atom::value, untyped(one.replica));
  }

  void subscribe_to_peers(const caf::strong_actor_ptr& listener) {
    if (listener)
      self_->send(own_.membership, caf::subscribe_atom::value, listener);
  }

  // Membership sends these handles to the other nodes.
  void announce() {
    local_components x;
    x.is_stopping = leaving_;
    x.handles.router = untyped(setup_->router);
    x.handles.event_hub = untyped(entries_.front.events);
    x.handles.shipper = untyped(shipper_);
    for (const auto& one : entries_.front.gateways)
      x.handles.gateways.push_back(untyped(one));
    for (const auto& one : partitions_) {
      x.handles.schedulers.push_back(untyped(one.scheduler));
      x.replicas.push_back(untyped(one.replica));
    }
    self_->send(own_.membership, std::move(x));
  }

  void start_singletons() {
    auto [gates, generating, health] = *setup_->singletons;
    auto board = health.board = std::make_shared<metric_board>();
    gates.metric = generating.metric = [board](const std::string& name) { return board->find(name); };
    gates.measured_at = [board](const std::string& name) { return board->measured_at(name); };
    if (!setup_->address.empty())
      gates.other_nodes = [board] { return board->loads(); };
    if (partitions_.size() > 1)
      own_.mirror = watch("mirror", spawn_mirror(system(), mirror_options{identity_->partitions}, own_.replicas.front(),
                                                 caf::actor_cast<partition_gateway_actor>(setup_->router)));
    gates.mirror = handle_for("gate_manager", own_.mirror);
    const auto& control = own_.schedulers.front();
    own_.gates = watch("gate_manager", spawn_gate_manager(system(), std::move(gates), control, own_.replicas));
    generating.alerts = [board] { return board->open_alerts(); };
    generating.seed = setup_->seed();
    generating.events = entries_.front.events;
    rollout_manager_options rolling{generating.clock, ~generating.seed, own_record(), own_.membership, {}};
    own_.generator = watch(
      "generator", spawn_generator(system(), std::move(generating), handle_for("generator", control), own_.replicas));
    health.watcher = entries_.executor.watcher;
    health.seed = setup_->seed();
    own_.health =
      watch("health_manager", spawn_health_manager(system(), std::move(health), handle_for("health_manager", control),
                                                   own_.replicas.front()));
    rolling.health = own_.health;
    own_.rollouts =
      watch("rollout_manager", spawn_rollout_manager(system(), std::move(rolling),
                                                     handle_for("rollout_manager", control), own_.replicas.front()));
  }

  // Their successors read the documents again, as after a change of leader.
  void dismiss_singletons() { dismiss(own_.gates, own_.generator, own_.health, own_.mirror, own_.rollouts); }

  // The scheduler still leads and would accept their proposals, so they must be gone before their successors start.
  void restart_singletons() { stop(own_.gates, own_.generator, own_.health, own_.mirror, own_.rollouts); }

  void recover(std::string_view failed) override {
    if (failed == "gate_manager" || failed == "generator" || failed == "health_manager" || failed == "mirror" ||
        failed == "rollout_manager") {
      restart_singletons();
      return;
    }
    if (failed == "server_registrar") {
      registrar_ = nullptr;
      return;
    }
    stop_all();
    registrar_ = nullptr;
    own_ = {};
    partitions_.clear();
    peers_.clear();
  }

  void publish() override { self_->send(directory_, own_); }

  void take_entries(const role_entries& before) override {
    const auto& front = entries_.front;
    if (front.events != before.front.events || front.metrics != before.front.metrics)
      for (const auto& one : partitions_) {
        self_->send(one.replica, caf::redirect_atom::value, untyped(front.events), untyped(front.metrics));
        self_->send(one.scheduler, caf::redirect_atom::value, untyped(front.events));
      }
    if (own_.replicas.empty())
      return;
    if (front.events != before.front.events) {
      subscribe_to_peers(untyped(front.events));
      self_->send(own_.generator, caf::redirect_atom::value, untyped(front.events));
    }
    if (front.events != before.front.events || front.gateways != before.front.gateways)
      announce();
    if (entries_.executor.watcher != before.executor.watcher)
      restart_singletons(); // the health manager has the old one
  }

  void reconfigure(const new_setup& x) override {
    for (const auto& one : partitions_)
      self_->send(one.retention, caf::update_atom::value, static_cast<uint64_t>(setup_->retention.keep.count()),
                  static_cast<uint64_t>(setup_->retention.keep_failed.count()));
    if (setup_->capacity.labels != registered_labels_)
      dismiss(registrar_);          // its successor stores the new ones
    if (x.singletons && !x.watcher) // else the new watcher restarts them
      restart_singletons();
  }

  // -- leadership --------------------------------------------------------------

  void take_leader(const leader_report& x) override {
    if (x.partition >= own_.replicas.size() || self_->current_sender() != untyped(own_.replicas[x.partition]))
      return; // from a replica that was stopped, or the directory's copy
    partitions_[x.partition].leader = x;
    leaders_changed_ = self_->clock().now();
    if (x.partition == control_partition) {
      if (!x.here)
        dismiss_singletons();
      update(); // so that the gateways have the singletons before the router sends them requests
    }
    self_->send(directory_, x);
    if (!leads_any())
      end_hand_over();
  }

  void take_peer(const peer_report& x) override {
    if (!own_.membership)
      return;
    peers_[x.node].up = x.up;
    self_->send(directory_, x);
  }

  bool leads_any() const {
    return std::ranges::any_of(partitions_, [](const auto& x) { return x.leader.here; });
  }

  void tick() override {
    if (leaving_) {
      if (handing_over_until_ && *handing_over_until_ <= self_->clock().now())
        end_hand_over();
      return;
    }
    self_->delayed_send(self_, balance_interval, caf::tick_atom::value);
    if (!own_.replicas.empty() && self_->clock().now() - leaders_changed_ >= steady_before_balance)
      balance();
  }

  // A transfer that fails is tried again at the next tick.
  void balance() {
    const auto& draining = partitions_.front().leader.draining;
    std::set<std::string> up;
    if (!draining.contains(setup_->node))
      up.insert(setup_->node);
    for (const auto& [node, one] : peers_)
      if (one.up && !draining.contains(node) && one.low_disk_until <= self_->clock().now())
        up.insert(node);
    std::map<partition_id, std::string> leaders;
    for (partition_id number = 0; number < partitions_.size(); ++number) {
      const auto& leader = partitions_[number].leader;
      if (leader.node.empty() || (leader.node == setup_->node && !leader.here))
        return; // an election is under way
      leaders[number] = leader.node;
    }
    for (size_t moves = 0; moves < max_moves; ++moves) {
      const auto move = next_leader_move(leaders, up, setup_->node);
      if (!move)
        return;
      self_->request(own_.replicas[move->partition], transfer_timeout, transfer_request{move->partition, move->to})
        .then([](const group_status&) {},
              [this, node = move->to](const caf::error& why) {
                if (describe(why).code == ec::no_space)
                  peers_[node].low_disk_until = self_->clock().now() + low_disk_pause;
              });
      leaders[move->partition] = move->to;
    }
  }

  // -- shutdown ----------------------------------------------------------------

  // In a larger cluster, the workers report to another server.
  caf::result<uint64_t> pause() override {
    if (own_.replicas.empty())
      return uint64_t{0};
    auto promise = self_->make_response_promise<uint64_t>();
    auto add_up = [promise](const std::vector<uint64_t>& counts) mutable {
      promise.deliver(std::accumulate(counts.begin(), counts.end(), uint64_t{0}));
    };
    ask_each<group_status>(std::vector{own_.replicas.front()}, pause_timeout, group_request{},
                           [this, add_up](const auto& groups) {
                             const auto is_alone = !groups.empty() && groups.front().members.size() <= 1;
                             ask_each<uint64_t>(is_alone ? schedulers() : std::vector<scheduler_interface>{},
                                                pause_timeout, pause_before_stop{}, add_up);
                           });
    return promise;
  }

  std::vector<scheduler_interface> schedulers() const {
    std::vector<scheduler_interface> result;
    for (const auto& one : partitions_)
      result.push_back(one.scheduler);
    return result;
  }

  // An alert is shown a moment before it is stored, and only the leader can store it.
  void leave() override {
    if (own_.membership && !own_.replicas.empty())
      announce(); // so that the others do not take this node's absence for a failure
    if (own_.health)
      ask_each<resources_state_reply>(std::vector{own_.health}, settle_timeout, flush_request{},
                                      [this](const auto&) { hand_over(); });
    else
      hand_over();
  }

  // The schedulers start nothing and refuse writes. `then` is called when those that they have accepted are applied.
  void settle(std::chrono::seconds limit, const std::function<void()>& then) {
    for (const auto& one : own_.schedulers)
      self_->send(one, caf::leave_atom::value);
    ask_each<scheduler_status>(own_.schedulers, limit, settle_request{}, [then](const auto&) { then(); });
  }

  // Leadership moves to other nodes first, so that no client waits for an election. A write that is still in progress
  // during the transfer would have an unknown outcome.
  void hand_over() {
    if (leads_any() && std::ranges::any_of(peers_, [](const auto& x) { return x.second.up; }))
      settle(pause_before_transfer, [this] { transfer_leaderships(); });
    else
      serve_without_starts();
  }

  void transfer_leaderships() {
    handing_over_until_ = self_->clock().now() + transfer_timeout;
    if (!leads_any())
      end_hand_over();
    for (partition_id number = 0; number < partitions_.size(); ++number)
      if (partitions_[number].leader.here)
        self_->request(own_.replicas[number], transfer_timeout, transfer_request{number, {}})
          .then([](const group_status&) {},
                [this, number](const caf::error&) {
                  partitions_[number].leader.here = false; // no node takes it
                  if (!leads_any())
                    end_hand_over();
                });
    self_->delayed_send(self_, transfer_timeout, caf::tick_atom::value);
  }

  void end_hand_over() {
    if (std::exchange(handing_over_until_, std::nullopt))
      serve_without_starts();
  }

  // Attempts that have started reach their pools before the drain, so that the pools can requeue them. Those that run
  // during the drain may write steps, keys and tasks, and would fail if that was refused.
  void serve_without_starts() {
    settle(settle_timeout, [this] {
      for (const auto& one : partitions_)
        self_->send(one.scheduler, caf::open_atom::value);
      step_done();
    });
  }

  // The outcomes of the drained pools are in the log before the state is written for the last time.
  void drain(milliseconds /*limit*/) override {
    settle(flush_timeout, [this] {
      ask_each<uint64_t>(own_.replicas, flush_timeout, flush_request{}, [this](const auto&) { step_done(); });
    });
  }

  struct peer {
    bool up = false;
    caf::actor_clock::time_point low_disk_until; // balancing leaves it out
  };

  host_entry own_;
  std::optional<node_identity> identity_;
  std::vector<partition> partitions_; // the first one exists before the node is in a cluster
  state_shipper_actor shipper_;
  caf::actor registrar_;
  std::map<std::string, std::string> registered_labels_;
  std::map<std::string, peer> peers_;
  caf::actor_clock::time_point leaders_changed_;
  std::optional<caf::actor_clock::time_point> handing_over_until_;
  bool joined_ = false; // the node is in a cluster
  bool balancing_ = false;
};

} // namespace

std::shared_ptr<supervisor> make_replica_host() { return std::make_shared<replica_host_role>(); }

} // namespace overwatch
