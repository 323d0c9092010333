#pragma once

#include <string>
#include <string_view>

/// A restore's *remark* tells its user what the counts do not: where the files that it displaced are kept, and what it
/// has left. It is the `message` of the restore's `error`, which has no code if the restore has succeeded. Nodes of all
/// releases pass that on.
namespace overwatch {

/// Appends a clause to a remark or a message. Either may be empty.
inline void add_remark(std::string& to, std::string_view clause) {
  if (!to.empty() && !clause.empty())
    to += "; ";
  to += clause;
}

} // namespace overwatch
