#include "config/text/time_zones.hpp"

#include <cstdlib>
#include <stdexcept>

namespace __gnu_cxx { // NOLINT(bugprone-reserved-identifier): libstdc++ lets a program replace this function

const char* zoneinfo_dir_override() {
  const auto* directory = std::getenv("TZDIR");
  return directory != nullptr && *directory != '\0' ? directory : "/usr/share/zoneinfo";
}

} // namespace __gnu_cxx

namespace overwatch {

// Debian's directory has `localtime` as a link to the machine's zone, and stored schedules may name it.
const std::chrono::time_zone* find_time_zone(std::string_view name) {
  try {
    return name == "localtime" ? std::chrono::current_zone() : std::chrono::locate_zone(name);
  } catch (const std::runtime_error&) {
    return nullptr;
  }
}

} // namespace overwatch
