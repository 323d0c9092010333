#pragma once

#include <string>
#include <vector>

namespace overwatch::monitors {

/// True when a target stands for all paths that fit it.
bool is_pattern(const std::string& target);

/// The paths that a target means now: itself, also when it is not there, or what fits the pattern. One more than
/// `max_resources_of_monitor` says that there are too many.
std::vector<std::string> paths_of(const std::string& target);

/// The `errno` that using `path` in `mode` (F_OK, R_OK, ...) would give; 0 if it is allowed. Unlike access(2), it takes
/// the capabilities of a user other than root into account.
int access_error(const std::string& path, int mode);

} // namespace overwatch::monitors
