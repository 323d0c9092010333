#pragma once

#include "messages/alert.hpp"
#include "messages/fields/field.hpp"
#include "messages/flow_control.hpp"
#include "messages/gate.hpp"
#include "messages/monitor.hpp"
#include "messages/receiver.hpp"
#include "messages/rule.hpp"
#include "messages/schedule.hpp"

/// The tables of all resources, under the name of the file that has them. A `*_state_fields` table has what responses
/// add to the definition. Thread-safe.
namespace overwatch::fields {

// gate.cpp
const table<time_window>& window_fields();
const table<metric_condition>& gate_condition_fields();
const table<gate_definition>& gate_fields();
const table<set_gate_request>& gate_switch_fields();
const table<gate_record>& gate_state_fields();
const table<gate_change>& gate_change_fields();

/// Why a gate of this kind cannot be opened or closed by a request; empty if it can.
std::string why_not_switchable(gate_kind kind);

// schedule.cpp
const table<schedule_definition>& schedule_fields();
const table<schedule_record>& schedule_state_fields();

inline constexpr milliseconds min_schedule_interval{1'000};
inline constexpr milliseconds max_schedule_interval = std::chrono::hours{24 * 3660};

/// The rules without which a schedule has no series of runs.
void check_run_times(const schedule_definition& x, faults& out);

// rule.cpp
const table<rule_definition>& rule_fields();
const table<rule_record>& rule_state_fields();

// monitor.cpp
const table<metric_limits>& threshold_fields();
const table<metric_rule>& metric_rule_fields();
const table<repair_plan>& repair_fields();
const table<monitor_definition>& monitor_fields();
const table<monitor_record>& monitor_state_fields();
const table<metric_reading>& reading_fields();
const table<resource_state>& monitored_resource_fields();
const table<pushed_metric>& pushed_value_fields();

// silence.cpp
const table<silence>& silence_fields();
const table<silence_record>& silence_state_fields();

// receiver.cpp
const table<put_receiver_request>& receiver_change_fields();
const table<receiver_record>& receiver_state_fields();

// limit.cpp
const table<change_limit_request>& limit_change_fields();
const table<limit_record>& limit_state_fields();

// task_parts.cpp
const table<retry_policy>& retry_policy_fields();
const table<resource_request>& reservation_fields();
const table<concurrency_limit>& concurrency_fields();
const table<rate_limit>& rate_fields();
const table<result_cache>& cache_fields();
const table<task_placement>& placement_fields();
const table<snapshot_scope>& snapshot_fields();

/// Those rows of `messages/task_fields.cpp` that name their member.
const table<task_spec>& task_spec_fields();

/// The tables that a schema in `http/openapi` can name.
std::vector<const any_table*> all_tables();

} // namespace overwatch::fields
