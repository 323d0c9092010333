#pragma once

#include "messages/access.hpp"
#include "messages/flow_control.hpp"
#include "messages/requests.hpp"
#include "messages/type_constraints.hpp"

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// What is wrong with a task that a client wants to submit; the first fault found, with its field. `types`
/// are the task types that are known here.
failure check_submission(const submission& x, const std::set<std::string>& types);

/// The same, and for its snapshot scope: paths must be absolute, without `.` and `..`, and lie under one of `roots`.
/// Links are looked at when it is captured.
failure check_submission(const submission& x, const std::set<std::string>& types,
                         const std::vector<std::string>& roots);

/// The further checks for a task or template that arrives in a request: JSON, times and `unique_for`. Stored templates
/// are exempt, because an earlier release accepted them. A missing spec or payload is left to `check_submission`.
failure check_new_task(const submission& x);

/// The id of a client's submit `x` belongs to `existing`. Fails with `conflict` if that has another type.
failure check_same_type(const task_spec& x, const task_spec& existing);

/// Why the caller may not use the steps of this task as the attempt with this token.
failure check_step_writer(const task_spec& spec, const task_state& state, const fencing_token& fence,
                          const access_limits& limits);

/// What is wrong with a text that may have `limit` bytes.
failure check_text(std::string_view field, std::string_view text, size_t limit);

/// Validates a change of a limit in the same way.
failure check_limit_change(const change_limit_request& x);

/// Whether the task has `keep_locks` or `keep_order` without a lock of its own.
bool needs_lock_of_type(const task_spec& x);

/// What `check_submission` should get: such a task is valid with the lock that it will get from its type.
submission as_checked(const submission& x, const type_constraint_table& constraints);

} // namespace overwatch
