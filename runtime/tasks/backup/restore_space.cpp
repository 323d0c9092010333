#include "runtime/tasks/backup/restore_space.hpp"

#include "config/fs/directories.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/tasks/backup/failure.hpp"
#include "runtime/tasks/backup/restore_choice.hpp"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>

namespace overwatch::backup {

void restore_space::add(const std::string& place, const entry& x) {
  move_to(snapshots::directory_of(place));
  if (current_ == nullptr || !x.link_of.empty())
    return;
  uint64_t bytes = 0;
  for (const auto& part : x.pieces)
    bytes += part.hole ? 0 : part.size;
  if (const auto there = opened_ ? look_at(opened_.get(), snapshots::name_of(place)) : std::nullopt)
    bytes -= std::min(bytes, static_cast<uint64_t>(there->st_blocks) * S_BLKSIZE);
  current_->needed_bytes += bytes;
}

void restore_space::move_to(const std::string& directory) {
  if (directory == directory_)
    return;
  directory_ = directory;
  opened_ = open_directory(directory, O_PATH);
  auto path = directory;
  auto nearest = open_directory(path, O_RDONLY);
  while (!nearest && path != "/") {
    path = snapshots::directory_of(path);
    nearest = open_directory(path, O_RDONLY);
  }
  struct stat st {};
  current_ = nearest && ::fstat(nearest.get(), &st) == 0
               ? &by_device_.try_emplace(st.st_dev, path, std::move(nearest)).first->second
               : nullptr;
}

void restore_space::require() const {
  for (const auto& [device, x] : by_device_) {
    struct statvfs st {};
    if (::fstatvfs(x.directory.get(), &st) != 0)
      fail("read the free space of", x.path);
    if (const auto left = static_cast<uint64_t>(st.f_bavail) * st.f_frsize; x.needed_bytes > left)
      throw backup_failed{"'" + x.path + "' has " + std::to_string(left >> 20) + " MB free, and the backup needs " +
                            std::to_string(x.needed_bytes >> 20) + " MB; free some space or use another target",
                          true};
  }
}

void restore_space::sync() const {
  for (const auto& [device, x] : by_device_)
    if (::syncfs(x.directory.get()) != 0)
      fail("write", x.path);
}

} // namespace overwatch::backup
