#include "config/settings/pool_subsystems.hpp"

#include "config/settings/values.hpp"

namespace overwatch {

std::optional<std::pair<std::string, std::string>> read_pool_subsystem(const std::string& text) {
  constexpr size_t max_bytes = 256; // as tasks may name it
  auto equals = text.find('=');
  if (equals == std::string::npos || !names_task_type(std::string_view{text}.substr(0, equals)))
    return std::nullopt;
  auto subsystem = text.substr(equals + 1);
  if (subsystem.empty() || subsystem.size() > max_bytes)
    return std::nullopt;
  return std::pair{text.substr(0, equals), std::move(subsystem)};
}

std::map<std::string, std::vector<std::string>> pool_subsystems(const settings& values) {
  std::map<std::string, std::vector<std::string>> result;
  for (const auto& text : values.tasks.subsystems)
    if (auto x = read_pool_subsystem(text))
      result[x->first].push_back(std::move(x->second));
  return result;
}

} // namespace overwatch
