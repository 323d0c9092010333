#pragma once

#include <string>
#include <string_view>

/// The result of a command's step whose output contains a secret: `{"base64": EXACT, "overwatch.masked": SHOWN}`.
/// Attempts read it whole, and decode it like any binary output. Other readers get only `SHOWN`.
namespace overwatch {

inline constexpr std::string_view binary_output_start = R"({"base64":")";
inline constexpr std::string_view masked_output_member = R"(","overwatch.masked":)";

/// `shown` is JSON as text.
inline std::string masked_step_result(std::string_view exact_base64, std::string_view shown) {
  return std::string{binary_output_start}.append(exact_base64).append(masked_output_member).append(shown) + '}';
}

/// Replaces a result of that form with its shown part, and leaves any other unchanged.
inline void hide_exact_output(std::string& result) {
  if (!result.starts_with(binary_output_start) || !result.ends_with('}'))
    return;
  const auto end = result.find('"', binary_output_start.size());
  if (end == std::string::npos || !std::string_view{result}.substr(end).starts_with(masked_output_member))
    return;
  result.pop_back();
  result.erase(0, end + masked_output_member.size());
}

} // namespace overwatch
