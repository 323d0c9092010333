#include "actors/execution/worker_sessions.hpp"

#include "messages/worker_identity.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

#include <algorithm>

/// Serves workers whose attempts were claimed at another node, before a restart, or under another registration.
namespace overwatch {

namespace {

template <class Item>
std::map<attempt_name, const Item*> by_attempt(const std::vector<Item>& items) {
  std::map<attempt_name, const Item*> result;
  for (const auto& x : items)
    result[{x.id, x.fence}] = &x;
  return result;
}

} // namespace

size_t worker_sessions_state::partitions_without_leader() const {
  auto limit = self_->clock().now() - options_.leader_patience;
  return static_cast<size_t>(std::count_if(leaderless_since_.begin(), leaderless_since_.end(),
                                           [limit](const auto& x) { return x.second <= limit; }));
}

bool worker_sessions_state::no_partition_has_leader() const {
  auto count = partitions_without_leader();
  return count > 0 && count == leaders_.size();
}

caf::error worker_sessions_state::refuse_leaderless() const {
  return make_error(ec::unavailable, "node " + options_.node +
                                       " cannot reach the leader of a partition; try another node, or try again");
}

// -- requests --------------------------------------------------------------------

void worker_sessions_state::renew_at_leaders(const exchange_ptr& x, const std::vector<const attempt_beat*>& beats) {
  auto may_be_unknown = !x->is_sync && !find(x->request.worker);
  worker_report report{x->request.worker, x->request.limits};
  std::vector<attempt_name> listed;
  for (const auto* beat : beats) {
    listed.push_back({beat->id, beat->fence});
    report.running.attempts.push_back(add_output(report, *beat));
  }
  send_report(std::move(report), [this, x, listed, may_be_unknown](const worker_report_reply& reply, bool complete) {
    auto renewed = by_attempt(reply.renewed);
    auto is_unknown = may_be_unknown && renewed.empty() && reply.task_type.empty();
    if (!complete && (is_unknown || renewed.size() < listed.size())) {
      refuse(*x, refuse_leaderless());
      return;
    }
    if (is_unknown) {
      refuse(*x, refuse_unknown(x->request.worker));
      return;
    }
    for (const auto& which : listed) {
      auto found = renewed.find(which);
      if (found != renewed.end())
        x->reply.lease = std::min(x->reply.lease, found->second->lease);
      if (auto stop = found == renewed.end() ? stop_reason::stale : found->second->stop)
        x->reply.stops.push_back({which.id, which.fence, *stop});
    }
    take_outcomes_and_claims(x);
  });
}

void worker_sessions_state::finish_at_leaders(const exchange_ptr& x, const std::vector<size_t>& positions) {
  worker_report report{x->request.worker, x->request.limits};
  for (auto position : positions) {
    auto& reported = x->request.outcomes[position];
    auto& how = reported.how;
    auto last = add_output(
      report, {how.id, how.fence, reported.percent, reported.progress_message, std::exchange(how.lines, {})});
    auto ends = outcome_of(reported);
    auto& outcome = report.output.ended.outcomes.emplace_back(outcome_for({how.id, how.fence}, ends));
    outcome.requeue = ends.released;
    outcome.execution = how.execution;
    outcome.percent = last.percent;
    outcome.progress = std::move(last.message);
  }
  report.output.pack_delays();
  send_report(std::move(report), [this, x, positions](const worker_report_reply& reply, bool) {
    auto receipts = by_attempt(reply.receipts);
    for (auto position : positions) {
      if (!x->open[position])
        continue;
      const auto& how = x->request.outcomes[position].how;
      auto found = receipts.find({how.id, how.fence});
      if (found == receipts.end()) {
        resolve_by_log({x, position});
      } else if (found->second->accepted) {
        remember(found->first, how.completed);
        resolve({x, position}, {});
      } else {
        resolve({x, position}, outcome_not_wanted(how.id));
      }
    }
  });
}

// A claim of an unknown worker. It should register again, but a released worker would then stop its running attempts.
// While it has any, its session is rebuilt from its id and its claims.
void worker_sessions_state::resume(const exchange_ptr& x) {
  send_report({x->request.worker}, [this, x](const worker_report_reply& reply, bool complete) {
    const auto& id = x->request.worker;
    auto terms = *failover_terms_of(id);
    if (reply.task_type.empty()) {
      refuse(*x, complete ? refuse_unknown(id) : refuse_leaderless());
    } else if (terms.restricted || draining_ || drained_ || sessions_.size() >= options_.max_sessions) {
      refuse(*x, make_error(ec::unavailable, "this worker's registration was lost, and node " + options_.node +
                                               " cannot restore it: register again, or wait until its attempts end"));
    } else {
      auto& session = sessions_[id];
      session.id = id;
      const auto name = identity_of(id).name;
      session.what.name = name.empty() ? "(failed over)" : name;
      session.lease = terms.lease;
      session.until = self_->clock().now() + terms.lease;
      session.resumed = true;
      session.services.try_emplace(reply.task_type);
      keep_ticking();
      take_outcomes_and_claims(x);
    }
  });
}

// This node does not know how much the attempt has logged, so its chunks are appended. Returns the live values.
attempt_progress worker_sessions_state::add_output(worker_report& to, const attempt_beat& beat) const {
  auto limit = options_.pool.output_limit;
  auto collected = std::make_shared<attempt_report>(limit, options_.pool.clock);
  report({nullptr, nullptr, beat.fence, nullptr, collected}, beat);
  while (auto chunk = collected->take_output())
    to.output.chunks.push_back({beat.id, beat.fence.attempt, limit, true, std::move(*chunk)});
  auto live = collected->take();
  return {beat.id, beat.fence, live.has_progress, live.percent, std::move(live.message), std::move(live.lines)};
}

// -- reports to the leaders ------------------------------------------------------

void worker_sessions_state::send_report(worker_report x, report_taker then) {
  auto waiting = std::make_shared<waiting_report>();
  waiting->report = std::move(x);
  waiting->then = std::move(then);
  waiting->until = self_->clock().now() + options_.report_limit;
  reports_.push_back(waiting);
  keep_ticking();
  pursue(waiting);
}

// Ends the report if it can, or sends it to the leaders that have not got it.
void worker_sessions_state::pursue(const report_ptr& x) {
  if (!x->then)
    return;
  const auto& merged = x->merged;
  auto listed = x->report.running.attempts.size() + x->report.output.ended.outcomes.size();
  auto complete = x->answered.size() >= std::max<size_t>({1, leaders_.size(), merged.partitions});
  auto suffices = listed > 0 ? merged.renewed.size() + merged.receipts.size() >= listed : !merged.task_type.empty();
  if (complete || suffices || self_->clock().now() >= x->until) {
    std::exchange(x->then, nullptr)(merged, complete);
    return;
  }
  for (const auto& [number, leader] : leaders_) {
    auto partition = number;
    if (!leader.scheduler || x->answered.contains(partition) ||
        std::exchange(x->asked[partition], leader.scheduler) == leader.scheduler)
      continue;
    self_->request(caf::actor_cast<scheduler_actor>(leader.scheduler), options_.report_limit, x->report)
      .then(
        [this, x, partition](const worker_report_reply& reply) {
          if (!x->answered.insert(partition).second)
            return;
          auto& all = x->merged;
          all.partitions = reply.partitions;
          all.renewed.insert(all.renewed.end(), reply.renewed.begin(), reply.renewed.end());
          all.receipts.insert(all.receipts.end(), reply.receipts.begin(), reply.receipts.end());
          if (all.task_type.empty())
            all.task_type = reply.task_type;
          pursue(x);
        },
        [x, partition](const caf::error&) { x->asked.erase(partition); }); // repeated at the next tick
  }
}

void worker_sessions_state::pursue_reports() {
  for (const auto& x : std::exchange(reports_, {})) { // one that ends may start another
    pursue(x);
    if (x->then)
      reports_.push_back(x);
  }
}

} // namespace overwatch
