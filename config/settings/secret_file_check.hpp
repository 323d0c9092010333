#pragma once

#include "config/text/text_file.hpp"

#include <filesystem>
#include <string>
#include <system_error>

namespace overwatch {

/// The error that `read_secret_file` would give, for checks of the configuration. Does not read a pipe or device,
/// because that could block or use up the secret.
inline std::string secret_file_error(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_other(path, ignored) ? std::string{} : read_secret_file(path).error;
}

} // namespace overwatch
