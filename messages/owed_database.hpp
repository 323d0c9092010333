#pragma once

#include "messages/control.hpp"

#include <string_view>

/// A restore that owes an SQLite database. Once a later task has completed on that database's files, people rely on
/// what the rollback would displace.
namespace overwatch {

/// How the `rollback_message` of such a task begins, whichever release its node has.
inline constexpr std::string_view owed_database_lead = "all was restored except ";

/// The first later task with an overlapping scope that has completed. Only the state machine sets it.
inline constexpr further_field<task_id> database_overtaken_by{265};

/// The request cannot grow, so this ends its `by`. No text has these bytes.
inline constexpr std::string_view forced_rollback_mark = "/\xFF";

/// The request for a rollback that goes ahead in spite of `database_overtaken_by`.
inline rollback_request forced(rollback_request x) {
  x.by += forced_rollback_mark;
  return x;
}

/// Removes the mark, and returns whether the request had it.
inline bool take_force(rollback_request& x) {
  const auto is_forced = x.by.ends_with(forced_rollback_mark);
  x.by.resize(x.by.size() - (is_forced ? forced_rollback_mark.size() : 0));
  return is_forced;
}

} // namespace overwatch
