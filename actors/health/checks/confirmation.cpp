#include "actors/health/checks/confirmation.hpp"

#include "actors/health/checks/monitor_book.hpp"

#include <charconv>

namespace overwatch {

namespace {

constexpr uint32_t max_failures_option = 100;

/// None: the option is missing or invalid.
std::optional<uint32_t> configured_failures(const monitor_definition& x) {
  auto option = x.options.find(failures_option);
  if (option == x.options.end())
    return std::nullopt;
  const auto& text = option->second;
  uint32_t count = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  if (error != std::errc{} || end != text.data() + text.size() || count < 1 || count > max_failures_option)
    return std::nullopt;
  return count;
}

} // namespace

uint32_t failures_needed(const monitor_definition& x) {
  return configured_failures(x).value_or(rechecks_early(x) ? 2 : 1);
}

bool rechecks_early(const monitor_definition& x) {
  return x.repair.task.spec && !is_pushed(x) && x.options.count(failures_option) == 0;
}

failure check_failures_option(const monitor_definition& x) {
  auto option = x.options.find(failures_option);
  if (option == x.options.end() || configured_failures(x))
    return {};
  return {ec::invalid, "/options/failures",
          "option failures: \"" + option->second + "\" must be an integer from 1 to " +
            std::to_string(max_failures_option)};
}

} // namespace overwatch
