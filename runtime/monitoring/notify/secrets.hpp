#pragma once

#include "config/settings/settings.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// What opens a receiver's door.
struct receiver_secrets {
  std::string url;
  std::string token;
  std::string password;
  std::string topic;                 ///< of ntfy: whoever knows it can read and write
  std::string problem;               ///< a file that cannot be read
  std::vector<std::string> others{}; ///< header values, encoded logins, and the parts of an Apprise URL

  /// `text` without any of them: servers like to repeat in an error what they were asked.
  std::string hidden_in(std::string text) const;
};

/// Reads the files that the configuration names, so that a secret can change without a restart.
receiver_secrets read_secrets(const receiver_settings& x);

/// The first line of `file`, or `direct` when no file is named. Fills `problem` when it cannot be read or is empty.
std::string read_secret(const std::string& direct, const std::string& file, std::string& problem);

} // namespace overwatch
