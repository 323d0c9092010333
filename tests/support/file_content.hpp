#pragma once

#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>

namespace overwatch::support {

/// All bytes of a file; empty if it cannot be read.
inline std::string file_content(const std::string& path) {
  std::ostringstream all;
  all << std::ifstream{path, std::ios::binary}.rdbuf();
  return all.str();
}

/// Writes a file in place, creates its directories, and returns `path`. Throws std::runtime_error.
inline std::string write_file(const std::string& path, std::string_view bytes) {
  if (const auto directory = std::filesystem::path{path}.parent_path(); !directory.empty())
    std::filesystem::create_directories(directory);
  if (!(std::ofstream{path, std::ios::binary} << bytes).flush())
    throw std::runtime_error{"cannot write " + path};
  return path;
}

} // namespace overwatch::support
