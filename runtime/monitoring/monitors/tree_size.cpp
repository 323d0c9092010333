#include "runtime/monitoring/monitors/tree_size.hpp"

#include "config/fs/directories.hpp"

#include <fcntl.h>
#include <sys/stat.h>

namespace overwatch::monitors {

void tree_size::begin(const std::string& directory) {
  struct stat found {};
  if (counting() || ::stat(directory.c_str(), &found) != 0)
    return;
  device_ = found.st_dev;
  counted_ = 0;
  open_.push_back(directory);
}

void tree_size::go_on(std::chrono::steady_clock::time_point until) {
  while (!open_.empty()) {
    auto path = std::move(open_.back());
    open_.pop_back();
    count_directory(path);
    if (open_.empty())
      bytes_ = counted_;
    else if (std::chrono::steady_clock::now() >= until)
      return;
  }
}

void tree_size::count_directory(const std::string& path) {
  const owned_fd folder{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  directory_listing listing{folder.get()}; // empty when it was removed meanwhile, or is not for us
  while (const auto* entry = listing.next()) {
    struct stat found {};
    if (::fstatat(folder.get(), entry->d_name, &found, AT_SYMLINK_NOFOLLOW) != 0)
      continue;
    if (S_ISREG(found.st_mode))
      counted_ += static_cast<uint64_t>(found.st_size);
    else if (S_ISDIR(found.st_mode) && found.st_dev == device_)
      open_.push_back(path + "/" + entry->d_name);
  }
}

} // namespace overwatch::monitors
