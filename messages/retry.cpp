#include "messages/retry.hpp"

#include "messages/task_fields.hpp"

namespace overwatch {

void remove_task_links(task_spec& spec) { keep_fields(taken_by::submits, spec); }

task_spec spec_for_retry(const task_spec& original, timestamp time) {
  auto spec = original;
  spec.id = {};
  spec.origin = {origin_kind::task, to_string(original.id)};
  spec.created_at = time;
  spec.scheduled_at.reset();
  spec.deadline.reset();
  spec.workflow = {};
  keep_fields(taken_by::retries, spec);
  return spec;
}

} // namespace overwatch
