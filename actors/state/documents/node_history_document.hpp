#pragma once

#include "actors/state/values/setting_suffix.hpp"

#include <optional>
#include <string>
#include <string_view>

/// A schedule's history on one node is a document of the kind `edge`, also for a server. Its value is a `node_history`.
namespace overwatch {

inline constexpr std::string_view node_history_prefix = "runs/";

struct node_history_key {
  std::string schedule;
  std::string node;
};

inline std::string node_history_name(const node_history_key& x) {
  return std::string{node_history_prefix} + x.schedule + '/' + x.node;
}

/// Nothing for the name of another document.
inline std::optional<node_history_key> read_node_history_name(std::string_view name) {
  const auto rest = setting_suffix(name, node_history_prefix);
  const auto slash = rest ? rest->rfind('/') : std::string::npos;
  if (slash == std::string::npos)
    return std::nullopt;
  return node_history_key{rest->substr(0, slash), rest->substr(slash + 1)};
}

} // namespace overwatch
