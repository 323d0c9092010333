#include "runtime/snapshots/owed_paths.hpp"

#include "config/fs/durable_files.hpp"
#include "messages/codec.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <vector>

namespace overwatch::snapshots {

namespace {

std::string owed_directory_of(const std::string& store) { return store + "/owed.d/"; }

} // namespace

std::optional<path_set> read_owed_paths(const std::string& store, const std::string& name) {
  const auto path = owed_directory_of(store) + name;
  const owned_fd file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!file && errno == ENOENT)
    return std::nullopt;
  const auto bytes = read_rest(file.get());
  std::vector<std::string> paths;
  if (!bytes || !decoder{*bytes}(paths) || paths.empty())
    fail("read", path, bytes ? EIO : errno);
  return path_set{paths.begin(), paths.end()};
}

void write_owed_paths(const std::string& store, const std::string& name, const path_set& paths) {
  const auto directory = owed_directory_of(store);
  std::string bytes;
  encoder{bytes}(std::vector<std::string>{paths.begin(), paths.end()});
  if ((::mkdir(directory.c_str(), 0700) != 0 && errno != EEXIST) || !write_atomically(directory + name, bytes))
    fail("write", directory + name);
}

void erase_owed_paths(const std::string& store, const std::string& name) {
  ::unlink((owed_directory_of(store) + name).c_str());
}

} // namespace overwatch::snapshots
