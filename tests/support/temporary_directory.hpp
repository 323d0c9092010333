#pragma once

#include "tests/support/file_content.hpp"

#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <system_error>

namespace overwatch::test {

/// A new, empty directory that is removed with the object.
class temporary_directory {
public:
  explicit temporary_directory(const std::filesystem::path& parent = std::filesystem::temp_directory_path(),
                               const std::string& prefix = "overwatch-test-")
    : path_{(parent / (prefix + "XXXXXX")).string()} {
    if (::mkdtemp(path_.data()) == nullptr)
      throw std::runtime_error("cannot create " + path_);
  }
  ~temporary_directory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  temporary_directory(const temporary_directory&) = delete;
  temporary_directory& operator=(const temporary_directory&) = delete;

  /// The path of `name` in it; creates nothing.
  std::string inside(const std::string& name) const { return (std::filesystem::path{path_} / name).string(); }

  /// See `support::write_file`.
  std::string write(const std::string& name, std::string_view bytes) const {
    return support::write_file(inside(name), bytes);
  }

  const std::string& path() const { return path_; }

private:
  std::string path_;
};

} // namespace overwatch::test
