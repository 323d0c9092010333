#pragma once

#include "messages/time.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace overwatch::monitors {

/// The mount points that checks have measured, so that a missing one is a failure even after a restart. `owner` stands
/// for a monitor's kind and target. Thread-safe; a change blocks until the file is written.
class known_mounts {
public:
  static constexpr size_t max_owners = 10'000;
  static constexpr size_t max_points = 1'000; ///< of one owner

  /// An owner that is not checked for this long, while the node runs, is forgotten.
  static constexpr std::chrono::hours forget_after{48};

  /// `file`: empty for none.
  explicit known_mounts(std::string file = {});

  void add(const std::string& owner, const std::string& point);
  void remove(const std::string& owner, const std::string& point);

  /// The owner's mount points that `mounts` lacks, except those that an automounter brings back on access.
  std::vector<std::string> missing(const std::string& owner, const std::vector<procfs::mount>& mounts);

private:
  struct owned_points {
    std::set<std::string> points;
    std::chrono::steady_clock::time_point used_at = std::chrono::steady_clock::now();
  };

  void save();

  const std::string file_;
  std::mutex mutex_;
  std::map<std::string, owned_points> owners_;
  std::chrono::steady_clock::time_point pruned_at_ = std::chrono::steady_clock::now();
  bool is_saved_ = true;
};

/// True if `fstab` has an entry that is mounted at `point` during boot.
bool is_mounted_at_boot(const std::string& point, const std::string& fstab = "/etc/fstab");

} // namespace overwatch::monitors
