#include "tests/support/process/scratch_directory.hpp"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <cerrno>
#include <filesystem>
#include <stdexcept>
#include <system_error>

namespace overwatch::support {

namespace {

std::filesystem::path on_disk(const std::string& parent) {
  struct statfs disk {};
  if (statfs(parent.c_str(), &disk) != 0)
    throw std::system_error{errno, std::generic_category(), "statfs " + parent};
  if (disk.f_type == TMPFS_MAGIC || disk.f_type == RAMFS_MAGIC)
    throw std::runtime_error{parent + " lies in memory; change to a directory on a disk"};
  return std::filesystem::absolute(parent).lexically_normal();
}

} // namespace

scratch_directory::scratch_directory(const std::string& parent)
  : temporary_directory{on_disk(parent), ".overwatch-scratch-"} {}

} // namespace overwatch::support
