#include "actors/state/values/worker_exclusions.hpp"

#include "actors/state/values/setting_suffix.hpp"

#include <sstream>

namespace overwatch {

// Microseconds since 1970, then the task types, separated by spaces.
std::string encode_exclusion(const worker_exclusion& x) {
  auto value = std::to_string(x.since.time_since_epoch().count());
  for (const auto& task_type : x.task_types)
    value += ' ' + task_type;
  return value;
}

worker_exclusion decode_exclusion(const std::string& value) {
  std::istringstream words{value};
  int64_t since = 0;
  words >> since;
  worker_exclusion result{timestamp{std::chrono::microseconds{since}}};
  for (std::string task_type; words >> task_type;)
    result.task_types.insert(task_type);
  return result;
}

std::map<std::string, worker_exclusion> exclusions_in(const std::map<std::string, std::string>& settings,
                                                      std::string_view prefix) {
  std::map<std::string, worker_exclusion> result;
  for (auto i = settings.lower_bound(std::string{prefix}); i != settings.end() && i->first.starts_with(prefix); ++i)
    result[i->first.substr(prefix.size())] = decode_exclusion(i->second);
  return result;
}

void worker_exclusions::set(std::string_view key, const std::string& value) {
  if (const auto name = setting_suffix(key, drained_workers_setting)) {
    if (value.empty())
      drained_.erase(*name);
    else
      drained_.insert(*name);
  } else if (const auto version = setting_suffix(key, retired_versions_setting)) {
    if (value.empty())
      retired_types_.erase(*version);
    else
      retired_types_[*version] = decode_exclusion(value).task_types;
  }
}

bool worker_exclusions::is_retired(const std::string& version, const std::string& task_type) const {
  const auto found = retired_types_.find(version);
  return found != retired_types_.end() && found->second.contains(task_type);
}

} // namespace overwatch
