#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace overwatch::cli {

/// What a node found when it read its configuration again. It leaves this in its data directory for who told it to. One
/// that can read it again leaves a note with `times` 0 when it starts.
struct reload_note {
  pid_t pid = 0;
  uint64_t times = 0;                  ///< that it has read it again
  std::vector<std::string> problems{}; ///< any: nothing has changed
  std::vector<std::string> warnings{};
  std::vector<std::string> changed{};      ///< options
  std::vector<std::string> need_restart{}; ///< likewise
};

/// False when it cannot be written.
bool leave_reload_note(const std::string& data_dir, const reload_note& x);

std::optional<reload_note> find_reload_note(const std::string& data_dir);

} // namespace overwatch::cli
