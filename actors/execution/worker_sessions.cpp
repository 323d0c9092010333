#include "actors/execution/worker_sessions.hpp"
#include "messages/front_bytes.hpp"
#include "messages/worker_identity.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <cstdio>

/// Registration, departure and listing of attached workers.
namespace overwatch {

namespace {

namespace limits = worker_limits;

constexpr size_t max_listed_workers = 1'000;

// After a restart all workers register at once. Beyond this many new pools, other requests get a turn first.
constexpr size_t max_recent_pools = 100;

constexpr auto retirement_limit = std::chrono::seconds{86'400}; // longer than what is claimed should take

failure check_session_text(const std::string& field, const std::string& text, size_t low, size_t high) {
  if (text.size() >= low && text.size() <= high)
    return {};
  return {ec::invalid, field,
          "has " + std::to_string(text.size()) + " bytes; " + std::to_string(low) + " to " + std::to_string(high) +
            " are allowed"};
}

failure check_subsystems(const std::vector<std::string>& subsystems) {
  if (subsystems.size() > limits::subsystems)
    return {ec::invalid, "/subsystems",
            std::to_string(subsystems.size()) + " subsystems; a worker can list at most " +
              std::to_string(limits::subsystems) + ", or none to serve all"};
  for (size_t i = 0; i < subsystems.size(); ++i)
    if (auto fault = check_session_text("/subsystems/" + std::to_string(i), subsystems[i], 1, task_limits::label_bytes))
      return fault;
  return {};
}

failure check_terms(const attach_request& x) {
  if (x.lease.count() != 0 && (x.lease < limits::min_lease || x.lease > limits::max_lease))
    return {ec::invalid, "/lease", std::to_string(x.lease.count()) + " ms is not between 1 s and 1 h"};
  if (x.prefetch > limits::prefetch)
    return {ec::invalid, "/prefetch",
            std::to_string(x.prefetch) + " is not between 0 and " + std::to_string(limits::prefetch)};
  if (x.capacity.concurrency > limits::slots)
    return {ec::invalid, "/concurrency",
            std::to_string(x.capacity.concurrency) + " is not between 1 and " + std::to_string(limits::slots)};
  if (auto fault = check_session_text("/host", x.host, 0, limits::host_bytes))
    return fault;
  if (!x.version.empty() && !is_worker_version(x.version))
    return {ec::invalid, "/version",
            '"' + x.version + "\" is not a valid version: use " + std::string{worker_version_rule}};
  const auto& labels = x.capacity.labels;
  if (labels.size() > task_limits::list_entries)
    return {ec::invalid, "/labels",
            std::to_string(labels.size()) + " labels; at most " + std::to_string(task_limits::list_entries) +
              " are allowed"};
  for (const auto& [name, value] : labels) {
    if (auto fault = check_session_text("/labels", name, 1, task_limits::label_bytes))
      return fault;
    if (auto fault = check_session_text("/labels/" + name, value, 0, task_limits::label_bytes))
      return fault;
  }
  return {};
}

failure check_registration(const register_worker_request& x) {
  if (auto fault = check_session_text("/name", x.name, 1, limits::name_bytes))
    return fault;
  if (auto fault = check_session_text("/address", x.address, 0, limits::address_bytes))
    return fault;
  if (x.types.empty() || x.types.size() > limits::task_types)
    return {ec::invalid, "/types",
            std::to_string(x.types.size()) + " task types; a worker serves 1 to " + std::to_string(limits::task_types)};
  std::set<std::string> seen;
  for (const auto& type : x.types) {
    auto field = "/types/" + type.task_type.substr(0, task_limits::type_bytes);
    if (!is_task_type(type.task_type))
      return {ec::invalid, field, "is not a valid task type: use 1 to 64 characters of a-z, 0-9, '_', '.', '-'"};
    if (type.slots < 1 || type.slots > limits::slots)
      return {ec::invalid, field,
              std::to_string(type.slots) + " slots; 1 to " + std::to_string(limits::slots) + " are allowed"};
    if (!seen.insert(type.task_type).second)
      return {ec::invalid, field, "is listed twice"};
  }
  return {};
}

worker_identity identity_of_registration(const attach_request& x) {
  const auto& worker = x.registration.worker;
  const auto in_address = identity_in_address(worker.address);
  return {worker.name, x.host.empty() ? std::string{front_bytes(in_address.host, limits::host_bytes)} : x.host,
          x.version.empty() ? in_address.version : x.version, x.declarations};
}

} // namespace

caf::error worker_sessions_state::refuse_stopping() {
  return make_error(ec::unavailable, "this node is stopping; register at another node, or try again after the restart");
}

caf::error worker_sessions_state::refuse_unknown(const std::string& id) {
  return make_error(ec::not_found,
                    "no worker \"" + id.substr(0, 256) + "\" is registered at this node; register again");
}

caf::error worker_sessions_state::refuse_drained() const {
  return make_error(ec::unavailable, "node " + options_.node + " is drained; register at another node");
}

worker_sessions_state::~worker_sessions_state() {
  for (const auto& [address, pool] : pools_)
    caf::anon_send_exit(pool, caf::exit_reason::user_shutdown);
}

void worker_sessions_state::set_up(pointer self, worker_sessions_options options, gateway_actor front,
                                   journal_actor journal) {
  self_ = self;
  options_ = std::move(options);
  front_ = std::move(front);
  journal_ = std::move(journal);
  random_.seed(options_.seed);
}

worker_sessions_state::session* worker_sessions_state::find(const std::string& id) {
  auto i = sessions_.find(id);
  return i == sessions_.end() ? nullptr : &i->second;
}

// -- coming and going ------------------------------------------------------------

// A program inside this node has nothing to fail over to.
bool worker_sessions_state::ends_with_node(const register_worker_request& x) const {
  return x.program && x.program->node() == self_->node();
}

caf::result<worker_registration> worker_sessions_state::add(const attach_request& x) {
  if (draining_)
    return refuse_stopping();
  const auto& [worker, subsystems] = x.registration;
  for (const auto& fault : {check_registration(worker), check_subsystems(subsystems), check_terms(x)})
    if (fault)
      return make_error(fault);
  auto promise = self_->make_response_promise<worker_registration>();
  if (ends_with_node(worker))
    declare_types(x, promise);
  else if (no_partition_has_leader())
    promise.deliver(refuse_leaderless());
  else
    check_drained([this, x = x, promise]() mutable {
      if (keeper_) // with several partitions, no scheduler knows which slots are free
        x.prefetch = 0;
      if (drained_)
        promise.deliver(refuse_drained());
      else
        declare_types(x, promise);
    });
  return promise;
}

void worker_sessions_state::check_drained(std::function<void()> then) {
  next_drain_check_ = self_->clock().now() + options_.drain_check;
  self_->request(front_, options_.drain_check, cluster_request{})
    .then(
      [this, then](const cluster_status& cluster) {
        auto is_own_and_drained = [this](const auto& x) { return x.node == options_.node && x.draining; };
        auto takes_workers = [](const auto& x) { return x.up && !x.draining; };
        const auto& nodes = cluster.nodes;
        drained_ = std::any_of(nodes.begin(), nodes.end(), is_own_and_drained) &&
                   std::any_of(nodes.begin(), nodes.end(), takes_workers);
        then();
      },
      [then](const caf::error&) { then(); }); // the previous result stays in force
}

void worker_sessions_state::declare_types(const attach_request& x,
                                          caf::typed_response_promise<worker_registration> promise) {
  settings_request declared{{}, true};
  for (const auto& type : x.registration.worker.types)
    if (options_.task_types.count(type.task_type) == 0)
      declared.set["task_types." + type.task_type] = "1";
  if (declared.set.empty()) {
    open(x, promise);
    return;
  }
  self_->request(front_, options_.request_timeout, std::move(declared))
    .then([this, x, promise](const settings_reply&) { open(x, promise); },
          [promise](caf::error& error) mutable { promise.deliver(std::move(error)); });
}

void worker_sessions_state::open(const attach_request& x, caf::typed_response_promise<worker_registration> promise) {
  if (const auto count = sessions_.size() + postponed_.size(); count >= options_.max_sessions) {
    promise.deliver(make_error(ec::overloaded, std::to_string(count) + " workers are attached to node " +
                                                 options_.node + " (setting workers.max); try another node"));
    return;
  }
  const auto& [worker, subsystems] = x.registration;
  if (worker.types.size() > 1 && recent_pools_ >= max_recent_pools) {
    postponed_.emplace_back(x, std::move(promise));
    return;
  }
  auto lease = x.lease.count() > 0 ? x.lease : options_.lease;
  char text[17];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(random_()));
  auto id = options_.node + ':' + prefetch_marker(x.prefetch) + text;
  auto is_restricted = !subsystems.empty() || !x.capacity.empty() || x.capacity.concurrency > 0;
  if (!ends_with_node(worker))
    id += identity_marker(identity_of_registration(x)) + key_marker(x.key_tag) + id_suffix_of({lease, is_restricted});
  auto& session = sessions_[id];
  session.id = id;
  session.what = worker;
  session.subsystems = subsystems;
  session.capacity = x.capacity;
  session.lease = lease;
  session.until = self_->clock().now() + lease;
  auto most_slots = session.is_bounded() ? x.capacity.concurrency : limits::slots;
  for (const auto& type : worker.types)
    session.services[type.task_type].slots = std::min(type.slots, most_slots) + x.prefetch;
  // The scheduler must know all its types before the first claim, or tasks of the others would step aside at locks.
  // Its pools also show the leader which declarations are in force.
  if (session.services.size() > 1 || !x.declarations.empty()) {
    for (auto& [task_type, served] : session.services)
      start_pool(session, task_type, served);
    if (std::exchange(recent_pools_, recent_pools_ + session.services.size()) == 0)
      self_->delayed_send(self_, options_.look_interval, caf::flush_atom::value);
  }
  if (worker.program)
    self_->monitor(caf::actor_cast<caf::actor>(worker.program));
  keep_ticking();
  promise.deliver(worker_registration{id, lease});
}

void worker_sessions_state::open_postponed() {
  for (recent_pools_ = 0; !postponed_.empty() && recent_pools_ < max_recent_pools;) {
    auto [request, promise] = std::move(postponed_.front());
    postponed_.pop_front();
    if (draining_)
      promise.deliver(refuse_stopping());
    else
      open(request, std::move(promise));
  }
}

void worker_sessions_state::actor_down(const caf::down_msg& x) {
  if (pools_.erase(x.source) > 0) {
    self_->quit(x.reason);
    return;
  }
  for (const auto& [partition, leader] : leaders_)
    if (leader.scheduler && leader.scheduler->address() == x.source)
      for (const auto& [address, pool] : pools_)
        self_->send(pool, leader_in_sight{partition, nullptr});
  program_down(x.source);
}

// Only the connection may be gone. The program then relies on the full lease of attempts that must not run twice.
void worker_sessions_state::program_down(const caf::actor_addr& program) {
  auto until = self_->clock().now() + options_.gone_after;
  for (auto& [id, x] : sessions_) {
    if (!x.what.program || caf::actor_cast<caf::actor_addr>(x.what.program) != program)
      continue;
    x.until = std::min(x.until, until);
    for (const auto& which : x.attempts) {
      auto& held = attempts_.at(which);
      if (must_not_run_twice(held.context->task()))
        x.until = std::max(x.until, held.until);
      else
        held.until = std::min(held.until, until);
    }
    drop_claims(x); // their answers would reach nobody
    update_pools(x);
  }
}

caf::result<leave_reply> worker_sessions_state::leave(const leave_request& x) {
  auto* session = find(x.worker);
  if (!session)
    return refuse_unknown(x.worker);
  session->leaving = true;
  drop_claims(*session);
  give_back_all(*session);
  leave_reply reply{static_cast<uint32_t>(session->attempts.size())};
  if (reply.running == 0)
    close(x.worker);
  return reply;
}

// Its lease has ended, or it has left and nothing of it runs.
void worker_sessions_state::close(const std::string& id) {
  auto i = sessions_.find(id);
  auto& session = i->second;
  drop_claims(session, refuse_unknown(id));
  while (!session.attempts.empty())
    give_up(session, attempt_name{*session.attempts.begin()}, violation::lost,
            "worker " + session.what.name + " (" + id + ") sent no heartbeat for " +
              std::to_string(session.lease.count() / 1000) + " s or lost its connection");
  give_back_all(session);
  for (auto& [type, served] : session.services)
    if (served.pool) {
      sessions_by_pool_.erase(served.pool.id());
      retire(served.pool);
    }
  sessions_.erase(i);
}

// What it has still to say to the scheduler comes first.
void worker_sessions_state::retire(const pool_actor& pool) {
  auto leave = [this, pool](const drain_reply&) {
    pools_.erase(pool.address());
    self_->demonitor(pool.address());
    self_->send_exit(pool, caf::exit_reason::user_shutdown);
  };
  // An error means that it drains already, because the node stops.
  self_->request(pool, retirement_limit, drain_request{}).then(leave, [](const caf::error&) {});
}

// The attempts of a worker in another process continue, and their leases decide as after a crash of this node.
caf::result<drain_reply> worker_sessions_state::drain(const drain_request& x) {
  draining_ = true;
  struct sum {
    caf::typed_response_promise<drain_reply> promise;
    drain_reply reply;
    size_t missing = 1;
    void count_down() {
      if (--missing == 0)
        promise.deliver(reply);
    }
  };
  auto all = std::make_shared<sum>();
  all->promise = self_->make_response_promise<drain_reply>();
  for (auto& [id, session] : sessions_) {
    drop_claims(session, refuse_stopping());
    give_back_all(session);
    std::map<std::string, outliving_attempts> outliving; // by task type
    if (!ends_with_node(session.what))
      for (const auto& which : session.attempts)
        outliving[attempts_.at(which).context->task().task_type].ids.push_back(which.id);
    for (auto& [type, served] : session.services) {
      if (!served.pool)
        continue;
      self_->send(caf::actor_cast<pool_interface>(served.pool), std::move(outliving[type]));
      ++all->missing;
      self_->request(served.pool, x.limit + retirement_limit, x)
        .then(
          [all](const drain_reply& reply) {
            all->reply.finished += reply.finished;
            all->reply.requeued += reply.requeued;
            all->count_down();
          },
          [all](const caf::error&) { all->count_down(); });
    }
  }
  all->count_down();
  return all->promise;
}

void worker_sessions_state::join(const leader_in_sight& x) {
  if (const auto before = std::exchange(leaders_[x.partition], x).scheduler)
    self_->demonitor(before->address());
  if (x.scheduler)
    self_->monitor(caf::actor_cast<caf::actor>(x.scheduler));
  if (x.scheduler)
    leaderless_since_.erase(x.partition);
  else
    leaderless_since_.try_emplace(x.partition, self_->clock().now());
  pursue_reports();
  for (auto& [id, session] : sessions_) {
    if (session.is_bounded()) // its `offer_limit` depends on the number of partitions
      update_pools(session);
    for (auto& [type, served] : session.services)
      if (served.pool)
        self_->send(served.pool, x);
  }
}

void worker_sessions_state::share_slots(caf::strong_actor_ptr keeper) {
  keeper_ = std::move(keeper);
  for (auto& [id, session] : sessions_)
    for (auto& [type, served] : session.services)
      if (served.pool)
        self_->send(served.pool, caf::subscribe_atom::value, keeper_);
}

// -- looking ---------------------------------------------------------------------

pools_reply worker_sessions_state::pools() const {
  pools_reply reply;
  for (const auto& [id, session] : sessions_)
    for (const auto& [type, served] : session.services) {
      pool_status x;
      x.task_type = type;
      x.node = options_.node;
      x.description = "attached worker " + session.what.name + describe_subsystems(session.subsystems);
      x.slots = served.slots - (session.resumed ? 0 : prefetch_of(id));
      x.busy = std::min(served.claimed, x.slots);
      x.waiting = static_cast<uint32_t>(served.parked.size()) + served.claimed - x.busy;
      x.started = served.started;
      x.worker = id;
      x.address = session.what.address;
      reply.pools.push_back(std::move(x));
    }
  return reply;
}

workers_reply worker_sessions_state::workers() const {
  workers_reply reply;
  for (const auto& [id, session] : sessions_)
    for (const auto& [type, served] : session.services) {
      if (reply.workers.size() >= max_listed_workers)
        return reply;
      worker_status x;
      x.id = id;
      x.task_type = type;
      x.node = options_.node;
      x.completed = served.completed;
      x.failed = served.failed;
      x.name = session.what.name;
      x.address = session.what.address;
      x.slots = served.slots - (session.resumed ? 0 : prefetch_of(id));
      x.running = served.claimed;
      x.busy = served.claimed > 0;
      for (const auto& which : session.attempts)
        if (const auto& attempt = attempts_.at(which);
            attempt.context->task().task_type == type && (!x.since || attempt.claimed_at < *x.since)) {
          x.task = which.id;
          x.since = attempt.claimed_at;
        }
      reply.workers.push_back(std::move(x));
    }
  return reply;
}

subsystems_reply worker_sessions_state::subsystems() const {
  subsystems_reply reply;
  for (const auto& [id, session] : sessions_)
    reply.subsystems.insert(session.subsystems.begin(), session.subsystems.end());
  return reply;
}

// -- the actor -------------------------------------------------------------------

worker_sessions_actor::behavior_type worker_sessions(worker_sessions_state::pointer self,
                                                     worker_sessions_options options, gateway_actor front,
                                                     journal_actor journal) {
  self->state.set_up(self, std::move(options), std::move(front), std::move(journal));
  self->set_down_handler([=](const caf::down_msg& x) { self->state.actor_down(x); });
  return {
    [=](const register_worker_request& x) {
      return self->state.add({{x, {}}});
    },
    [=](const register_for_subsystems_request& x) { return self->state.add({x}); },
    [=](const attach_request& x) { return self->state.add(x); },
    [=](const claim_request& x) { return self->state.claim(x); },
    [=](const heartbeat_request& x) { return self->state.heartbeat(x); },
    [=](finish_request& x) { return self->state.finish(x); },
    [=](const leave_request& x) { return self->state.leave(x); },
    [=](sync_request& x) { return self->state.sync(x); },
    [=](const pools_request&) { return self->state.pools(); },
    [=](const workers_request&) { return self->state.workers(); },
    [=](const subsystems_request&) { return self->state.subsystems(); },
    [=](const leader_in_sight& x) { self->state.join(x); },
    [=](caf::subscribe_atom, const caf::strong_actor_ptr& keeper) { self->state.share_slots(keeper); },
    [=](const drain_request& x) { return self->state.drain(x); },
    [=](const work& x) { self->state.park(x, caf::actor_cast<pool_actor>(self->current_sender())); },
    [=](const stop_attempt& x) { self->state.begin_stop(x); },
    [=](const settled_batch& x) { self->state.settle(x); },
    [=](caf::flush_atom) { self->state.flush(); },
    [=](caf::tick_atom) { self->state.tick(); },
  };
}

worker_sessions_actor spawn_worker_sessions(caf::actor_system& system, worker_sessions_options options,
                                            gateway_actor front, journal_actor journal) {
  return system.spawn(worker_sessions, std::move(options), std::move(front), std::move(journal));
}

} // namespace overwatch
