#include "config/text/glob.hpp"
#include "runtime/monitoring/monitors/host_mounts.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/known_mounts.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/path_probe.hpp"
#include "runtime/monitoring/monitors/paths.hpp"
#include "runtime/platform/system/machine.hpp"
#include "runtime/platform/system/machine_rates.hpp"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace overwatch::monitors {

namespace {

using std::chrono::steady_clock;

constexpr double bytes_per_mb = 1024 * 1024;
constexpr double nearly_full_percent = 90;

bool has_word(const std::string& options, const std::string& word) {
  return ("," + options + ",").find("," + word + ",") != std::string::npos;
}

/// As /proc/diskstats names it; empty when it has no device of its own.
std::string device_name(const procfs::mount& mount) {
  char path[PATH_MAX];
  for (const auto& link : {"/sys/dev/block/" + mount.device, mount.source})
    if ((link.rfind("/sys/", 0) == 0 || link.rfind("/dev/", 0) == 0) && ::realpath(link.c_str(), path) != nullptr)
      return std::strrchr(path, '/') + 1;
  return {};
}

/// One resource for each device, under the shortest of its mount points.
class disk_probe : public path_probe {
public:
  disk_probe(const monitor_definition& x, std::string prefix, std::shared_ptr<known_mounts> known)
    : target_{x.target}, wanted_{x.target}, prefix_{std::move(prefix)}, known_{std::move(known)}, owner_{"disk " +
                                                                                                         x.target} {
    for (const auto& pattern : list_option(x, "except"))
      except_.emplace_back(pattern);
  }

private:
  std::vector<place> prepare(milliseconds) override {
    auto mounts = procfs::read("/proc/self/mountinfo", procfs::parse_mountinfo);
    const auto missing = known_->missing(owner_, mounts);
    auto leave_out = [&mounts](auto is_left_out) {
      mounts.erase(std::remove_if(mounts.begin(), mounts.end(), is_left_out), mounts.end());
    };
    if (!target_.empty()) // first of all: a device can be meant by any of its mount points
      leave_out([this](const auto& x) { return !wanted_.matches_name(x.point); });
    mounts = mounts_with_data(mounts, remote_mounts::included);
    leave_out([this](const auto& x) { return is_excepted(x); });
    auto host = read_host_mounts();
    for (auto& mount : mounts)
      if (const auto* outside = mount_containing(host, mount.point);
          outside != nullptr && outside->device == mount.device)
        mount.read_only = outside->read_only;
    measure_rates();
    has_overlay_root_ =
      std::any_of(mounts.begin(), mounts.end(), [](const auto& x) { return x.type == "overlay" && x.point == "/"; });
    std::vector<place> result;
    mounts_.clear();
    for (const auto& mount : mounts) {
      result.push_back({mount.point, {}});
      mounts_.insert_or_assign(mount.point, mount);
    }
    for (const auto& point : missing)
      if (!names_one() && !is_excepted({{}, {}, point, {}, {}, {}}))
        result.push_back({point, {}});
    return result.empty() && names_one() ? places_of(target_) : result;
  }

  path_check check_of(const std::string& point, std::any&) override {
    auto mount = mounts_.find(point);
    if (mount == mounts_.end() && !names_one())
      return [id = prefix_ + point, point, known = known_, owner = owner_]() -> std::optional<probe_finding> {
        if (access_error(point, F_OK) != ENOENT)
          return unusable(id, point + " is no longer mounted; mount it, remove the directory, or add it to the option "
                                      "except");
        known->remove(owner, point); // as container runtimes and desktops do when they unmount on purpose
        return std::nullopt;
      };
    if (mount == mounts_.end())
      return [id = prefix_ + point, point] {
        return unusable(id, "no disk is mounted at " + point + "; to monitor a directory, use the kind filesystem");
      };
    return [id = prefix_ + point, mount = mount->second, rates = rates_, known = known_, owner = owner_,
            is_named = !target_.empty(),
            may_repeat_root = has_overlay_root_ && point != "/"]() -> std::optional<probe_finding> {
      auto usage = read_usage(mount.point);
      const space answer{usage ? 0 : errno, usage.value_or(filesystem_usage{})};
      if (!is_disk(mount, answer) || (may_repeat_root && usage && is_shown_by_root(*usage)))
        return std::nullopt;
      // Among all disks are those that someone mounts for a moment.
      if (is_named || !usage || std::max(usage->used_percent, usage->inodes_percent) >= nearly_full_percent ||
          is_mounted_at_boot(mount.point))
        known->add(owner, mount.point);
      else
        known->remove(owner, mount.point);
      return judge(id, mount, answer, *rates);
    };
  }

  probe_finding unresponsive(const std::string& point, std::string problem) const override {
    if (auto mount = mounts_.find(point); mount != mounts_.end())
      problem.insert(point.size(), " (" + mount->second.source + ")");
    return unusable(prefix_ + point, problem);
  }

  struct space {
    int error = 0;
    filesystem_usage usage;
  };

  bool names_one() const { return !target_.empty() && !is_pattern(target_); }

  bool is_excepted(const procfs::mount& mount) const {
    if (mount.type == "overlay" && mount.point != "/" && !names_one())
      return true; // the root of a container: its layers lie on a disk that is looked at
    return std::any_of(except_.begin(), except_.end(), [&](const auto& x) { return x.matches_name(mount.point); });
  }

  static bool is_disk(const procfs::mount& mount, const space& answer) {
    if (answer.error != 0)
      return answer.error != EACCES && answer.error != EPERM && answer.error != ENOENT; // hidden from us
    auto is_image =
      mount.type.compare(0, 5, "fuse.") == 0 && has_word(mount.options, "ro") && answer.usage.free_bytes == 0;
    return answer.usage.total_bytes > 0 && !is_image;
  }

  // The root of a container shows the disk of its host, as do the files that are mounted into it from there.
  static bool is_shown_by_root(const filesystem_usage& x) {
    auto root = read_usage("/");
    return root && x.total_bytes == root->total_bytes && x.inodes == root->inodes;
  }

  static probe_finding unusable(const std::string& id, const std::string& problem) {
    probe_finding result;
    result.resource_id = id;
    result.problem = problem;
    for (const auto* name : {"used_percent", "inodes_percent"})
      result.values.push_back(measured(monitor_kind::disk, name, std::nullopt, problem));
    return result;
  }

  static probe_finding judge(const std::string& id, const procfs::mount& mount, const space& answer,
                             const std::vector<disk_rates>& rates) {
    if (answer.error != 0)
      return unusable(id, mount.point + " cannot be read: " + std::strerror(answer.error));
    probe_finding result;
    result.resource_id = id;
    auto add = [&result](std::string_view name, std::optional<double> value, const std::string& note = {}) {
      result.values.push_back(measured(monitor_kind::disk, name, value, note));
    };
    add("used_percent", answer.usage.used_percent);
    add("free_mb", static_cast<double>(answer.usage.free_bytes) / bytes_per_mb);
    if (answer.usage.inodes > 0)
      add("inodes_percent", answer.usage.inodes_percent);
    auto has_failed = became_read_only(mount) || ext4_stopped_writing(mount.device);
    add("read_only", has_failed || mount.read_only || has_word(mount.options, "ro") ? 1 : 0);
    if (has_failed)
      result.problem = mount.point + " was remounted read-only, usually because of disk errors; check dmesg";
    auto device = device_name(mount);
    for (const auto& rate : rates)
      if (rate.device == device)
        add("busy_percent", rate.busy_percent);
    return result;
  }

  void measure_rates() {
    auto time = steady_clock::now();
    auto counters = procfs::read("/proc/diskstats", procfs::parse_diskstats);
    rates_ = std::make_shared<const std::vector<disk_rates>>(
      rates_of(counters_, counters, std::chrono::duration<double>(time - counted_at_).count()));
    counters_ = std::move(counters);
    counted_at_ = time;
  }

  const std::string target_; // empty: all
  const glob_pattern wanted_;
  std::vector<glob_pattern> except_;
  const std::string prefix_;
  const std::shared_ptr<known_mounts> known_;
  const std::string owner_;
  std::map<std::string, procfs::mount> mounts_; // of this check, by mount point
  bool has_overlay_root_ = false;
  std::vector<procfs::disk_counters> counters_;
  steady_clock::time_point counted_at_;
  std::shared_ptr<const std::vector<disk_rates>> rates_;
};

} // namespace

made_probe make_disk_probe(const monitor_definition& x, std::string prefix, std::shared_ptr<known_mounts> mounts) {
  if (!x.target.empty() && x.target.front() != '/' && !is_pattern(x.target))
    return wrong_target(x, "a mount point or a pattern, such as /home or /mnt/*; omit it to monitor all disks");
  if (auto fault = wrong_pattern(x.target); !fault.empty())
    return wrong_target(x, "a simpler pattern: " + fault);
  return std::unique_ptr<probe>{std::make_unique<disk_probe>(x, std::move(prefix), std::move(mounts))};
}

} // namespace overwatch::monitors
