#pragma once

#include "actors/state/values/setting_suffix.hpp"
#include "messages/codec.hpp"
#include "messages/time.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

/// A server that is alone can be renamed. These settings let the undos of its earlier attempts follow it.
namespace overwatch {

/// The name of the only server when it last ran a task with an undo. Another leader removes it.
inline constexpr std::string_view only_server_setting = "only_server";

/// `renamed.<former name>` = a `server_rename`.
inline constexpr std::string_view renamed_prefix = "renamed.";

struct server_rename {
  std::string name; ///< the current one
  timestamp at;     ///< a later attempt under the former name ran on another server
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, server_rename& x) {
  return f(x.name, x.at);
}

inline std::string renamed_setting(std::string_view former) { return std::string{renamed_prefix}.append(former); }

inline bool is_rename_setting(std::string_view setting) {
  return setting == only_server_setting || setting_suffix(setting, renamed_prefix);
}

/// The current name of the node that started an attempt.
inline std::string current_node_name(const std::map<std::string, std::string>& settings, const std::string& node,
                                     const std::optional<timestamp>& started_at) {
  const auto found = settings.find(renamed_setting(node));
  server_rename x;
  return found != settings.end() && decode(found->second, x) && started_at && *started_at <= x.at ? x.name : node;
}

} // namespace overwatch
