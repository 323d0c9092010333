#include "actors/execution/slot_keeper.hpp"
#include "actors/roles/supervisor.hpp"
#include "config/log/log.hpp"

namespace overwatch {

namespace {

constexpr milliseconds program_poll_interval{20};
constexpr auto drain_margin = std::chrono::seconds{30};

/// Supervises the actors that run attempts and checks. The pools restart together with the snapshotter and the slot
/// keeper; the other components restart alone. On an edge node, all restart together.
class executor_role final : public supervisor {
  using drainable = caf::typed_actor<caf::replies_to<drain_request>::with<drain_reply>>;

  void start_missing() override {
    if (!setup_->agent && !entries_.host.journal)
      return;
    auto needs_leaders = !places_;
    if (!places_)
      start_pools();
    if (setup_->sessions && !runs(own_.sessions)) {
      start_sessions();
      needs_leaders = true;
    }
    if (entries_.host.replicas.size() > 1 && !keeper_) {
      keeper_ = watch("slot_keeper", spawn_slot_keeper(system(), slot_keeper_options{setup_->node, places_}));
      needs_leaders = true;
    }
    if ((!alone_ && check_programs()) || needs_leaders)
      connect_pools();
    if (setup_->agent && !agent_) {
      if (!alone_)
        return;
      start_agent();
    }
    start_monitoring();
  }

  void start_pools() {
    if (std::exchange(has_started_, true) && setup_->renew)
      setup_ = setup_->renew();
    places_ = std::make_shared<running_limit>(setup_->capacity.max_concurrent_tasks, setup_->limit_is_default);
    own_.journal = entries_.host.journal;
    changed_ = true;
    if (setup_->files)
      own_.snapshotter = watch("snapshotter", spawn_snapshotter(system(), setup_->files, setup_->snapshotter));
    report_connection();
    for (auto x : setup_->pools) {
      x.places = places_;
      x.snapshotter = own_.snapshotter;
      x.kept = setup_->outcomes;
      own_.pools.emplace_back(watch_for({"pool", x.task_type}, spawn_pool(system(), x, own_.journal)));
    }
  }

  void start_sessions() {
    auto x = *setup_->sessions;
    x.pool.places = places_;
    x.pool.snapshotter = own_.snapshotter;
    x.seed = setup_->seed();
    own_.sessions =
      watch("worker_sessions", spawn_worker_sessions(system(), std::move(x), setup_->front(), own_.journal));
  }

  void start_agent() {
    auto x = *setup_->agent;
    x.seed = setup_->seed();
    x.snapshotter = own_.snapshotter;
    for (const auto& [task_type, hooks] : setup_->snapshotter.hooks)
      x.inventory.hooked_types.push_back(task_type);
    for (size_t i = 0; i < own_.pools.size(); ++i)
      x.pools[x.inventory.task_types.emplace_back(setup_->pools[i].task_type)] = own_.pools[i];
    agent_ = watch("edge_agent", spawn_edge_agent(system(), setup_->threads, std::move(x)), lifetime::may_exit);
  }

  void start_monitoring() {
    if (setup_->series && !runs(own_.history)) {
      dismiss(own_.watcher);
      series_keeper_options x{caf::actor_cast<partition_gateway_actor>(setup_->router)};
      // It stores the watcher's final samples.
      own_.history =
        watch("series_keeper", spawn_series_keeper(system(), setup_->threads, setup_->series, std::move(x)),
              lifetime::stops_last);
      self_->send(own_.history, control_leader_);
    }
    if (setup_->watcher && !runs(own_.watcher)) {
      dismiss(scaler_);
      own_.watcher =
        agent_ ? watch("watcher", spawn_watcher(system(), *setup_->watcher, caf::actor_cast<gateway_actor>(agent_),
                                                caf::actor_cast<series_keeper_actor>(agent_)))
               : watch("watcher", spawn_watcher(system(), *setup_->watcher, setup_->front(), own_.history));
    }
    if (setup_->slot_ranges.empty() || runs(scaler_))
      return;
    slot_scaler_options x{setup_->node, {}};
    for (size_t i = 0; i < own_.pools.size(); ++i)
      if (auto range = setup_->slot_ranges.find(setup_->pools[i].task_type); range != setup_->slot_ranges.end())
        x.pools.push_back({own_.pools[i], range->second});
    scaler_ = watch("slot_scaler", spawn_slot_scaler(system(), std::move(x), own_.watcher));
  }

  void stop_pools() {
    for (auto& one : own_.pools)
      stop(one);
    stop(own_.snapshotter, own_.sessions, keeper_, scaler_);
    own_.pools.clear();
    own_.journal = nullptr;
    places_.reset();
    alone_ = false;
  }

  void recover(std::string_view failed) override {
    if (setup_->agent)
      stop(agent_, own_.watcher);
    if (setup_->agent || failed == "pool" || failed == "snapshotter" || failed == "slot_keeper")
      stop_pools();
  }

  void publish() override { self_->send(directory_, own_); }

  void take_entries(const role_entries& before) override {
    if (entries_.host.journal == before.host.journal)
      return;
    stop_pools();
    take_leader({}); // the series keeper stops replicating until there is a leader again
  }

  // Programs of a killed pool take a moment to exit, or as long as they hang in the kernel.
  bool check_programs() {
    alone_ = setup_->is_alone();
    if (alone_ || std::exchange(polling_, true))
      return alone_;
    if (!std::exchange(has_warned_, true))
      log_line(severity::warning, "root",
               "processes of earlier attempts are still exiting; no tasks start until they have exited");
    self_->delayed_send(self_, program_poll_interval, caf::tick_atom::value);
    return false;
  }

  void tick() override {
    polling_ = false;
    update();
  }

  void take_leader(const leader_report& x) override {
    if (x.partition != control_partition)
      return;
    control_leader_ = x;
    self_->send(own_.history, x);
    report_connection();
  }

  // On an edge node, the agent reports its connections.
  void report_connection() {
    if (own_.snapshotter)
      self_->send(own_.snapshotter, caf::update_atom::value, !control_leader_.node.empty());
  }

  // The pools get the keeper before the first scheduler, so that no partition gets all slots.
  void connect_pools() {
    if (keeper_) {
      for (const auto& one : own_.pools)
        self_->send(one, caf::subscribe_atom::value, untyped(keeper_));
      self_->send(own_.sessions, caf::subscribe_atom::value, untyped(keeper_));
    }
    for (const auto& [number, leader] : schedulers_)
      offer_pools(leader);
  }

  void take_scheduler(const leader_in_sight& x) override { offer_pools(schedulers_[x.partition] = x); }

  void offer_pools(const leader_in_sight& x) {
    if (!alone_)
      return;
    offer_machine(x);
    self_->send(keeper_, caf::join_atom::value, x.partition, x.scheduler);
    for (const auto& one : own_.pools)
      self_->send(one, x);
    self_->send(own_.sessions, x);
  }

  void offer_machine(const leader_in_sight& x) {
    const auto to = caf::actor_cast<scheduler_actor>(x.scheduler);
    auto capacity = setup_->capacity;
    if (setup_->limit_is_default)
      capacity.labels.emplace(default_limit_label, "true");
    self_->send(to, std::move(capacity));
    if (!own_.snapshotter)
      return;
    snapshotter_offer offer{setup_->node, untyped(own_.snapshotter), {}};
    for (const auto& [task_type, hooks] : setup_->snapshotter.hooks)
      offer.hooked_types.insert(task_type);
    self_->send(to, std::move(offer));
  }

  void reconfigure(const new_setup& x) override {
    if (x.watcher)
      dismiss(own_.watcher);
    if (places_)
      places_->configure(setup_->capacity.max_concurrent_tasks, setup_->limit_is_default);
    for (size_t i = 0; i < own_.pools.size(); ++i)
      self_->send(caf::actor_cast<pool_interface>(own_.pools[i]), caf::put_atom::value, setup_->pools.at(i).slots,
                  setup_->pools.at(i).follows_node_limit);
    if (agent_)
      self_->send(caf::actor_cast<caf::typed_actor<caf::reacts_to<node_capacity>>>(agent_), setup_->capacity);
    if (alone_)
      for (const auto& [number, leader] : schedulers_)
        offer_machine(leader);
  }

  // An edge node's agent drains the pools itself.
  void drain(milliseconds limit) override {
    std::vector<drainable> all{agent_ ? caf::actor_cast<drainable>(agent_) : caf::actor_cast<drainable>(own_.sessions)};
    if (!agent_)
      all.insert(all.end(), own_.pools.begin(), own_.pools.end());
    const auto timeout = limit + pool_options{}.stop_grace + drain_margin;
    ask_each<drain_reply>(all, timeout, drain_request{limit}, [this](const std::vector<drain_reply>& replies) {
      drain_reply sum;
      for (const auto& x : replies)
        sum = {sum.finished + x.finished, sum.requeued + x.requeued};
      step_done(sum);
    });
  }

  executor_entry own_;
  std::shared_ptr<running_limit> places_; // null while the pools are stopped
  slot_keeper_actor keeper_;              // null with one partition
  slot_scaler_state::interface scaler_;
  caf::actor agent_;
  leader_report control_leader_;
  std::map<partition_id, leader_in_sight> schedulers_;
  bool alone_ = false; // the pools run, and no program of their predecessors is alive
  bool polling_ = false;
  bool has_warned_ = false;
  bool has_started_ = false;
};

} // namespace

std::shared_ptr<supervisor> make_executor() { return std::make_shared<executor_role>(); }

} // namespace overwatch
