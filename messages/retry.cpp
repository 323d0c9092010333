#include "messages/retry.hpp"

#include "messages/compensation.hpp"
#include "messages/flow_control.hpp"
#include "messages/steps.hpp"
#include "messages/task_history.hpp"

namespace overwatch {

void remove_task_links(task_spec& spec) {
  auto& fields = spec.further;
  fields.take(retry_of);
  fields.take(retried_by);
  fields.take(retry_ancestors);
  fields.take(kept_since);
  fields.take(compensates);
  fields.take(compensated_by);
  fields.take(rollback_of);
  fields.take(has_step_extensions);
  fields.take(task_generation);
  fields.take(resumed_from);
  fields.take(held_task);
  fields.take(accepts_step_reports);
  fields.take(skipped_undos);
  fields.take(unreached_steps);
  fields.take(succession_of_key);
}

task_spec spec_for_retry(const task_spec& original, timestamp time) {
  auto spec = original;
  spec.id = {};
  spec.origin = {origin_kind::task, to_string(original.id)};
  spec.created_at = time;
  spec.scheduled_at.reset();
  spec.deadline.reset();
  spec.workflow = {};
  spec.further.take(on_conflict); // a retry must not displace newer work
  remove_task_links(spec);
  spec.further.take(compensating_task);
  spec.further.take(past_attempts);
  spec.further.take(imported_at);
  spec.further.take(parent_task);
  return spec;
}

} // namespace overwatch
