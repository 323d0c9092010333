#pragma once

#include "actors/state/values/setting_suffix.hpp"

#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <string_view>

namespace overwatch {

/// The nodes on which a health gate is closed are a setting, so that every partition's scheduler has them:
/// `gate-closed-on.<gate>` = their names, one per line.
inline constexpr std::string_view gate_nodes_prefix = "gate-closed-on.";

inline std::string gate_nodes_setting(std::string_view gate) { return std::string{gate_nodes_prefix}.append(gate); }

/// The gate that a setting is about; none for other settings.
inline std::optional<std::string> gate_of_setting(std::string_view setting) {
  return setting_suffix(setting, gate_nodes_prefix);
}

inline std::string encode_gate_nodes(const std::set<std::string>& nodes) {
  std::string result;
  for (const auto& node : nodes)
    result += node + '\n';
  return result;
}

inline std::set<std::string> decode_gate_nodes(const std::string& value) {
  std::set<std::string> result;
  std::istringstream lines{value};
  for (std::string node; std::getline(lines, node);)
    result.insert(node);
  return result;
}

} // namespace overwatch
