#pragma once

#include "messages/time.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>

/// Retired versions and drained workers are settings, so that every partition has them. They need `versions_format`.
namespace overwatch {

inline constexpr std::string_view retired_versions_setting = "retired_versions."; ///< followed by the version
inline constexpr std::string_view drained_workers_setting = "drained_workers.";   ///< followed by the worker's name

inline bool is_exclusion_setting(std::string_view key) {
  return key.starts_with(retired_versions_setting) || key.starts_with(drained_workers_setting);
}

/// The value of such a setting.
struct worker_exclusion {
  timestamp since{};
  std::set<std::string> task_types{}; ///< only of a retired version
};

std::string encode_exclusion(const worker_exclusion& x);
worker_exclusion decode_exclusion(const std::string& value);

/// Those of one of the two prefixes, by version or name.
std::map<std::string, worker_exclusion> exclusions_in(const std::map<std::string, std::string>& settings,
                                                      std::string_view prefix);

/// Which attached workers get less work than their registration asks for.
class worker_exclusions {
public:
  /// Follows a setting for which `is_exclusion_setting` holds. An empty value removes it.
  void set(std::string_view key, const std::string& value);

  bool is_drained(const std::string& name) const { return drained_.contains(name); }
  bool is_retired(const std::string& version) const { return retired_types_.contains(version); } ///< for any type
  bool is_retired(const std::string& version, const std::string& task_type) const;

private:
  std::set<std::string> drained_;
  std::map<std::string, std::set<std::string>> retired_types_; // by version
};

} // namespace overwatch
