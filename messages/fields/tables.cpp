#include "messages/fields/tables.hpp"

namespace overwatch::fields {

std::vector<const any_table*> all_tables() {
  return {&window_fields(),         &gate_condition_fields(), &gate_fields(),          &gate_switch_fields(),
          &gate_state_fields(),     &gate_change_fields(),    &schedule_fields(),      &schedule_state_fields(),
          &rule_fields(),           &rule_state_fields(),     &threshold_fields(),     &repair_fields(),
          &monitor_fields(),        &monitor_state_fields(),  &reading_fields(),       &monitored_resource_fields(),
          &pushed_value_fields(),   &silence_fields(),        &silence_state_fields(), &receiver_change_fields(),
          &receiver_state_fields(), &limit_change_fields(),   &limit_state_fields(),   &concurrency_fields(),
          &rate_fields(),           &task_spec_fields()};
}

} // namespace overwatch::fields
