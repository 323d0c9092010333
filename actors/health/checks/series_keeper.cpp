#include "actors/health/checks/series_keeper.hpp"

#include "actors/seams/actor_list.hpp"
#include "config/log/log.hpp"
#include "messages/error_code.hpp"
#include "messages/type_ids.hpp"

#include <caf/typed_response_promise.hpp>

#include <algorithm>

namespace overwatch {

namespace {

constexpr auto edge_stays_for = std::chrono::seconds{40}; // after a batch; the next one is due in 30 s
constexpr milliseconds newest_batch_timeout{4'000};

using series_keeper_pointer = series_keeper_actor::stateful_pointer<series_keeper_state>;

series_role series_role_of(const leader_report& x) {
  if (x.node.empty() || x.has_old_format)
    return series_role::offline;
  return x.here ? series_role::leader : series_role::follower;
}

void schedule_series_step(series_keeper_pointer self, bool same_pass) {
  auto& state = self->state;
  state.failed = state.failed && same_pass;
  const auto oldest = self->clock().now() - edge_stays_for;
  for (auto i = state.edges.begin(); !same_pass && i != state.edges.end();)
    i = i->second < oldest ? state.edges.erase(i) : std::next(i);
  self->delayed_send(self, same_pass ? state.options.step_interval : state.options.pass_interval,
                     caf::tick_atom::value);
}

void run_series_step(series_keeper_pointer self) {
  auto& state = self->state;
  auto role = state.failed || !state.options.router ? series_role::offline : state.role;
  auto step = state.store->maintain(state.options.clock(), role);
  if (step.changes.empty()) {
    schedule_series_step(self, step.more);
    return;
  }
  self->request(state.options.router, state.options.commit_timeout, store_series_request{step.changes})
    .then(
      [self, step](const store_series_reply&) {
        self->state.store->acknowledge(step.changes);
        schedule_series_step(self, step.more);
      },
      [self, more = step.more](const caf::error& why) {
        log_line(severity::info, "series", "metric history is not replicated yet; it is kept and will be resent",
                 {{"reason", describe(why).message}});
        self->state.failed = true;
        schedule_series_step(self, more);
      });
}

series_written write_series_batch(series_store& store, const series_batch& x) {
  series_written result;
  if (auto fault = x.samples.empty() ? caf::error{} : store.add(x.samples))
    result.problem = describe(fault).message;
  if (auto fault = x.prune ? store.prune(*x.prune) : caf::error{}; fault && result.problem.empty())
    result.problem = describe(fault).message;
  return result;
}

// An edge node that has just arrived may repeat what it sent to another server. If a server does not respond, the
// samples are stored: counting them twice is better than losing them.
caf::result<series_written> take_series_batch(series_keeper_pointer self, series_batch& x) {
  auto& state = self->state;
  auto first = x.samples.empty() ? nullptr : x.samples.front().batch;
  if (!first || !state.options.router)
    return write_series_batch(*state.store, x);
  const auto now = self->clock().now();
  auto [known, is_new] = state.edges.try_emplace(first->node, now);
  if (now - std::exchange(known->second, now) < edge_stays_for && !is_new)
    return write_series_batch(*state.store, x);
  auto promise = self->make_response_promise<series_written>();
  auto waiting = std::make_shared<series_batch>(std::move(x));
  self->request(state.options.router, newest_batch_timeout, newest_batch_request(*first))
    .then(
      [self, promise, waiting, first](const series_reply& stored) mutable {
        auto newest = timestamp::min();
        for (const auto& point : stored.points)
          newest = std::max(newest, point.time);
        auto is_stored = [&](const series_sample& one) { return one.batch && one.batch->number <= newest; };
        auto& samples = waiting->samples;
        samples.erase(std::remove_if(samples.begin(), samples.end(), is_stored), samples.end());
        if (samples.empty())
          self->state.edges.erase(first->node); // its next batch may be a repeat, too
        promise.deliver(write_series_batch(*self->state.store, *waiting));
      },
      [self, promise, waiting](const caf::error&) mutable {
        promise.deliver(write_series_batch(*self->state.store, *waiting));
      });
  return promise;
}

} // namespace

series_keeper_actor::behavior_type series_keeper(series_keeper_pointer self, std::shared_ptr<series_store> store,
                                                 series_keeper_options options) {
  name_own_thread(self, "metric-history");
  self->state.store = store;
  self->state.options = std::move(options);
  schedule_series_step(self, false);
  return {
    [=](series_batch& x) { return take_series_batch(self, x); },
    [=](const series_request& x) -> caf::result<series_reply> {
      auto found = store->read(x);
      if (!found)
        return std::move(found.error());
      return std::move(*found);
    },
    [=](const series_parts_request& x) { return series_parts_reply{store->read_parts(x.query)}; },
    [=](const leader_report& x) { self->state.role = series_role_of(x); },
    [=](caf::tick_atom) { run_series_step(self); },
  };
}

series_keeper_actor spawn_series_keeper(caf::actor_system& system, bool own_thread, std::shared_ptr<series_store> store,
                                        series_keeper_options options) {
  return own_thread ? system.spawn<caf::detached>(series_keeper, std::move(store), std::move(options))
                    : system.spawn(series_keeper, std::move(store), std::move(options));
}

} // namespace overwatch
