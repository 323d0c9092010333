#include "tests/simulation/simulated_node.hpp"

#include "actors/roles/root.hpp"
#include "tests/simulation/planted_bugs.hpp"
#include "tests/simulation/played_connector.hpp"
#include "tests/simulation/played_worker.hpp"
#include "tests/simulation/simulated_monitoring.hpp"
#include "tests/support/virtual_time.hpp"

#include <caf/send.hpp>

namespace overwatch::simulation {

namespace {

constexpr milliseconds request_timeout{8'000};
const std::set<std::string> task_types{"drill", "work"};

} // namespace

node_setup make_simulated_setup(node_world& world, host& where) {
  node_setup x;
  x.node = where.node();
  x.seed = [&world] { return world.random.number(1, UINT32_MAX); };
  x.threads = false;
  x.give_up = [&world](const std::string& reason) { world.checker.fail(reason); };
  // An actor exits, for example, on a message that its receiver does not handle. A restart would hide that.
  x.on_start = [&world, &where](std::string_view name, const caf::actor& handle) {
    where.keep(caf::actor_cast<caf::strong_actor_ptr>(handle));
    handle->attach_functor([&world, &where, name](const caf::error& why) {
      if (where.is_alive() && why != caf::exit_reason::kill)
        world.checker.fail(where.node() + ": the " + std::string{name} + " has exited: " + where.system().render(why));
    });
  };
  return x;
}

pool_options make_played_pool(node_world& world, host& where, const std::string& task_type, uint32_t slots,
                              std::function<timestamp()> clock) {
  pool_options x;
  x.task_type = task_type;
  x.node = where.node();
  x.slots = slots;
  x.clock = std::move(clock);
  x.make_worker = [&world, &where, time = x.clock](caf::actor_system& system, uint64_t number, pool_actor owner) {
    return play_worker(system, number, std::move(owner), where, world.checker, time,
                       world.fault == mutation::accept_stale);
  };
  return x;
}

simulated_node::simulated_node(node_world& all, std::string name, std::vector<std::string> nodes)
  : world_{all}, name_{std::move(name)}, nodes_{std::move(nodes)}, disk_{all.random, all.fault} {
  disk_.die = [this] { host_->crash_after = 1; };
}

simulated_node::~simulated_node() {
  if (is_up())
    crash();
}

timestamp simulated_node::wall_clock() const { return test::virtual_beginning + clock() + wall_offset_; }

void simulated_node::set_clock_rate(int percent) { clock_.set_rate(percent, world_.time.now()); }

// -- lives -----------------------------------------------------------------------

void simulated_node::start() {
  disk_.start_anew();
  auto random = [this] { return uint64_t{seed()} << 32 | seed(); };
  auto faults = std::exchange(disk_.faults, {});
  auto identity = open_identity(disk_, nodes_.empty(), world_.partitions, random);
  disk_.faults = faults;
  if (!identity)
    return; // the disk is full
  host_ = std::make_unique<host>(world_.net, world_.random, ++world_.newest_host, name_, clock());
  host_->any_order = world_.any_order;
  host_->tamper = [this](caf::message& x) { tamper(x); };
  start_roles(*identity);
}

void simulated_node::crash() {
  disk_.lose_power();
  world_.checker.died(host_->id());
  world_.steps += host_->steps();
  host_->kill();
  client_ = nullptr;
  reload_ = nullptr;
  front_ = nullptr;
  replicas_.clear();
  gateways_.clear();
  journal_ = nullptr;
  host_.reset();
}

void simulated_node::run() {
  if (is_up() && host_->has_work(clock()) && !host_->run(clock()))
    crash();
}

// Planted bugs that change a message from another node.
void simulated_node::tamper(caf::message& x) {
  const auto fault = world_.fault;
  // As a scheduler would that looks at no token: whatever comes counts for the newest attempt.
  const auto renew_tokens = [this](outcome_batch& batch) {
    for (auto& outcome : batch.outcomes)
      outcome.fence = world_.checker.newest_fence(outcome.id).value_or(outcome.fence);
  };
  if (fault == mutation::accept_stale && x.match_elements<outcome_batch>())
    renew_tokens(x.get_mutable_as<outcome_batch>(0));
  if (fault == mutation::accept_stale && x.match_elements<output_batch>())
    renew_tokens(x.get_mutable_as<output_batch>(0).ended);
  // As a scheduler would that never says by which share it goes.
  if (fault == mutation::unheard_share && x.match_elements<slot_demand>())
    x.get_mutable_as<slot_demand>(0).heard = 0;
  // As a scheduler would that gives up an attached worker's attempts together with its node.
  if (fault == mutation::ignore_worker_lease && x.match_elements<pool_offer, caf::strong_actor_ptr>())
    if (auto& name = x.get_mutable_as<pool_offer>(0).name; failover_terms_of(name))
      name.erase(name.rfind('-'));
  if (fault == mutation::skip_first_step && x.match_elements<steps_request>())
    ++x.get_mutable_as<steps_request>(0).after;
  if (fault == mutation::misfile_signal && x.match_elements<signal_request>())
    x.get_mutable_as<signal_request>(0).name += '2';
}

void simulated_node::reload() {
  if (reload_)
    reload_();
}

void simulated_node::stall_disk(milliseconds duration) {
  if (journal_)
    host_->stall(journal_, clock() + duration);
}

void simulated_node::call(std::function<void(caf::event_based_actor*)> what) {
  if (is_up())
    caf::anon_send(client_, client_call{std::move(what)});
}

const replica_state* simulated_node::replica_of(partition_id partition) const {
  if (!is_up() || partition >= replicas_.size())
    return nullptr;
  auto* actor = caf::actor_cast<caf::abstract_actor*>(replicas_[partition]);
  const auto& state = dynamic_cast<replica_interface::stateful_pointer<replica_state>>(actor)->state;
  return state.log ? &state : nullptr;
}

gateway_actor simulated_node::gateway_of(partition_id partition) const {
  return partition < gateways_.size() ? gateways_[partition] : front_;
}

bool simulated_node::leads(partition_id partition) const {
  const auto* x = replica_of(partition);
  return x && x->log->log().leads() && x->group.opened;
}

// -- what runs on it ---------------------------------------------------------------

void simulated_node::start_roles(const node_identity& identity) {
  auto& system = host_->system();
  auto x = make_simulated_setup(world_, *host_);
  x.identity = identity;
  x.db = &disk_;
  x.address = address_of(name_);
  x.connector = play_connector(system, world_.net, world_.random, host_->id());
  x.announce = [this](const auto& handle) { host_->front = caf::actor_cast<caf::strong_actor_ptr>(handle); };
  x.intercept = [this](std::string_view user, caf::actor target) {
    target = plant_bug(host_->system(), world_.fault, user, std::move(target));
    if (target)
      host_->keep(caf::actor_cast<caf::strong_actor_ptr>(target));
    return target;
  };
  set_options(x);
  const auto observer =
    system.spawn([this]() -> caf::behavior { return {[this](const applied_ptr& y) { check(*y); }}; });
  host_->prefer(observer);
  client_ = system.spawn(
    [](caf::event_based_actor* self) -> caf::behavior { return {[=](const client_call& call) { call.run(self); }}; });
  x.on_start = [this, observer, keep = x.on_start](std::string_view name, const caf::actor& handle) {
    keep(name, handle);
    if (name == "journal")
      journal_ = handle;
    if (name == "gateway")
      gateways_.push_back(caf::actor_cast<gateway_actor>(handle));
    if (name == "replica")
      caf::anon_send(replicas_.emplace_back(caf::actor_cast<replica_actor>(handle)), caf::subscribe_atom::value,
                     caf::actor_cast<caf::strong_actor_ptr>(observer));
  };
  router_options routing{name_, request_timeout};
  routing.seed = seed();
  routing.clock = x.gateway.clock;
  x.start_router(system, routing);
  x.on_start("gateway", caf::actor_cast<caf::actor>(x.first_gateway));
  x.on_start("router", caf::actor_cast<caf::actor>(x.router));
  x.on_start("connector", caf::actor_cast<caf::actor>(x.connector));
  x.on_start("observer", observer);
  x.on_start("client", client_);
  const auto root = start_root(system, x);
  x.on_start("root", caf::actor_cast<caf::actor>(root));
  x.gateway.settings["max_concurrent_tasks"] = std::to_string(slots_of_node); // a reload reads it from there
  reload_ = [root, setup = std::make_shared<const node_setup>(x)] { caf::anon_send(root, new_setup{setup, true}); };
  front_ = world_.fault == mutation::believe_alone ? gateways_.front() : x.front();
}

void simulated_node::set_options(node_setup& x) {
  const std::function<timestamp()> time = [this] { return wall_clock(); };
  auto& joining = x.membership.emplace();
  auto& singletons = x.singletons.emplace();
  x.gateway.clock = x.replica.clock = x.scheduler.clock = x.retention.clock = joining.clock = time;
  singletons.gates.clock = singletons.generator.clock = singletons.health.clock = time;
  x.gateway.status.node = x.events.node = x.replica.node = x.scheduler.node = joining.node = name_;
  singletons.generator.node = singletons.health.node = name_;
  x.gateway.task_types = singletons.generator.task_types = singletons.health.task_types = task_types;
  x.gateway.max_concurrent_tasks = slots_of_node;
  x.gateway.request_timeout = request_timeout * 9 / 10;
  x.gateway.seed = seed();
  x.gateway.status.started_at = wall_clock();
  joining.address = x.address;
  joining.version = "simulated";
  joining.instance = name_ + "#" + std::to_string(host_->id());
  joining.partitions = world_.partitions;
  for (const auto& node : nodes_)
    joining.nodes.push_back({node, address_of(node)});
  joining.link.silent_pings = 4; // as a real node has it
  x.journal.checkpoint_detached = x.replica.receive_detached = singletons.generator.own_thread = false;
  x.make_log = [this](log_setup setup) {
    return make_small_log(std::move(setup), static_cast<unsigned>(seed()), world_.fault);
  };
  x.replica.checkpoint_bytes = 12'000; // so that there are some
  x.replica.flush_tasks = 32;
  x.scheduler.max_lost = 1'000; // tasks are lost more often than anywhere else, and shall run
  if (world_.ready_window > 0)
    x.scheduler.waiting.ready.window = world_.ready_window;
  x.shipper.first_transfer = seed();
  x.shipper.chunk_bytes = 600;                             // so that a state has some
  singletons.generator.interval = std::chrono::seconds{0}; // there are no rules
  x.capacity = {name_, slots_of_node, 4, 4'096, {}};
  for (const auto& task_type : task_types)
    x.pools.push_back(make_played_pool(world_, *host_, task_type, slots_of_pool, time));
  if (world_.with_sessions) {
    x.sessions.emplace().node = name_;
    x.sessions->pool.clock = time;
  }
  if (world_.health)
    add_monitoring(world_, *host_, x, time);
  if (world_.make_edge_host) {
    x.edge_host = world_.make_edge_host(*host_);
    x.edge_host->links.clock = time;
  }
}

void simulated_node::check(const applied_entry& x) {
  world_.snapshots_installed += x.is_snapshot && x.partition == control_partition ? 1 : 0;
  if (!host_->is_alive() || x.is_snapshot) // the checkers saw the entries that it stands for on other nodes
    return;
  world_.checker.applied(name_, x);
  world_.schedules.applied(x);
  world_.gates.applied(x);
}

} // namespace overwatch::simulation
