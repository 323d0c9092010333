#pragma once

#include "config/vehicles/pid_formula.hpp"
#include "config/vehicles/pid_request.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// User-defined PIDs, read from CSV files in the format of the Torque app. All functions are thread-safe.
namespace overwatch::vehicles {

/// Starts the name of every user-defined value, so that none can replace a standard one such as `battery_voltage`.
inline constexpr std::string_view custom_value_prefix = "pid_";

inline bool is_custom_value(std::string_view name) { return name.starts_with(custom_value_prefix); }

struct custom_pid {
  /// The source of a value that the formula refers to.
  struct input {
    std::optional<uint8_t> standard; ///< a PID of service 01
    size_t index = 0;                ///< otherwise a position in `pid_set::pids`
  };

  std::string name;        ///< `pid_state_of_charge`
  std::string description; ///< the name as the file has it
  std::string unit;
  std::vector<uint8_t> request; ///< only reads; empty: the value is computed from others
  ecu_header header;
  pid_formula formula;
  std::vector<input> inputs; ///< one for each of `formula.references()`; there are no cycles
};

struct pid_set {
  static constexpr size_t max_rows = 1000;
  static constexpr size_t max_file_bytes = 1 << 20;

  std::vector<custom_pid> pids; ///< in the order of the files and their rows

  /// Files that cannot be read or define no PID. Each message names the file and the fix.
  std::vector<std::string> errors;

  /// Rows that were skipped or may not work: `FILE:LINE:COLUMN: ...`, with the value and the fix.
  std::vector<std::string> warnings;
};

struct pid_source {
  std::string path; ///< for messages
  std::string text; ///< UTF-8 with LF line endings
};

/// Parses the files of one vehicle. A formula may refer to a PID in any of them.
pid_set parse_pid_files(const std::vector<pid_source>& files);

/// Reads and parses them; they must be UTF-8. A `val{NAME}` that none of them defines is looked up in the other `.csv`
/// files of the formula's directory, and that row is added. Blocks.
pid_set read_pid_files(const std::vector<std::string>& paths);

} // namespace overwatch::vehicles
