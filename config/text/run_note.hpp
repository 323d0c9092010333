#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace overwatch {

/// How a scheduled run ended. It is stored as the `note` of the schedule's history entry, whose layout is released.
/// Nodes of older releases show that text as it is: `failed after 1.500 s: exit status 1`, then the output.
struct run_note {
  std::string status;              ///< a terminal task status, or `unknown` if the task was deleted first
  std::optional<double> seconds{}; ///< duration of the last attempt; none: it never started
  std::string error{};             ///< line breaks become spaces
  std::string output{};            ///< the last lines
};

std::string write_run_note(const run_note& x);

/// Nothing for any other text, such as the empty note of an unfinished run.
std::optional<run_note> read_run_note(std::string_view text);

} // namespace overwatch
