#pragma once

#include "actors/seams/store.hpp"
#include "messages/task_id.hpp"

#include <string_view>

/// The marks of a task's unique key and fairness key. Releases up to 0.8.0 write outlines without them, so a store may
/// have an outline of every task and still lack these marks.
namespace overwatch {

bool has_key_marks(std::string_view outline);

/// False: a search by either key would miss tasks, so it must not rely on these marks.
bool has_all_key_marks(const store_reader& db, partition_id partition);

} // namespace overwatch
