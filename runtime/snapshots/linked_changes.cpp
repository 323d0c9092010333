#include "runtime/snapshots/linked_changes.hpp"

#include "config/fs/paths.hpp"
#include "runtime/snapshots/places.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <set>
#include <thread>

namespace overwatch::snapshots {

namespace {

timestamp to_timestamp(int64_t whole_seconds, int64_t fraction_ns) {
  return timestamp{std::chrono::seconds{whole_seconds}} + std::chrono::microseconds{fraction_ns / 1'000};
}

std::vector<std::string> link_targets_of(const manifest& x) {
  namespace fs = std::filesystem;
  std::vector<std::string> result;
  for (uint32_t i = 0; i < x.entries.size(); ++i) {
    if (x.entries[i].kind != captured_kind::symlink)
      continue;
    std::error_code failed;
    const auto target = fs::weakly_canonical(fs::path{directory_of(x.path_of(i))} / x.entries[i].target, failed);
    if (!failed)
      result.push_back(target.string());
  }
  return result;
}

} // namespace

std::vector<std::string> reachable_targets(const manifest& captured, const path_scanner& scan, uint64_t max_entries) {
  std::set<std::string> known;
  std::vector<std::string> result;
  const auto add_targets = [&](const manifest& x) {
    for (auto& target : link_targets_of(x)) {
      const auto contains_target = [&](const saved_scope& scope) { return is_within(target, scope.path); };
      if (std::none_of(captured.scopes.begin(), captured.scopes.end(), contains_target) && known.insert(target).second)
        result.push_back(std::move(target));
    }
  };
  add_targets(captured);
  for (const auto& scope : captured.scopes)
    if (const auto current = scan(scope.path))
      add_targets(*current);
  uint64_t entries = 0;
  for (size_t i = 0; i < result.size() && entries < max_entries; ++i)
    if (const auto behind = scan(result[i])) {
      entries += behind->entries.size();
      add_targets(*behind);
    }
  return result;
}

std::vector<std::string> paths_changed_after(const manifest& scanned, timestamp since) {
  std::vector<std::string> result;
  for (uint32_t i = 0; i < scanned.entries.size(); ++i) {
    const auto& x = scanned.entries[i];
    auto changed = to_timestamp(x.changed.seconds, x.changed.nanoseconds);
    if (struct stat directory{};
        x.kind == captured_kind::absent && ::stat(directory_of(scanned.path_of(i)).c_str(), &directory) == 0)
      changed = to_timestamp(directory.st_ctim.tv_sec, directory.st_ctim.tv_nsec);
    if (changed > since)
      result.push_back(scanned.path_of(i));
  }
  return result;
}

// The wait is bounded because the clock may be set back meanwhile.
void wait_for_file_clock(timestamp time) {
  constexpr int max_wait_ms = 50;
  for (int waited_ms = 0; waited_ms < max_wait_ms; ++waited_ms) {
    timespec clock{};
    if (::clock_gettime(CLOCK_REALTIME_COARSE, &clock) != 0 || to_timestamp(clock.tv_sec, clock.tv_nsec) > time)
      return;
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
  }
}

} // namespace overwatch::snapshots
