#pragma once

#include <string>
#include <vector>

namespace overwatch {

struct library_version {
  std::string name;
  std::string version;
};

/// How this program was built.
struct build_info {
  std::string commit; ///< abbreviated; ends in `-dirty` with uncommitted changes; `unknown` without a repository
  std::string type;   ///< CMake's build type, such as `Release`
  std::vector<library_version> libraries;
};

/// Defined in a file that CMake generates (`config/cmake/overwatch_build_info.cmake`). Thread-safe.
build_info this_build();

} // namespace overwatch
