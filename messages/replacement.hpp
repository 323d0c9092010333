#pragma once

#include "messages/further_fields.hpp"
#include "messages/task_id.hpp"

#include <cstdint>

/// A task that a submit cancels through its unique key is continued by the submitted task. Only the state machine sets
/// these fields.
namespace overwatch {

/// Of the cancelled task: the task whose outcome its parent and its dependents get. That one may be replaced in turn.
inline constexpr further_field<task_id> replaced_by{120};

/// Of a replacement: the first of the tasks that replaced each other before any of them had started.
inline constexpr further_field<task_id> first_replaced{121};

/// Counts the submits of a unique key from its first `replace` or `cancel` on. A retry has the number of its original.
inline constexpr further_field<uint64_t> key_version{122};

} // namespace overwatch
