#include "config/text/run_note.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace overwatch {

namespace {

constexpr std::array<std::string_view, 4> run_statuses{"completed", "failed", "cancelled", "unknown"};
constexpr std::string_view before_run_seconds = " after ";
constexpr std::string_view before_run_error = ": ";

} // namespace

std::string write_run_note(const run_note& x) {
  auto text = x.status;
  if (x.seconds) {
    std::array<char, 32> digits{};
    auto written = std::to_chars(digits.begin(), digits.end(), *x.seconds, std::chars_format::fixed, 3);
    text.append(before_run_seconds).append(digits.begin(), written.ptr).append(" s");
  }
  if (!x.error.empty())
    text.append(before_run_error).append(x.error);
  std::ranges::replace(text, '\n', ' ');
  return x.output.empty() ? text : text + '\n' + x.output;
}

std::optional<run_note> read_run_note(std::string_view text) {
  auto line = text.substr(0, text.find('\n'));
  auto head = line.substr(0, line.find(before_run_error));
  auto status = head.substr(0, head.find(before_run_seconds));
  if (std::ranges::find(run_statuses, status) == run_statuses.end())
    return std::nullopt;
  run_note result{std::string{status}};
  if (status.size() < head.size()) {
    auto number = head.substr(status.size() + before_run_seconds.size());
    if (std::from_chars(number.begin(), number.end(), result.seconds.emplace()).ec != std::errc{})
      return std::nullopt;
  }
  if (head.size() < line.size())
    result.error = line.substr(head.size() + before_run_error.size());
  if (line.size() < text.size())
    result.output = text.substr(line.size() + 1);
  return result;
}

} // namespace overwatch
