#include "tests/simulation/edge_cluster.hpp"

#include "actors/scheduling/ready_queue.hpp"
#include "tests/simulation/played_worker.hpp"
#include "tests/simulation/simulated_edge.hpp"
#include "tests/simulation/three_nodes.hpp"
#include "tests/support/virtual_time.hpp"

#include <algorithm>
#include <utility>

namespace overwatch::simulation {

namespace {

using namespace std::chrono_literals;

constexpr std::chrono::seconds van_allowance{3'600};
constexpr milliseconds van_schedule_interval{4'000};
constexpr int van_slots = 15;
constexpr size_t small_ready_window = 8;
constexpr uint64_t small_outbox_bytes = 2'000;
constexpr milliseconds outcome_in_memory{200}; // a power cut within this time may lose it

class edge_cluster {
public:
  edge_cluster(uint64_t seed, mutation fault) : fault_{fault}, world_{seed}, ids_{seed} {
    world_.fault = fault;
    world_.any_order = random().one_in(2);
    world_.partitions = random().one_in(3) ? 3 : 1;
    world_.ready_window = small_ready_window;
    world_.health.emplace(world_.checker);
    world_.net.faults.loss_one_in = world_.net.faults.slow_one_in = 0; // see the README
    auto& checker = world_.checker;
    checker.on_begin = [this](host_id where, const auto& spec, const auto& fence) { began(where, spec, fence); };
    checker.on_end = [this](const task_id& id, const fencing_token& fence, violation kind) {
      if (auto task = runs_.find(id); task != runs_.end())
        task->second[fence.attempt].end = {kind, now()};
    };
    net_.tamper = [this](const std::string& node, edge_report& x) { lie(node, x); };
    serve_edge_nodes(world_, net_);
    for (size_t i = 0; i < three_nodes::size; ++i)
      nodes_.start(i, 0);
  }

  std::string run() {
    join();
    set_up_schedule_and_monitors();
    take_one_van_offline();
    for (auto end = now() + random().between(15s, 45s); now() < end; pass(100ms))
      disturb();
    heal();
    check_tasks();
    check_schedule();
    check_alerts();
    set_clock_while_connected();
    obey_stop_controls();
    if (random().one_in(2))
      repair_offline();
    else
      fill_outbox_and_disk();
    remove_thief();
    if (random().one_in(2))
      outstay_allowance();
    return std::to_string(runs_.size()) + " tasks on edge nodes, " + std::to_string(net_.lost_acknowledgements) +
           " lost acknowledgements, " + std::to_string(lies_) + " lies, history " + std::to_string(world_.net.digest());
  }

private:
  struct attempt {
    simulated_edge* where = nullptr;
    fencing_token fence;
    std::optional<std::pair<violation, milliseconds>> end{};
  };

  // -- the run

  void join() {
    pass_until([this] { return nodes_.is_formed(); }, "no cluster forms");
    pass(2s); // until all servers listen
    net_.lose_one_in = 4;
    for (auto* x : edges_) {
      const auto secret = "token of " + x->name();
      x->token =
        ask<join_token>(create_join_token_request{fake_digest(secret), {labels_of(x), van_allowance}, {}, 1, 1h, {}});
      x->token.secret = secret;
      x->start();
    }
    pass(3s);
    net_.lose_one_in = 0;
    await_all_online();
    for (auto* x : edges_)
      x->disk().checkpoint(); // so that a planted bug cannot cost it its identity
  }

  void set_up_schedule_and_monitors() {
    put_schedule_request every{"check", {}};
    auto& x = every.definition;
    x.interval = van_schedule_interval;
    x.starts_at = wall_clock() + 5s;
    x.ends_at = schedule_ends_ = *x.starts_at + van_slots * van_schedule_interval;
    x.missed = missed_policy::all;
    x.overlap = overlap_policy::allow;
    x.task = make_task({{}, labels_of(&steady_)}, [](task_spec& spec) {
      spec.further.set(on_each_node, true);
      spec.retry.max_attempts = 20; // a failed run would raise an alert
    });
    ask<schedule_record>(every);
    for (const auto* van : {&steady_, &erratic_}) {
      put_monitor_request monitor{van->name() + "-gps", {}, {}};
      monitor.definition.kind = monitor_kind::service;
      monitor.definition.target = service_of(*van);
      monitor.definition.node = van->name();
      monitor.definition.interval = 1s;
      ask<monitor_record>(monitor);
    }
    pass(4s);
  }

  // Its service fails and recovers, and its tasks pile up. It is still offline when the other faults begin.
  void take_one_van_offline() {
    away_ = random().one_in(2) ? &steady_ : &erratic_;
    submit(4, {away_->name(), {}});
    pass(300ms);
    net_.offline.insert(away_->name());
    net_.sever(away_->name(), edge_network::cut::reset);
    world_.health->set_broken(service_of(*away_), true);
    submit(2 * small_ready_window * world_.partitions, {away_->name(), {}});
    pass(5s);
    auto behind = make_task({thief_.name(), {}});
    ask<submit_reply>(submit_request{{behind}});
    pass_until([&] { return runs_.contains(behind.spec->id); }, "the tasks of an offline node block others", 2s);
    if (random().one_in(2)) {
      away_->cut_power(0);
      away_->start();
      pass(3s);
    }
    world_.health->set_broken(service_of(*away_), false);
    world_.health->sent_good(away_->name() + ':' + service_of(*away_));
    pass(5s);
  }

  // Every 100 ms.
  void disturb() {
    auto& dice = random();
    auto& edge = *edges_.at(dice.number(0, edges_.size() - 1));
    net_.lose_one_in = 8;
    if (dice.one_in(8))
      submit(1, dice.one_in(2) ? task_placement{edge.name(), {}} : task_placement{{}, labels_of(&edge)});
    if (dice.one_in(40))
      submit(1, {});
    if (dice.one_in(25)) {
      net_.sever(edge.name(), static_cast<edge_network::cut>(dice.number(0, 3)));
      if (dice.one_in(3))
        net_.offline.insert(edge.name());
    }
    if (dice.one_in(50))
      net_.heal();
    if (dice.one_in(50))
      edge.cut_power(dice.number(0, 8));
    if (dice.one_in(8))
      edge.start();
    if (dice.one_in(60))
      erratic_.clock_error = wrong_clock();
    if (dice.one_in(80))
      nodes_.disturb(true);
    if (dice.one_in(50))
      nodes_.heal();
  }

  milliseconds wrong_clock() {
    if (random().one_in(4)) // it has no battery
      return -std::chrono::duration_cast<milliseconds>(wall_clock().time_since_epoch());
    return random().one_in(3) ? random().between(-48h, 48h) : random().between(-60s, 60s);
  }

  void heal() {
    net_.lose_one_in = 0;
    net_.heal();
    nodes_.heal();
    erratic_.clock_error = {};
    for (auto* x : edges_) {
      x->cut_power(UINT64_MAX); // not any more
      x->start();
    }
    pass_until([this] { return nodes_.is_formed() && wall_clock() > schedule_ends_; }, "the cluster does not recover");
    pass(6s); // until the van has noticed its clock
    await_all_online();
  }

  // As after a boot without a battery, when time synchronization is slower than the login.
  void set_clock_while_connected() {
    erratic_.clock_error = random().one_in(2) ? 48h : -48h;
    auto task = make_task({erratic_.name(), {}}, [this](task_spec& x) { x.deadline = wall_clock() + 1h; });
    ask<submit_reply>(submit_request{{task}});
    pass_until([&] { return has_ended(task.spec->id); }, "a task with a deadline does not end");
    if (nodes_.find(task.spec->id)->state.error.kind == violation::timeout)
      throw broken_rule{"a task missed its deadline because of the clock of its node"};
  }

  // The van learns of the order at once, or when it boots. It keeps the order through a lost link and a power cut.
  void obey_stop_controls() {
    const auto drains = random().one_in(2);
    auto order = [&](bool stop) {
      if (drains)
        ask<cluster_status>(drain_node_request{steady_.name(), stop, {}});
      else
        ask<dispatch_reply>(dispatch_request{!stop, false});
    };
    start_pulse(steady_);
    if (random().one_in(2))
      steady_.cut_power(0);
    order(true);
    pass(2s);
    stopped_ = &steady_;
    steady_.start();
    pass(3s);
    await_all_online();
    pass(1s);
    disconnect(steady_);
    pass(2s);
    steady_.cut_power(0);
    steady_.start();
    pass(4s);
    net_.heal();
    await_all_online();
    stopped_ = nullptr;
    order(false);
    await_pulse("a node does not resume its schedule");
    ask<schedule_record>(remove_schedule_request{pulse_});
  }

  void repair_offline() {
    put_monitor_request monitor{"pump", {}, {}};
    auto& x = monitor.definition;
    x.kind = monitor_kind::service;
    x.target = "tcp://pump:502";
    x.node = steady_.name();
    x.interval = 1s;
    x.repair = {make_task({}, [](task_spec& spec) { spec.retry.max_attempts = 20; }), "{}", 3, 30s};
    ask<monitor_record>(monitor);
    pass(3s);
    disconnect(steady_);
    world_.health->set_broken(x.target, true);
    pass_until([this] { return !repairs_.empty(); }, "an offline node does not repair");
    world_.health->repair_began(steady_.name(), x.target);
    if (random().one_in(2)) {
      steady_.cut_power(0);
      steady_.start();
    }
    pass(4s);
    world_.health->set_broken(x.target, false);
    world_.health->sent_good(steady_.name() + ':' + x.target);
    net_.heal();
    pass_until([this] { return has_ended(*repairs_.begin()); }, "the cluster does not learn of a repair");
    if (repairs_.size() > 1)
      throw broken_rule{"one failure started " + std::to_string(repairs_.size()) + " repairs"};
  }

  void fill_outbox_and_disk() {
    steady_.outbox_limit = small_outbox_bytes;
    steady_.cut_power(0);
    steady_.start();
    start_pulse(steady_);
    disconnect(steady_);
    pass(25s);
    net_.heal();
    pass_until(
      [this] {
        const auto history = ask<schedule_record>(schedule_request{pulse_}).history;
        return std::ranges::any_of(history, [](const auto& x) { return x.note == "the node's outbox is full"; });
      },
      "the runs that a full outbox skips are not reported");
    ask<schedule_record>(remove_schedule_request{pulse_});
    pass_until([this] { return std::ranges::all_of(pulses_, [this](const auto& id) { return has_ended(id); }); },
               "a full outbox has dropped an outcome");
    steady_.disk().fill(true);
    auto cleanup = make_task({steady_.name(), {}});
    ask<submit_reply>(submit_request{{cleanup}});
    pass_until([&] { return has_ended(cleanup.spec->id); }, "a node with a full disk runs no task");
    steady_.disk().fill(false);
  }

  void remove_thief() {
    start_pulse(thief_, overlap_policy::skip);
    const auto id = start_blocker({thief_.name(), {}}, {});
    ask<edge_record>(remove_edge_request{thief_.name(), {}});
    pass(1s);
    stopped_ = &thief_;
    for (auto end = now() + 5s; now() < end; pass(10ms))
      if (net_.has_session(thief_.name()))
        throw broken_rule{"a removed node has a session"};
    if (nodes_.find(id).value().state.status == task_status::running)
      throw broken_rule{"the cluster waits for an attempt of a removed node"};
  }

  // The other van gets the task and its exclusive name, which `task_checker` allows only if this one has stopped.
  // Neither a later, longer allowance nor logins that no scheduler learns of may keep it running.
  void outstay_allowance() {
    auto allow = [this](std::chrono::seconds offline) {
      for (const auto* van : {&steady_, &erratic_})
        ask<edge_record>(change_edge_request{van->name(), {}, offline, {}, {}});
      pass(1s);
    };
    allow(10s);
    const auto id = start_blocker({{}, labels_of(&steady_)}, {"door"});
    const auto holder = runs_.at(id).begin()->second.where->name();
    if (random().one_in(2))
      allow(van_allowance);
    (random().one_in(2) ? net_.offline : net_.flapping).insert(holder);
    net_.sever(holder, edge_network::cut::reset);
    pass_until([&] { return runs_.at(id).size() > 1; }, "the cluster waits for longer than the allowance", 110s);
  }

  // -- what edge nodes do

  void began(host_id where, const task_spec& spec, const fencing_token& fence) {
    const auto& node = world_.net.living(where)->node();
    auto edge = std::ranges::find_if(edges_, [&](const auto* x) { return x->name() == node; });
    if (edge == edges_.end())
      return;
    if (spec.placement.empty() || !allows(spec.placement, node, labels_of(*edge)))
      world_.checker.fail(node + " got " + to_string(spec.id) + ", which is not placed on it");
    runs_[spec.id][fence.attempt] = {*edge, fence};
    if (*edge == stopped_)
      world_.checker.fail(node + " started a task while it was paused, drained or removed");
    if (spec.origin.kind == origin_kind::alert)
      repairs_.insert(spec.id);
    if (spec.origin.kind == origin_kind::schedule) // a run may resolve its schedule's alert
      world_.health->sent_good(spec.origin.id);
    const auto is_pulse = spec.origin.id.starts_with("pulse");
    if (is_pulse)
      pulses_.insert(spec.id);
    if (spec.origin.kind != origin_kind::schedule || is_pulse)
      return;
    if (slots_[*edge == &steady_ ? 0 : 1].try_emplace(*spec.scheduled_at, spec.id).first->second != spec.id)
      world_.checker.fail(node + " has two tasks for one slot");
  }

  // The stolen device claims the attempts that others run, and reports output, failures and runs for them.
  void lie(const std::string& node, edge_report& x) {
    if (node != thief_.name())
      return;
    auto inventory = x.inventory ? std::make_shared<edge_inventory>(*x.inventory) : nullptr;
    for (const auto& [id, attempts] : runs_) {
      const auto& newest = attempts.rbegin()->second;
      if (newest.where == &thief_ || newest.fence.epoch == 0 || has_ended(id))
        continue;
      if (inventory)
        inventory->held.push_back({id.partition(), {id, newest.fence}});
      if (x.entries.empty())
        continue;
      ++lies_;
      output_command output{id, newest.fence.attempt, default_output_limit, false, {}};
      output.chunk.start.lines = 100;
      output.chunk.add({wall_clock(), log_level::info, 0, newest.fence.attempt, "forged", {}});
      attempt_outcome failure;
      failure.id = id;
      failure.fence = newest.fence;
      failure.kind = violation::exception;
      x.entries.push_back({edge_entry_kind::result, encode(edge_result{id.partition(), {{output}, {{failure}}}})});
      x.entries.push_back({edge_entry_kind::run, encode(edge_run_request{newest.where->name(), {}, {output}})});
    }
    x.inventory = std::move(inventory);
  }

  // -- the checks

  void check_tasks() {
    pass_until(
      [this] {
        const auto& submitted = world_.checker.tasks();
        return std::ranges::all_of(submitted, [this](const auto& id) { return has_ended(id); }) &&
               std::ranges::all_of(runs_, [this](const auto& x) { return has_ended(x.first); });
      },
      "a task does not end, or its outcome was lost");
    for (const auto& [id, attempts] : decltype(runs_){runs_})
      if (has_ended(id))
        check_task(id, attempts);
  }

  void check_task(const task_id& id, const std::map<uint32_t, attempt>& attempts) {
    const auto state = nodes_.find(id).value().state;
    const auto log = ask<log_page>(log_request{id}).entries;
    uint32_t failures = 0;
    uint32_t doubtful = 0;
    for (const auto& [number, x] : attempts) {
      const auto name = to_string(id) + " attempt " + std::to_string(number) + " on " + x.where->name();
      const auto& cuts = x.where->power_cuts;
      auto loses_it = [&end = x.end](milliseconds cut) {
        return cut >= end->second && cut - end->second < outcome_in_memory;
      };
      if (!x.end || std::ranges::any_of(cuts, loses_it)) {
        doubtful += x.end ? 1 : 0;
        continue;
      }
      failures += x.end->first == violation::none ? 0 : 1;
      if (x.end->first == violation::none && (state.fence != x.fence || state.status != task_status::completed))
        throw broken_rule{name + " completed, but its outcome was lost"};
      const auto lines = std::count_if(log.begin(), log.end(), [n = number](const auto& y) { return y.attempt == n; });
      if (state.fence == x.fence && static_cast<uint64_t>(lines) != output_lines_of(id, x.fence))
        throw broken_rule{name + " has " + std::to_string(lines) + " of " +
                          std::to_string(output_lines_of(id, x.fence)) + " log lines"};
    }
    if (state.failures < failures || state.failures > failures + doubtful)
      throw broken_rule{to_string(id) + " failed " + std::to_string(failures) + " times, but the cluster counts " +
                        std::to_string(state.failures)};
  }

  // A clock that jumps may skip slots, but repeats none.
  void check_schedule() {
    if (slots_[0].size() != van_slots)
      throw broken_rule{steady_.name() + " ran " + std::to_string(slots_[0].size()) + " of " +
                        std::to_string(van_slots) + " slots"};
    list_request all;
    all.filter.origin = origin_kind::schedule;
    all.limit = 1'000;
    if (auto known = ask<task_page>(all).tasks.size(); known != slots_[0].size() + slots_[1].size())
      throw broken_rule{"the cluster has " + std::to_string(known) + " tasks for " +
                        std::to_string(slots_[0].size() + slots_[1].size()) + " slots"};
  }

  // A clock that jumps raises alerts of its own.
  void check_alerts() {
    alerts_request all;
    all.states = {alert_state::open, alert_state::resolved};
    std::string found;
    for (const auto& x : ask<alert_page>(all).alerts)
      if ((x.resource_type != "node" || x.resource_id.front() != 'n') && // the servers have failed, too
          !(x.node == erratic_.name() && (x.metric == "clock_offset_s" || x.resource_type == "schedule")))
        found += x.resource_id + ' ' + std::string{name_of(x.state)} + "; ";
    if (found != away_->name() + ':' + service_of(*away_) + " resolved; ")
      throw broken_rule{"one incident raised these alerts: " + found};
  }

  // -- tools

  chance& random() { return world_.random; }
  milliseconds now() const { return world_.time.now(); }
  timestamp wall_clock() const { return test::virtual_beginning + now(); }
  static std::string service_of(const simulated_edge& x) { return "tcp://gps-of-" + x.name() + ":2947"; }

  std::map<std::string, std::string> labels_of(const simulated_edge* x) const {
    return {{"fleet", x == &thief_ ? "kiosks" : "vans"}};
  }

  bool has_ended(const task_id& id) const {
    auto task = nodes_.find(id);
    return task && is_terminal(task->state.status);
  }

  submission make_task(task_placement where, const std::function<void(task_spec&)>& change = {},
                       partition_id partition = control_partition) {
    auto spec = std::make_shared<task_spec>();
    spec->id = ids_.next(wall_clock(), partition);
    spec->name = "task";
    spec->task_type = simulated_edge::task_type;
    spec->placement = std::move(where);
    spec->retry.max_attempts = 2;
    if (change)
      change(*spec);
    return {std::move(spec), std::make_shared<const std::string>("{}")};
  }

  void submit(size_t count, const task_placement& where) {
    submit_request request;
    for (size_t i = 0; i < count; ++i)
      request.tasks.push_back(
        make_task(where, {}, static_cast<partition_id>(random().number(0, world_.partitions - 1))));
    ask_node<submit_reply>(world_, nodes_.any(), std::move(request), [this](submit_reply* reply, ec) {
      if (reply != nullptr)
        for (const auto& receipt : reply->receipts)
          world_.checker.acknowledged(receipt);
    });
  }

  void disconnect(const simulated_edge& x) {
    net_.offline.insert(x.name());
    net_.sever(x.name(), edge_network::cut::reset);
  }

  /// A schedule that runs on the node every second.
  void start_pulse(const simulated_edge& where, overlap_policy overlap = overlap_policy::allow) {
    pulse_ = "pulse" + std::to_string(pulses_.size()); // `slot_checker` allows no removed name to return
    put_schedule_request every{pulse_, {}};
    every.definition.interval = 1s;
    every.definition.overlap = overlap;
    every.definition.task = make_task({where.name(), {}}, [](task_spec& x) { x.retry.max_attempts = 1; });
    ask<schedule_record>(every);
    await_pulse("a new schedule does not run");
  }

  void await_pulse(const char* otherwise) {
    pass_until([this, before = pulses_.size()] { return pulses_.size() > before; }, otherwise);
  }

  task_id start_blocker(task_placement where, const std::vector<std::string>& names) {
    auto task = make_task(std::move(where), [&](task_spec& x) {
      x.name = "blocker";
      x.resources.exclusive = names;
    });
    ask<submit_reply>(submit_request{{task}});
    pass_until([&] { return runs_.contains(task.spec->id); }, "a task does not start");
    return task.spec->id;
  }

  /// Repeats the request until it succeeds.
  template <class Reply, class Request>
  Reply ask(const Request& what) {
    struct progress {
      std::optional<Reply> reply;
      bool waits = false;
      ec error = ec::none;
    };
    auto x = std::make_shared<progress>();
    for (auto end = now() + 30s; !x->reply; pass(x->error == ec::none ? 10ms : 200ms)) {
      if (now() > end)
        throw broken_rule{"a healthy cluster fails a request with error " + std::to_string(static_cast<int>(x->error))};
      if (!std::exchange(x->waits, true))
        ask_node<Reply>(world_, nodes_.any(), what, [x](Reply* reply, ec code) {
          *x = {reply != nullptr ? std::optional{*reply} : std::nullopt, false, code};
        });
    }
    return *x->reply;
  }

  void await_all_online() {
    pass_until(
      [this] {
        const auto all = ask<edges_reply>(edges_request{}).nodes;
        return all.size() == edges_.size() && std::ranges::all_of(all, [](const auto& x) { return x.online; });
      },
      "an edge node does not connect");
  }

  void pass(milliseconds duration) {
    for (auto end = now() + duration; now() < end;) {
      world_.time.run_until(now() + 2ms);
      if (now() % 10ms == 0ms)
        net_.step();
      nodes_.run();
      for (auto* x : edges_)
        x->run();
      if (const auto& finding = world_.checker.finding(); !finding.empty())
        throw broken_rule{finding};
    }
  }

  void pass_until(const std::function<bool()>& done, const char* otherwise, milliseconds limit = 120s) {
    for (auto end = now() + limit; !done(); pass(200ms))
      if (now() > end)
        throw broken_rule{otherwise};
  }

  mutation fault_;
  node_world world_;
  task_id_generator ids_;
  std::map<task_id, std::map<uint32_t, attempt>> runs_; // on edge nodes
  std::array<std::map<timestamp, task_id>, 2> slots_;   // of the steady and the erratic van
  timestamp schedule_ends_;
  std::string pulse_; // the newest such schedule
  std::set<task_id> pulses_;
  std::set<task_id> repairs_;
  const simulated_edge* stopped_ = nullptr; // it must start no task
  uint64_t lies_ = 0;
  edge_network net_{world_}; // outlives the hosts, whose ports refer to it
  three_nodes nodes_{world_};
  simulated_edge steady_{world_, net_, "van1", fault_};
  simulated_edge erratic_{world_, net_, "van2", fault_}; // its clock is wrong and jumps
  simulated_edge thief_{world_, net_, "kiosk", fault_};
  std::array<simulated_edge*, 3> edges_{&steady_, &erratic_, &thief_};
  simulated_edge* away_ = nullptr;
};

} // namespace

std::string run_edge_cluster(uint64_t seed, mutation fault) { return edge_cluster{seed, fault}.run(); }

} // namespace overwatch::simulation
