#include "messages/held_tasks.hpp"

namespace overwatch {

void select_held(task_filter& x) {
  further_fields fields;
  fields.set(held_task, true);
  fields.put_into(x.context);
}

bool selects_held(const task_filter& x) {
  auto context = x.context;
  further_fields fields;
  fields.take_from(context);
  return fields.get(held_task).has_value();
}

timestamp failure_time(const task_spec& spec, const task_state& state) {
  if (is_held(spec) && state.started_at)
    return *state.started_at + state.execution.value_or(std::chrono::microseconds{0});
  return state.finished_at.value_or(spec.created_at);
}

} // namespace overwatch
