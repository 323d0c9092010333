#include "actors/health/checks/confirmation.hpp"

#include "actors/health/checks/monitor_book.hpp"

#include <charconv>

namespace overwatch {

namespace {

constexpr uint32_t max_failures_option = 100;

/// None: the option is missing or invalid.
std::optional<uint32_t> configured_count(const monitor_definition& x, const std::string& name) {
  auto option = x.options.find(name);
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
  return configured_count(x, failures_option).value_or(rechecks_early(x) ? 2 : 1);
}

uint32_t successes_needed(const monitor_definition& x) { return configured_count(x, successes_option).value_or(1); }

milliseconds recovery_delay(const monitor_definition& x) {
  return successes_needed(x) > 1 ? x.interval * successes_needed(x) : milliseconds{0};
}

bool rechecks_early(const monitor_definition& x) {
  return x.repair.task.spec && !is_pushed(x) && !x.options.contains(failures_option);
}

failure check_confirmation_options(const monitor_definition& x) {
  for (const std::string name : {failures_option, successes_option})
    if (x.options.contains(name) && !configured_count(x, name))
      return {ec::invalid, "/options/" + name,
              "option " + name + ": \"" + x.options.at(name) + "\" must be an integer from 1 to " +
                std::to_string(max_failures_option)};
  return {};
}

} // namespace overwatch
