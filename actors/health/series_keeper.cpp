#include "actors/health/series_keeper.hpp"

#include "config/log/log.hpp"
#include "messages/error_code.hpp"
#include "messages/type_ids.hpp"

namespace overwatch {

namespace {

using series_keeper_pointer = series_keeper_actor::stateful_pointer<series_keeper_state>;

series_role series_role_of(const leader_report& x) {
  if (x.node.empty() || x.format < series_format)
    return series_role::offline;
  return x.here ? series_role::leader : series_role::follower;
}

void schedule_series_step(series_keeper_pointer self, bool same_pass) {
  auto& state = self->state;
  state.failed = state.failed && same_pass;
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

} // namespace

series_keeper_actor::behavior_type series_keeper(series_keeper_pointer self, std::shared_ptr<series_store> store,
                                                 series_keeper_options options) {
  self->state.store = store;
  self->state.options = std::move(options);
  schedule_series_step(self, false);
  return {
    [=](const series_batch& x) {
      series_written result;
      if (auto fault = x.samples.empty() ? caf::error{} : store->add(x.samples))
        result.problem = describe(fault).message;
      if (auto fault = x.prune ? store->prune(*x.prune) : caf::error{}; fault && result.problem.empty())
        result.problem = describe(fault).message;
      return result;
    },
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

} // namespace overwatch
