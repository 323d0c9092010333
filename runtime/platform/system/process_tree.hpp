#pragma once

#include <sys/types.h>

#include <cstddef>
#include <set>

namespace overwatch {

/// The living children of this process.
std::set<pid_t> children();

/// Sends `signal` to every living descendant of this process, but to nobody from the children in `spared` on. Answers
/// with how many there were. Only what a reaper of orphans (`PR_SET_CHILD_SUBREAPER`) has below it stays together:
/// whatever sessions, groups and environments its descendants make, and whoever of them dies.
///
/// Who is forked meanwhile may be missed: nobody is left only when there is no child to wait for.
size_t signal_descendants(int signal, const std::set<pid_t>& spared = {});

} // namespace overwatch
