#pragma once

#include <map>
#include <string>

namespace overwatch {

/// Where a node keeps its data unless it is told.
struct default_directory {
  std::string path;
  bool earlier = false; ///< earlier versions made it, in the folder where they were started
};

/// `overwatch` in XDG_DATA_HOME or ~/.local/share, whatever folder one stands in. But a node that an earlier version
/// left in `overwatch-data` of this folder is found.
/// @param environment all variables of the process
default_directory find_default_directory(const std::map<std::string, std::string>& environment);

} // namespace overwatch
