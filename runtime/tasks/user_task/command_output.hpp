#pragma once

#include "actors/seams/handler.hpp"
#include "runtime/platform/system/process.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// Turns what a command writes into the task's log and progress, and keeps the last line of each stream. Standard
/// output is logged at level `info`, standard error at `warning`. Memory is bounded for lines of any length.
class command_output {
public:
  /// Both must outlive it, and `program` has started. Its secrets are masked after progress lines have been parsed.
  command_output(const attempt_context& ctx, process& program)
    : ctx_{ctx}, variables_{program.file_variables()}, secrets_{program.take_secrets()}, masks_{secrets_, secrets_} {}

  void take(process::stream from, std::string_view bytes);

  /// Logs last lines that have no line end.
  void finish();

  /// The newest line of standard output that is neither blank nor a progress line, without blanks around it. Cut to
  /// about `task_limits::result_bytes`. It is not masked.
  std::string_view last_output() const { return last_output_; }
  /// Its size in bytes before it was cut.
  uint64_t last_output_size() const { return last_output_size_; }
  /// That line as a result. Nothing if it is not JSON. `secrets_in_result` are masked inside its string values, and a
  /// warning in the log then names their variables.
  std::optional<std::string> json_result() const;
  /// The beginning of the newest such line of standard error.
  std::string_view last_error() const { return last_error_; }

private:
  struct open_line {
    std::string text;    // not logged yet
    uint64_t logged = 0; // bytes in front of it
  };

  void take_part(process::stream from, std::string_view text, bool ends_line);
  void remember(process::stream from, std::string_view text);

  const attempt_context& ctx_;
  const std::map<std::string, std::string>& variables_;
  secret_mask secrets_;
  std::array<secret_mask, 2> masks_; // by stream, because a secret may span two parts of a long line
  std::array<open_line, 2> open_;    // by stream
  std::string last_output_;
  uint64_t last_output_size_ = 0;
  std::string last_error_;
};

} // namespace overwatch
