#pragma once

#include "messages/task.hpp"

namespace overwatch {

/// The context entries of a task that was created through the Heady API, and of one that was imported from Heady.
inline constexpr const char* heady_created_entry = "heady.created";
inline constexpr const char* heady_id_entry = "heady.id";

/// Its client drives it, so it needs no worker.
inline bool is_heady_task(const task_spec& x) {
  return !x.context.empty() && (x.context.contains(heady_created_entry) || x.context.contains(heady_id_entry));
}

} // namespace overwatch
