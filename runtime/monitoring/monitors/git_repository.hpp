#pragma once

#include <string>

namespace overwatch::monitors {

/// True when a directory has a repository of git, or is one.
bool has_git_repository(const std::string& directory);

/// Empty, or why git could not work with the repository of a directory: what it needs is not there, or the branch that
/// is checked out is damaged, as a lost power supply leaves it. Reads a few small files and runs nothing.
std::string git_fault(const std::string& directory);

} // namespace overwatch::monitors
