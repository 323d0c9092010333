#include "config/settings/default_directory.hpp"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <filesystem>

namespace overwatch {

namespace {

namespace fs = std::filesystem;

constexpr const char* earlier_name = "overwatch-data";
constexpr const char* without_home = "/var/lib/overwatch";

fs::path path_in(const std::map<std::string, std::string>& environment, const char* variable) {
  auto found = environment.find(variable);
  return found != environment.end() && fs::path{found->second}.is_absolute() ? fs::path{found->second} : fs::path{};
}

fs::path home_of_account() {
  std::array<char, 16 * 1024> buffer{};
  passwd entry{};
  passwd* found = nullptr;
  auto known = getpwuid_r(geteuid(), &entry, buffer.data(), buffer.size(), &found) == 0 && found != nullptr;
  return known ? found->pw_dir : "";
}

} // namespace

default_directory find_default_directory(const std::map<std::string, std::string>& environment) {
  std::error_code fault;
  if (fs::exists(fs::path{earlier_name} / "FORMAT", fault))
    return {fs::absolute(earlier_name, fault).string(), true};
  if (auto data = path_in(environment, "XDG_DATA_HOME"); !data.empty())
    return {(data / "overwatch").string()};
  auto home = path_in(environment, "HOME");
  if (home.empty())
    home = home_of_account();
  return {home.empty() || home == "/" ? without_home : (home / ".local/share/overwatch").string()};
}

} // namespace overwatch
