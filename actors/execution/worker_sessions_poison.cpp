#include "actors/execution/worker_sessions.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>

/// A poison task fails when its worker is dead, so the next worker of its type is told, and logs the failure. The node
/// that saw the last loss keeps that notice in memory, and hands it out at most once.
namespace overwatch {

namespace {

constexpr size_t most_followed_losses = 1'000;
constexpr size_t most_poison_notices = 100;

} // namespace

// The scheduler decides what a loss means, so the task is read until its attempt has ended.
void worker_sessions_state::follow_loss(const attempt_name& which, uint32_t reads_left) {
  if (reads_left == 0 || losses_.size() >= most_followed_losses)
    return;
  losses_.emplace(which, reads_left);
  keep_ticking();
}

void worker_sessions_state::watch_losses() {
  for (const auto& loss : std::exchange(losses_, {}))
    self_->request(front_, options_.request_timeout, get_request{loss.first.id})
      .then(
        [this, loss](const task_record& task) {
          const auto& spec = task.spec;
          const auto& state = task.state;
          if (state.fence != loss.first.fence)
            return;
          if (state.status == task_status::running) {
            follow_loss(loss.first, loss.second - 1);
          } else if (state.error.kind == violation::poison) {
            if (poisoned_.size() == most_poison_notices)
              poisoned_.pop_front();
            task_spec labels; // all that decides who may see the task
            labels.task_type = spec.task_type;
            labels.subsystem = spec.subsystem;
            poisoned_.emplace_back(std::move(labels), poisoned_task{spec.id, spec.name, spec.task_type,
                                                                    state.fence.attempt, state.error.message});
          }
        },
        [this, loss](const caf::error& why) {
          if (describe(why).code != ec::not_found)
            follow_loss(loss.first, loss.second - 1);
        });
}

// Only a worker that claims is certainly not about to exit.
void worker_sessions_state::add_poisoned(const session& to, exchange& x) {
  if (!x.request.takes_poisoned || x.request.claims.empty() || to.leaving || to.until <= self_->clock().now())
    return;
  const auto& subsystems = to.subsystems;
  for (auto i = poisoned_.begin(); i != poisoned_.end();) {
    const auto& labels = i->first;
    if (to.services.contains(labels.task_type) && permits_task(x.request.limits, labels) &&
        (subsystems.empty() || std::ranges::find(subsystems, labels.subsystem) != subsystems.end())) {
      x.reply.poisoned.push_back(std::move(i->second));
      i = poisoned_.erase(i);
    } else {
      ++i;
    }
  }
}

} // namespace overwatch
