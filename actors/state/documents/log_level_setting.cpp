#include "actors/state/documents/log_level_setting.hpp"

#include "config/log/log.hpp"

#include <mutex>
#include <optional>

namespace overwatch {

namespace {

// The log belongs to the process, and so does what says its level.
struct level_sources {
  std::mutex mutex;
  std::optional<severity> set; // for all nodes
  std::optional<severity> reread;
};

level_sources& sources() {
  static level_sources one;
  return one;
}

} // namespace

void follow_log_level(const std::map<std::string, std::string>& settings, const std::string& configured) {
  auto& x = sources();
  std::lock_guard lock{x.mutex};
  auto setting = settings.find(std::string{log_level_setting});
  x.set = setting == settings.end() ? std::nullopt : parse_severity(setting->second);
  if (auto level = x.set ? x.set : x.reread ? x.reread : parse_severity(configured))
    set_log_level(*level);
}

void set_configured_log_level(const std::string& configured) {
  auto& x = sources();
  std::lock_guard lock{x.mutex};
  x.reread = parse_severity(configured);
  if (auto level = x.set ? x.set : x.reread)
    set_log_level(*level);
}

} // namespace overwatch
