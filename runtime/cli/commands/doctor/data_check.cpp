#include "messages/error_code.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/platform/system/machine.hpp"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

/// Can the node use its data directory, and will it be able to tomorrow?
namespace overwatch::cli::doctor {

namespace {

namespace fs = std::filesystem;

constexpr uint64_t mebibyte = 1024 * 1024;
constexpr uint64_t little_room = 10; // times what the node needs to take tasks
constexpr uint64_t few_inodes = 1'000;

// Of a directory that the first start makes: what is there already.
fs::path nearest_existing(fs::path path) {
  std::error_code fault;
  while (!fs::exists(path, fault) && path.has_relative_path())
    path = path.parent_path();
  return path;
}

// Says in `out` what keeps the node from it.
void judge_rights(const subject& x, const fs::path& directory, report& out) {
  const auto& who = x.owner.name;
  struct stat status {};
  if (::stat(directory.c_str(), &status) != 0) {
    const auto reason = errno;
    const auto above = nearest_existing(directory);
    if (reason != ENOENT)
      out.fail(directory.string() + " cannot be accessed by " + who + ": " + std::strerror(reason));
    else if (::access(above.c_str(), W_OK | X_OK) != 0)
      out.fail(directory.string() + " is missing, and " + who + " cannot create it in " + above.string() +
               ": run `install -d -m 700 -o " + who + " " + directory.string() + "` as root");
    else
      out.note(directory.string() + " will be created at the first start");
    return;
  }
  if (!S_ISDIR(status.st_mode))
    out.fail(directory.string() + " is not a directory: choose another path with --data-dir");
  else if (::access(directory.c_str(), R_OK | W_OK | X_OK) != 0)
    out.fail(who + " cannot use " + directory.string() + " (" + std::strerror(errno) + "): run `chown -R " + who + " " +
             directory.string() + "` as root to transfer it to " + who);
  else if ((status.st_mode & (S_IRWXG | S_IRWXO)) != 0)
    out.warn("users other than " + who + " can access " + directory.string() +
             ", which contains all tasks: run `chmod 700 " + directory.string() + "`");
}

void judge_format(const subject& x, const fs::path& directory, report& out) {
  std::error_code fault;
  if (!x.read_storage_version || !fs::is_directory(directory, fault))
    return;
  if (const auto version = x.read_storage_version(directory.string()); !version)
    out.fail(describe(version.error()).message);
}

procfs::mount mount_of(const std::string& root, const fs::path& path) {
  procfs::mount result;
  std::error_code fault;
  const auto real = fs::canonical(path, fault).string() + "/";
  for (auto& mount : procfs::read(root + "/proc/self/mountinfo", procfs::parse_mountinfo)) {
    const auto point = mount.point == "/" ? mount.point : mount.point + "/";
    if (real.compare(0, point.size(), point) == 0 && mount.point.size() >= result.point.size())
      result = std::move(mount); // later ones lie above earlier ones
  }
  return result;
}

bool is_remote(const procfs::mount& mount) {
  return mounts_with_data({mount}).empty() && !mounts_with_data({mount}, remote_mounts::included).empty();
}

void judge_file_system(const procfs::mount& mount, const std::string& place, report& out) {
  if (mount.read_only || became_read_only(mount))
    out.fail(place + " is on a read-only file system (" + mount.point + "): check `dmesg` for disk errors");
  else if (mount.type == "tmpfs" || mount.type == "ramfs")
    out.warn(place + " is in memory (" + mount.type + ") and is lost on reboot: use a disk");
  else if (mount.type == "overlay")
    out.warn(place + " is in the container's writable layer and is lost with the container: mount a volume there");
  else if (is_remote(mount))
    out.warn(place + " is on a network file system (" + mount.type +
             "), where locking and fsync may be unreliable: use a local disk");
}

void judge_room(const subject& x, const filesystem_usage& usage, const std::string& place, report& out) {
  const auto least = x.config.values.storage.min_free_mb * mebibyte;
  const auto free = format_bytes(static_cast<double>(usage.free_bytes)) + " free for " + place;
  if (usage.free_bytes < least)
    out.fail(free + "; below " + format_bytes(static_cast<double>(least)) +
             " the node rejects new tasks (storage.min-free-mb): free disk space");
  else if (usage.free_bytes < little_room * least)
    out.warn(free + ": free disk space, because the node rejects new tasks below " +
             format_bytes(static_cast<double>(least)));
  if (usage.inodes > 0 && usage.free_inodes < few_inodes)
    out.fail("the file system of " + place + " has only " + format_count(usage.free_inodes) +
             " free inodes: delete files");
}

} // namespace

void check_data(const subject& x, report& out) {
  const fs::path directory{x.data_directory()};
  judge_rights(x, directory, out);
  judge_format(x, directory, out);
  const auto existing = nearest_existing(directory);
  const auto mount = mount_of(x.root, existing);
  judge_file_system(mount, directory.string(), out);
  const auto usage = read_usage(existing.string());
  if (usage)
    judge_room(x, *usage, directory.string(), out);
  if (out.is_well() && usage)
    out.good(directory.string() + " (" + mount.type + ") has " + format_bytes(static_cast<double>(usage->free_bytes)) +
             " free");
}

} // namespace overwatch::cli::doctor
