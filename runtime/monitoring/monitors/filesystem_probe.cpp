#include "config/text/glob.hpp"
#include "runtime/monitoring/monitors/host_mounts.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/known_mounts.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/path_probe.hpp"
#include "runtime/monitoring/monitors/paths.hpp"
#include "runtime/platform/system/machine.hpp"

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace overwatch::monitors {

namespace {

/// Notices that a mount has gone, which leaves a path on the file system underneath.
struct mount_guard {
  std::shared_ptr<known_mounts> known;
  std::string owner;
  std::vector<procfs::mount> mounts = read_mounts();
  std::vector<std::string> missing = known->missing(owner, mounts);

  static std::vector<procfs::mount> read_mounts() {
    auto host = read_host_mounts();
    return host.empty() ? procfs::read("/proc/self/mountinfo", procfs::parse_mountinfo) : host;
  }

  /// The missing mount point that held `path`; empty if there is none. Call it after the measurement.
  std::string lost_mount_of(const std::string& path) const {
    std::error_code unresolved;
    const auto real = std::filesystem::weakly_canonical(path, unresolved).string();
    const auto* mount = mount_containing(mounts, real);
    struct stat found {};
    const auto exists = ::stat(real.c_str(), &found) == 0;
    if (unresolved || mount == nullptr)
      return {};
    // The table may have changed since the check began.
    if (missing.empty() && exists && mount->device == device_of(found))
      return judge(real, exists);
    return mount_guard{known, owner}.judge(real, exists);
  }

  std::string judge(const std::string& real, bool exists) const {
    for (const auto& point : missing)
      if ((real + '/').rfind(point + '/', 0) == 0)
        return point;
    if (const auto* mount = mount_containing(mounts, real); exists && mount != nullptr)
      known->add(owner, mount->point);
    return {};
  }

  static std::string device_of(const struct stat& x) {
    return std::to_string(major(x.st_dev)) + ":" + std::to_string(minor(x.st_dev));
  }
};

/// Whether paths are there and can be written, and how much space is left.
class filesystem_probe : public path_probe {
public:
  filesystem_probe(const monitor_definition& x, std::shared_ptr<known_mounts> mounts)
    : target_{x.target}, must_be_writable_{flag_option(x, "writable")}, known_{flag_option(x, "require-mount")
                                                                                 ? std::move(mounts)
                                                                                 : nullptr} {}

private:
  std::vector<place> prepare(milliseconds) override {
    host_ = std::make_shared<const std::vector<procfs::mount>>(read_host_mounts());
    auto result = places_of(target_);
    if (!known_)
      return result;
    guard_ = std::make_shared<const mount_guard>(mount_guard{known_, "filesystem " + target_});
    if (is_pattern(target_)) // the matches on a lost mount are gone, so its mount point stands for them
      for (const auto& point : guard_->missing)
        result.push_back({point, {}});
    return result;
  }

  path_check check_of(const std::string& path, std::any&) override {
    return [path, host = host_, writable = must_be_writable_, guard = guard_,
            is_match = is_pattern(target_)]() -> std::optional<probe_finding> {
      const auto seen = see(path, *host);
      const auto lost = guard ? guard->lost_mount_of(path) : std::string{};
      if (lost.empty())
        return judge(path, seen, writable);
      if (is_match && lost == path && seen.missing == ENOENT) { // whoever removes the mount point means it
        guard->known->remove(guard->owner, lost);
        return std::nullopt;
      }
      probe_finding result{path,
                           {measured(monitor_kind::filesystem, "exists", 0)},
                           lost + " is no longer mounted; mount it, or set the option require-mount=no"};
      add_unknown_space(result);
      return result;
    };
  }

  probe_finding unresponsive(const std::string& path, std::string problem) const override {
    probe_finding result{path, {}, std::move(problem)};
    add_unknown_space(result);
    return result;
  }

  static void add_unknown_space(probe_finding& x) {
    for (const auto* name : {"used_percent", "inodes_percent"})
      x.values.push_back(measured(monitor_kind::filesystem, name, std::nullopt, x.problem));
  }

  struct sight { // numbers of errors; 0: none
    int missing = 0;
    int not_writable = 0;
    int unreadable = 0;
    filesystem_usage usage;
  };

  static sight see(const std::string& path, const std::vector<procfs::mount>& host) {
    sight result;
    result.missing = access_error(path, F_OK);
    if (result.missing != 0)
      return result;
    result.not_writable = access_error(path, W_OK);
    // The kernel checks permissions before the mount's flag, so EROFS from a sandbox means that they allow writing.
    if (std::error_code gone; !host.empty() && (result.not_writable == 0 || result.not_writable == EROFS))
      if (const auto* mount = mount_containing(host, std::filesystem::canonical(path, gone).string()))
        result.not_writable = mount->read_only || became_read_only(*mount) ? EROFS : 0;
    if (struct stat found{}; ::stat(path.c_str(), &found) == 0 && ext4_stopped_writing(mount_guard::device_of(found)))
      result.not_writable = EROFS;
    if (auto usage = read_usage(path))
      result.usage = *usage;
    else
      result.unreadable = errno;
    return result;
  }

  static probe_finding judge(const std::string& path, const sight& seen, bool must_be_writable) {
    probe_finding result;
    result.resource_id = path;
    auto add = [&result](std::string_view name, double value) {
      result.values.push_back(measured(monitor_kind::filesystem, name, value));
    };
    if (seen.missing == EACCES) {
      result.unreachable = true;
      result.problem = "the node's user has no permission to search the directories above " + path;
      return result;
    }
    add("exists", seen.missing == 0 ? 1 : 0);
    add("writable", seen.missing == 0 && seen.not_writable == 0 ? 1 : 0);
    if (seen.missing != 0)
      result.problem = path + " cannot be reached: " + std::strerror(seen.missing);
    else if (seen.unreadable != 0)
      result.problem = path + " cannot be read: " + std::strerror(seen.unreadable);
    else if (must_be_writable && seen.not_writable != 0)
      result.problem = path + " cannot be written: " + std::strerror(seen.not_writable) +
                       (seen.not_writable == EACCES ? "; set writable=no if the node's user need not write there" : "");
    if (seen.missing != 0 || seen.unreadable != 0) {
      add_unknown_space(result);
      return result;
    }
    constexpr double bytes_per_mb = 1024 * 1024;
    if (seen.usage.total_bytes > 0) {
      add("used_percent", seen.usage.used_percent);
      add("free_mb", static_cast<double>(seen.usage.free_bytes) / bytes_per_mb);
    }
    if (seen.usage.inodes > 0)
      add("inodes_percent", seen.usage.inodes_percent);
    return result;
  }

  const std::string target_;
  const bool must_be_writable_;
  const std::shared_ptr<known_mounts> known_; // null: mounts may disappear
  std::shared_ptr<const mount_guard> guard_;  // of this check
  std::shared_ptr<const std::vector<procfs::mount>> host_;
};

} // namespace

made_probe make_filesystem_probe(const monitor_definition& x, std::shared_ptr<known_mounts> mounts) {
  if (x.target.empty() || x.target.front() != '/')
    return wrong_target(x, "an absolute path, or a pattern for some: /srv/data, /mnt/*");
  if (auto fault = wrong_pattern(x.target); !fault.empty())
    return wrong_target(x, "a simpler pattern: " + fault);
  return std::unique_ptr<probe>{std::make_unique<filesystem_probe>(x, std::move(mounts))};
}

} // namespace overwatch::monitors
