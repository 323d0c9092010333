#pragma once

#include "actors/state/log/change.hpp"
#include "messages/event.hpp"

#include <functional>

namespace overwatch {

/// Passes the events of a change to `take`, in their order: a violation, a rollback, and what became of the task. They
/// have no cursor yet.
void for_each_event_of(const task_change& change, timestamp time, const std::function<void(event&&)>& take);

/// How many they are.
size_t count_events_of(const task_change& change);

} // namespace overwatch
