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

} // namespace

std::vector<std::string> outside_targets_of(const manifest& x) {
  namespace fs = std::filesystem;
  std::set<std::string> targets;
  for (uint32_t i = 0; i < x.entries.size(); ++i) {
    if (x.entries[i].kind != captured_kind::symlink)
      continue;
    std::error_code failed;
    auto target = fs::weakly_canonical(fs::path{directory_of(x.path_of(i))} / x.entries[i].target, failed).string();
    const auto contains_target = [&](const saved_scope& scope) { return is_within(target, scope.path); };
    if (!failed && std::none_of(x.scopes.begin(), x.scopes.end(), contains_target))
      targets.insert(std::move(target));
  }
  return {targets.begin(), targets.end()};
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
