#include "runtime/monitoring/monitors/paths.hpp"

#include "config/text/glob.hpp"
#include "messages/monitor.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace overwatch::monitors {

bool is_pattern(const std::string& target) { return target.find_first_of("*?[{") != std::string::npos; }

std::vector<std::string> paths_of(const std::string& target) {
  if (!is_pattern(target))
    return {target};
  std::vector<std::string> result;
  for (const auto& pattern : expand_braces(target).value_or(std::vector<std::string>{}))
    for (auto& path : find_paths(pattern))
      result.push_back(std::move(path));
  std::sort(result.begin(), result.end());
  result.erase(std::unique(result.begin(), result.end()), result.end());
  result.resize(std::min(result.size(), max_resources_of_monitor + 1));
  return result;
}

int access_error(const std::string& path, int mode) {
  return ::faccessat(AT_FDCWD, path.c_str(), mode, AT_EACCESS) == 0 ? 0 : errno;
}

} // namespace overwatch::monitors
