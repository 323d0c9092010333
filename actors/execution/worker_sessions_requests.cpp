#include "actors/execution/worker_sessions.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

/// Claim, heartbeat and finish are special cases of a sync. Each request renews its attempts first, which may need the
/// leaders and may fail; only then are its outcomes and claims processed.
namespace overwatch {

namespace {

stop_reason reason_of(cancellation::cause cause) {
  switch (cause) {
  case cancellation::cause::timeout:
    return stop_reason::timeout;
  case cancellation::cause::deadline:
    return stop_reason::deadline;
  case cancellation::cause::shutdown:
    return stop_reason::shutdown;
  case cancellation::cause::stale:
    return stop_reason::stale;
  case cancellation::cause::none:
  case cancellation::cause::cancelled:
  case cancellation::cause::gate:
    break;
  }
  return stop_reason::cancelled;
}

caf::error check_request_size(const sync_request& x) {
  auto count = std::max(x.outcomes.size(), x.running.size());
  if (count <= worker_limits::attempts)
    return {};
  return make_error(ec::too_large,
                    std::to_string(count) + " attempts in one request; at most " +
                      std::to_string(worker_limits::attempts) + " are allowed: split the request",
                    "/attempts");
}

} // namespace

template <class Reply, class Convert>
worker_sessions_state::exchange_ptr
worker_sessions_state::begin_exchange(sync_request x, caf::typed_response_promise<Reply> promise, Convert convert) {
  auto result = std::make_shared<exchange>();
  auto terms = failover_terms_of(x.worker);
  result->reply.lease = terms ? terms->lease : options_.lease;
  if (auto* session = find(x.worker)) {
    result->reply.lease = session->lease;
    session->until = self_->clock().now() + session->lease;
  }
  result->request = std::move(x);
  result->done = [promise, convert](caf::expected<sync_reply> reply) mutable {
    if (reply)
      promise.deliver(convert(*reply));
    else
      promise.deliver(std::move(reply.error()));
  };
  return result;
}

caf::result<claim_reply> worker_sessions_state::claim(const claim_request& x) {
  auto promise = self_->make_response_promise<claim_reply>();
  auto request = begin_exchange({x.worker, {}, {}, {{x.task_type, x.limit}}, x.wait}, promise, [](sync_reply& y) {
    return claim_reply{std::move(y.attempts), std::move(y.stops)};
  });
  if (!find(x.worker) && failover_terms_of(x.worker))
    resume(request);
  else
    take_outcomes_and_claims(request);
  return promise;
}

caf::result<heartbeat_reply> worker_sessions_state::heartbeat(const heartbeat_request& x) {
  if (!find(x.worker) && !failover_terms_of(x.worker))
    return refuse_unknown(x.worker);
  auto promise = self_->make_response_promise<heartbeat_reply>();
  take_heartbeats(begin_exchange({x.worker, {}, x.attempts}, promise, [](sync_reply& y) {
    return heartbeat_reply{y.lease, std::move(y.stops)};
  }));
  return promise;
}

caf::result<finish_reply> worker_sessions_state::finish(finish_request& x) {
  sync_request request{x.worker};
  for (auto& how : x.attempts)
    request.outcomes.push_back({std::move(how)});
  if (auto error = check_request_size(request))
    return error;
  auto promise = self_->make_response_promise<finish_reply>();
  take_outcomes_and_claims(
    begin_exchange(std::move(request), promise, [](sync_reply& y) { return finish_reply{std::move(y.receipts)}; }));
  return promise;
}

caf::result<sync_reply> worker_sessions_state::sync(sync_request& x) {
  auto promise = self_->make_response_promise<sync_reply>();
  auto request = begin_exchange(std::move(x), promise, [](sync_reply& y) { return std::move(y); });
  request->is_sync = true;
  if (auto error = check_claims(*request))
    refuse(*request, std::move(error));
  else
    take_heartbeats(request);
  return promise;
}

// Released workers stop their attempts when they get `not_found`, so a claim gets it only if none would be lost.
caf::error worker_sessions_state::check_claims(const exchange& x) {
  const auto& request = x.request;
  if (request.claims.empty())
    return {};
  const auto* session = find(request.worker);
  if (!session) // a node that is cut off cannot know whether another one has it
    return leaderless_since_.empty() ? refuse_unknown(request.worker) : refuse_leaderless();
  if (draining_ && !x.is_sync)
    return refuse_stopping();
  auto can_move = x.is_sync || (session->attempts.empty() && !session->resumed);
  if (draining_ || (drained_ && can_move && failover_terms_of(request.worker)))
    return make_error(ec::not_found, "node " + options_.node + " is stopping or drained; register at another node");
  for (const auto& [type, limit] : request.claims) {
    auto field = "/claim/" + type.substr(0, task_limits::type_bytes);
    auto is_served = session->services.contains(type) || (type.empty() && session->services.size() == 1);
    auto may_be_added = session->resumed && is_task_type(type) && session->services.size() < worker_limits::task_types;
    if (!is_served && !may_be_added)
      return make_error(ec::invalid,
                        "this worker did not register for \"" + type + "\"; claim one of its registered task types",
                        x.is_sync ? field : "/task_type");
    if (limit < 1 || limit > worker_limits::claim)
      return make_error(ec::invalid,
                        std::to_string(limit) + " is not between 1 and " + std::to_string(worker_limits::claim),
                        x.is_sync ? field : "/limit");
    if (type.empty() && request.claims.size() > 1)
      return make_error(ec::invalid, "set the task type of each claim", field);
  }
  if (request.wait.count() < 0 || request.wait > worker_limits::wait)
    return make_error(ec::invalid, std::to_string(request.wait.count()) + " ms is not between 0 and 60 s", "/wait");
  if (session->leaving)
    return make_error(ec::conflict, "this worker has deregistered; register again");
  if (no_partition_has_leader())
    return refuse_leaderless();
  return {};
}

void worker_sessions_state::take_heartbeats(const exchange_ptr& x) {
  const auto& request = x->request;
  if (auto error = check_request_size(request)) {
    refuse(*x, std::move(error));
    return;
  }
  const auto* session = find(request.worker);
  std::vector<const attempt_beat*> elsewhere;
  for (const auto& beat : request.running) {
    attempt_name which{beat.id, beat.fence};
    auto known = attempts_.find(which);
    if (session && session->attempts.contains(which))
      known->second.until = session->until;
    else if (known != attempts_.end() ? !known->second.how : !settled_.contains(which))
      elsewhere.push_back(&beat); // otherwise its outcome has overtaken the heartbeat
  }
  // Without a leader the renewal may be void. A released worker does not time its lease, so it has to get its stops.
  auto must_get_stops = !x->is_sync && session && !session->stopping.empty();
  if (!request.running.empty() && partitions_without_leader() > 0 && !must_get_stops)
    refuse(*x, refuse_leaderless());
  else if (!elsewhere.empty() || (!session && !x->is_sync))
    renew_at_leaders(x, elsewhere);
  else
    take_outcomes_and_claims(x);
}

void worker_sessions_state::take_outcomes_and_claims(const exchange_ptr& x) {
  if (auto error = check_claims(*x)) {
    refuse(*x, std::move(error));
    return;
  }
  auto& request = x->request;
  auto* session = find(request.worker);
  for (const auto& beat : std::exchange(request.running, {}))
    if (attempt_name which{beat.id, beat.fence}; session && session->attempts.contains(which))
      report(*attempts_.at(which).context, beat);
  if (session && request.withdraw)
    drop_claims(*session);
  // The claims come first, so that the slots which the outcomes free stay offered.
  if (session && !request.claims.empty())
    add_claims(*session, x);
  take_outcomes(x);
  if (auto* remaining = find(request.worker))
    hand_out(*remaining);
  count_down(x);
}

void worker_sessions_state::report(const attempt_context& to, const attempt_beat& beat) {
  auto skipped = beat.lines.size() - std::min(beat.lines.size(), worker_limits::lines);
  for (auto line = beat.lines.begin() + static_cast<std::ptrdiff_t>(skipped); line != beat.lines.end(); ++line)
    to.log(std::min(line->level, log_level::error), line->message, line->data);
  if (beat.percent)
    to.progress(*beat.percent, beat.message);
}

void worker_sessions_state::count_down(const exchange_ptr& x) {
  if (--x->missing > 0 || !x->done)
    return;
  if (const auto* session = find(x->request.worker)) {
    for (const auto& which : session->stopping)
      x->reply.stops.push_back({which.id, which.fence, reason_of(attempts_.at(which).context->stop_cause())});
    add_poisoned(*session, *x);
  }
  std::exchange(x->done, nullptr)(std::move(x->reply));
  x->request = {};
}

// While no leader is in sight, the pools go on timing the attempts. They must learn which handlers have finished, or
// they would end these attempts by their timeouts or leases.
void worker_sessions_state::refuse(exchange& x, caf::error why) {
  if (describe(why).code == ec::unavailable && !check_request_size(x.request))
    keep_outcomes(x);
  if (auto done = std::exchange(x.done, nullptr))
    done(std::move(why));
}

} // namespace overwatch
