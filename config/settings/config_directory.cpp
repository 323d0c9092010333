#include "config/settings/config_directory.hpp"

#include "config/fs/directories.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <filesystem>

namespace overwatch {

std::string default_config_directory(const std::string& config_file,
                                     const std::map<std::string, std::string>& environment) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (!config_file.empty())
    return (fs::absolute(config_file, ignored).lexically_normal().parent_path() / "conf.d").string();
  for (const auto& [variable, below] :
       {std::pair{"XDG_CONFIG_HOME", "overwatch/conf.d"}, std::pair{"HOME", ".config/overwatch/conf.d"}})
    if (const auto found = environment.find(variable);
        found != environment.end() && fs::path{found->second}.is_absolute())
      return (fs::path{found->second} / below).string();
  return {};
}

config_listing list_config_directory(const std::string& directory, const std::string& config_file) {
  namespace fs = std::filesystem;
  struct stat status {};
  if (::stat(directory.c_str(), &status) != 0)
    return {};
  struct stat main_file {};
  const bool has_same_owner = ::stat(config_file.c_str(), &main_file) == 0 && main_file.st_uid == status.st_uid;
  if (status.st_uid != 0 && status.st_uid != ::geteuid() && !has_same_owner)
    return {{}, "belongs to another user, who could add commands: change its owner, or set node.config-dir"};
  struct statvfs mount {}; // a volume of Kubernetes has mode 777
  const bool is_read_only = ::statvfs(directory.c_str(), &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;
  if ((status.st_mode & S_IWOTH) != 0 && !is_read_only)
    return {{}, "is writable by every user, so anyone could add commands: run chmod o-w on it"};
  const auto entries = list_directory(directory);
  if (entries.error)
    return {{}, "cannot be read: " + entries.error.message()};
  config_listing result;
  std::error_code ignored;
  for (const auto& path : entries.paths)
    if (path.extension() == ".conf" && path.filename().string().front() != '.' &&
        !fs::equivalent(path, config_file, ignored))
      result.files.push_back(path.string());
  return result;
}

} // namespace overwatch
