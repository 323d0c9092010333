#include "actors/execution/worker_sessions.hpp"
#include "actors/seams/actor_list.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

/// Offers slots for waiting claims, and hands out the attempts that start in them.
namespace overwatch {

namespace {

// A task comes only once a claim has asked for it.
constexpr milliseconds shortest_wait{200};

// The sessions are the only worker of each of their pools.
constexpr uint64_t sessions_worker_number = 1;

} // namespace

void worker_sessions_state::start_pool(const session& x, const std::string& task_type, service& served) {
  auto options = options_.pool;
  options.task_type = task_type;
  options.node = options_.node;
  options.name = x.id; // other programs on this node may serve the type, too
  options.slots = 0;   // it offers what claims ask for
  options.subsystems = x.subsystems;
  options.capacity = x.capacity;
  options.handler.options.description = "attached worker " + x.what.name;
  options.handler.options.blocking = true;
  options.gives_all = true; // what comes too late for a claim is parked, and then given back
  // The sessions end an attempt that ignores a stop: they withdraw its slot in the same message.
  options.stop_grace = task_limits::max_timeout;
  options.make_worker = [sessions = self_->address()](caf::actor_system&, uint64_t, const pool_actor&) {
    return caf::actor_cast<worker_actor>(sessions);
  };
  actor_role role{"pool", options.task_type};
  served.pool = listed(self_, self_->spawn<caf::monitored>(pool, std::move(options), journal_), std::move(role));
  pools_[served.pool.address()] = served.pool;
  sessions_by_pool_[served.pool.id()] = x.id;
  if (keeper_)
    self_->send(served.pool, caf::subscribe_atom::value, keeper_);
  for (const auto& [partition, leader] : leaders_)
    self_->send(served.pool, leader);
}

// Outcomes and the number of slots go in one message. A freed slot is then refilled in the same log entry if a claim
// waits for it, and not at all otherwise.
void worker_sessions_state::update_pools(session& x) {
  auto limit = offer_limit(x);
  examined_ += x.active.size();
  for (auto& [type, served] : x.active) {
    auto wanted = served.unserved;
    for (const auto& claim : served.claims)
      wanted = std::min(wanted + claim.limit, worker_limits::slots);
    wanted = std::min(wanted, limit + static_cast<uint32_t>(served.parked.size()));
    auto slots = served.claimed + std::min(wanted, served.slots - std::min(served.slots, served.claimed));
    if (!served.ended.empty())
      self_->send(served.pool, attempts_done{sessions_worker_number, std::exchange(served.ended, {}), slots});
    else if (slots != served.offered)
      self_->send(served.pool, caf::update_atom::value, slots);
    served.offered = slots;
  }
}

void worker_sessions_state::add_claims(session& x, const exchange_ptr& request) {
  auto time = self_->clock().now();
  auto until = time + std::min(std::max(request->request.wait, shortest_wait), x.lease * 2 / 3);
  ++request->missing;
  for (const auto& [wanted, limit] : request->request.claims) {
    auto& [type, served] = *(wanted.empty() ? x.services.begin() : x.services.try_emplace(wanted).first);
    if (x.resumed)
      served.slots = std::min(std::max(served.slots, served.claimed + limit), worker_limits::slots);
    if (!served.pool)
      start_pool(x, type, served);
    x.active.try_emplace(type, served);
    served.end_renewal();
    served.claims.push_back({request, limit, time, until, !served.parked.empty()});
  }
}

worker_sessions_state::session* worker_sessions_state::owner_of(caf::actor_id pool) {
  auto i = sessions_by_pool_.find(pool);
  return i == sessions_by_pool_.end() ? nullptr : find(i->second);
}

void worker_sessions_state::park(const work& x, const pool_actor& pool) {
  settle(x.settled);
  auto* session = owner_of(pool.id());
  if (!session || session->leaving || draining_) {
    attempts_done done{sessions_worker_number, {}};
    for (const auto& context : x.attempts)
      done.items.push_back(unclaimed(*context));
    self_->send(pool, std::move(done));
    return;
  }
  for (const auto& context : x.attempts) {
    const auto& type = context->task().task_type;
    auto& served = session->services.at(type);
    session->active.try_emplace(type, served);
    served.parked.emplace_back(context, self_->clock().now());
  }
  hand_out(*session);
}

// Returns false if the attempt must not begin any more, and goes back to the queue instead.
bool worker_sessions_state::take_first_parked(session& x, service& served, sync_reply& reply) {
  auto context = std::move(served.parked.front().first);
  served.parked.pop_front();
  if (context->stopping() || self_->clock().now() >= context->begin_by()) {
    served.ended.push_back(unclaimed(*context));
    return false;
  }
  auto time = options_.pool.clock();
  auto until = self_->clock().now() + x.lease;
  const auto& spec = context->task();
  claimed_attempt given;
  given.task.spec = {context, &spec};
  given.task.payload = context->shared_payload();
  given.fence = context->fence();
  given.limit = spec.timeout;
  if (spec.deadline)
    given.limit =
      std::clamp(std::chrono::duration_cast<milliseconds>(*spec.deadline - time), milliseconds{0}, given.limit);
  given.parents = context->parents();
  reply.attempts.push_back(std::move(given));
  attempt_name which{spec.id, context->fence()};
  auto& claimed = attempts_[which];
  claimed.context = context;
  claimed.session = x.id;
  claimed.claimed_at = time;
  claimed.until = until;
  x.attempts.insert(which);
  x.until = std::max(x.until, until); // the worker counts this lease from now
  ++served.claimed;
  ++served.started;
  return true;
}

void worker_sessions_state::take_parked(session& x, service& served, uint32_t limit, sync_reply& reply) {
  while (!served.parked.empty() && limit > 0 && served.claimed < served.slots)
    if (take_first_parked(x, served, reply))
      --limit;
}

void worker_sessions_state::flush() {
  open_postponed();
  if (std::exchange(hands_out_later_, false))
    for (auto& [id, session] : sessions_)
      hand_out(session);
}

// All waiting claims share one timer, because each timer wakes the clock's thread twice.
void worker_sessions_state::hand_out_later() {
  if (!std::exchange(hands_out_later_, true))
    self_->delayed_send(self_, options_.look_interval, caf::flush_atom::value);
}

void worker_sessions_state::hand_out(session& x) {
  if (x.is_bounded()) {
    hand_out_by_priority(x);
    update_pools(x);
    return;
  }
  for (auto& [type, served] : x.active) {
    while (!served.parked.empty() && !served.claims.empty()) {
      auto first = served.claims.front();
      auto wanted = std::min(first.limit, served.slots - std::min(served.slots, served.claimed));
      if (served.parked.size() < wanted) {
        look_for_more(type, served);
        break;
      }
      if (wanted == 0)
        break;
      answer_claim(x, first.of);
    }
  }
  update_pools(x);
}

// With what is parked for any of its task types. A worker with a concurrency has got its attempts already. It renews
// its claim at once, so the offers of its pools stay as they are meanwhile.
void worker_sessions_state::answer_claim(session& x, exchange_ptr request) {
  auto is_own = [&](const waiting_claim& claim) { return claim.of == request; };
  auto is_over = false;
  for (auto& [type, served] : x.active)
    if (auto claim = std::find_if(served.claims.begin(), served.claims.end(), is_own); claim != served.claims.end()) {
      if (x.is_bounded()) {
        served.unserved = claim->limit;
        served.renew_by = self_->clock().now() + options_.keep_unclaimed;
      } else {
        take_parked(x, served, claim->limit, request->reply);
      }
      is_over = claim->until <= self_->clock().now();
    }
  if (request->reply.attempts.empty() && !is_over)
    return; // they were to stop
  for (auto& [type, served] : x.active)
    served.claims.erase(std::remove_if(served.claims.begin(), served.claims.end(), is_own), served.claims.end());
  count_down(request);
}

// A sync may have outcomes to report, so it never gets the error.
void worker_sessions_state::drop_claims(session& x, const caf::error& why) {
  std::vector<exchange_ptr> dropped;
  for (auto& [type, served] : x.active) {
    served.end_renewal();
    for (auto& claim : std::exchange(served.claims, {}))
      if (std::find(dropped.begin(), dropped.end(), claim.of) == dropped.end())
        dropped.push_back(std::move(claim.of));
  }
  for (const auto& request : dropped) {
    if (why && !request->is_sync)
      refuse(*request, why);
    count_down(request);
  }
}

// What starts together does not arrive together: one attempt waits for its snapshot, another for leave to begin.
void worker_sessions_state::look_for_more(const std::string& task_type, service& served) {
  if (std::exchange(served.looks_for_more, true))
    return;
  auto decide = [this, task_type, asked_pool = served.pool.id()](const pool_status& pool) {
    auto* owner = owner_of(asked_pool);
    if (!owner)
      return;
    auto& asked = owner->services.at(task_type);
    asked.looks_for_more = false;
    if (asked.parked.empty() || asked.claims.empty())
      return;
    if (more_may_come(asked, pool)) {
      hand_out_later();
      return;
    }
    answer_claim(*owner, asked.claims.front().of);
    hand_out(*owner);
  };
  self_->request(served.pool, caf::infinite, pools_request{}).then(decide, [decide](const caf::error&) { decide({}); });
}

bool worker_sessions_state::more_may_come(const service& served, const pool_status& pool) const {
  const auto& claim = served.claims.front();
  auto waited = self_->clock().now() - std::max(claim.since, served.parked.front().second);
  auto has_more = pool.busy + pool.waiting > served.claimed + served.parked.size();
  auto from_others = claim.came_later || leaders_.size() > 1;
  return (has_more && waited < options_.gather_limit) || (from_others && waited < options_.spread_limit);
}

// A parked attempt that nobody waits for, or that must stop, goes back to the queue. Claims end with their wait.
void worker_sessions_state::watch_claims(session& x, time_point time) {
  for (auto i = x.active.begin(); i != x.active.end();)
    i = i->second.is_idle() ? x.active.erase(i) : std::next(i);
  std::vector<exchange_ptr> over;
  for (auto& [type, served] : x.active) {
    if (served.renew_by <= time)
      served.end_renewal();
    for (auto i = served.parked.begin(); i != served.parked.end();)
      if (i->first->stopping() || time - i->second >= parking_limit(x, served, i->first->task())) {
        served.ended.push_back(unclaimed(*i->first));
        i = served.parked.erase(i);
      } else {
        ++i;
      }
    for (const auto& claim : served.claims)
      if (claim.until <= time && std::find(over.begin(), over.end(), claim.of) == over.end())
        over.push_back(claim.of);
  }
  for (const auto& request : over)
    answer_claim(x, request);
  if (x.is_bounded()) // a lost attempt may have freed a slot
    hand_out_by_priority(x);
}

} // namespace overwatch
