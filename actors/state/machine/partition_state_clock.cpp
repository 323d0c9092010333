#include "actors/state/log/command_replies.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/values/wait_reason.hpp"

#include <algorithm>
#include <utility>

/// How the state goes on when the clock of its leaders is corrected: `wrong_clock.hpp` says what that means.
namespace overwatch {

// A leader says what it saw of its own clock. Between two leaders, and over a restart, there is only the time of their
// entries.
std::optional<clock_step> partition_state::step_of(const command_batch& batch) const {
  if (context_.format < clock_format || batch.commands.empty())
    return std::nullopt;
  const auto& first = batch.commands.front();
  if (const auto* said = std::get_if<clock_command>(&first))
    return said->step;
  return std::holds_alternative<lead_command>(first) ? step_over_gap(context_.now(), batch.time) : std::nullopt;
}

void partition_state::follow_clock(const command_batch& batch, applied_entry& out) {
  auto step = step_of(batch);
  if (!step) {
    context_.totals.last_time = std::max(context_.now(), batch.time);
    return;
  }
  context_.totals.last_time = batch.time;
  context_.totals.clock = clock();
  context_.totals.clock->add(*step);
  out.clock = context_.totals.clock;
  for (const auto& reason : admission_.parked_reasons()) // it is said anew when there is a token
    if (wait_reason::from_text(reason).cause == wait_cause::rate)
      out.freed.push_back(reason);
}

command_result partition_state::run(const clock_command& x, applied_entry& out) {
  if (!x.step && context_.totals.clock) {
    context_.totals.clock->settled = true;
    out.clock = context_.totals.clock;
  }
  return {};
}

command_result partition_state::run(const move_times_command& x, task_entry& task, applied_entry& out) {
  auto& state = task.state;
  auto spec = std::make_shared<task_spec>(*task.spec);
  auto old_rank = parked_rank(*spec, state);
  auto keep_slots = context_.format >= kept_slots_format;
  if (is_terminal(state.status) || !move_times(clock().newest, context_.now(), *spec, state, keep_slots))
    return accepted(x.id, state.status);
  auto old = std::exchange(task.spec, std::move(spec));
  admission_.change_rank(task, old->importance, old_rank);
  admission_.recheck(task);
  task.spec_stored = false;
  auto& change = tasks_.touch_and_report(change_kind::patched, task, state.status, out);
  change.old = std::move(old);
  change.old_order = state.order;
  lifecycle_.update_suspension(task, out);
  return accepted(x.id, state.status);
}

} // namespace overwatch
