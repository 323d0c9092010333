#include "actors/state/values/attempt_verdict.hpp"

#include "actors/state/values/retry.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/steps.hpp"

#include <utility>

namespace overwatch {

bool begins_at_most_once(const task_spec& x, bool on_edge) {
  return x.further.get(starts_once).value_or(false) ||
         (on_edge && x.task_type == "user_task" && x.retry.max_attempts == 1 && !x.placement.node.empty());
}

attempt_verdict decide_attempt(const task_spec& spec, const task_state& state, const attempt_facts& facts,
                               timestamp now, uint32_t max_lost, double random) {
  using action = attempt_verdict::action;
  // A handler that waits for a timer or a signal has ended its attempt itself, and expects to be replayed.
  const auto is_suspended = hand_back_of(facts.excused, facts.message) == hand_back::suspension;
  const auto is_interrupted = !is_suspended && (facts.excused || facts.kind == violation::lost);
  if (is_interrupted && facts.may_have_begun && begins_at_most_once(spec, facts.on_edge)) {
    const auto is_explained = facts.kind == violation::lost && !facts.message.empty();
    return {
      action::fail,
      {violation::lost, (is_explained ? facts.message : "the node was stopped or drained while the task was running") +
                          "; the command has one attempt, so it is not repeated"}};
  }
  if (facts.excused && !facts.rollback_failed)
    return {action::requeue, {facts.kind, facts.message}};
  const auto decision =
    decide_retry(spec, state, facts.kind, facts.retryable && !facts.rollback_failed, now, max_lost, random);
  task_error error{decision.kind, facts.message};
  if (decision.kind == violation::poison)
    error.message =
      "attempts were lost " + std::to_string(state.lost_in_a_row + 1) + " times in a row; last error: " + facts.message;
  if (!decision.retry_at || facts.rollback_failed)
    return {action::fail, std::move(error)};
  return {action::retry, std::move(error), decision.retry_at};
}

} // namespace overwatch
