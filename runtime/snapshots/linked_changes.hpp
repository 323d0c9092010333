#pragma once

#include "runtime/snapshots/manifest.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

/// What an attempt changes through the links inside its captured directories. Their targets are not captured, so only
/// the time of a change shows it. All functions block.
namespace overwatch::snapshots {

/// Returns nothing for a path that cannot be scanned.
using path_scanner = std::function<std::optional<manifest>(const std::string& path)>;

/// The resolved places outside a snapshot's scopes that links lead to: those that were captured, those that are in the
/// scopes now, and those in their targets. No further target is searched once `max_entries` outside were seen.
std::vector<std::string> reachable_targets(const manifest& captured, const path_scanner& scan, uint64_t max_entries);

/// The paths of a scan that were changed after `since`. A missing path has the time of its directory.
std::vector<std::string> paths_changed_after(const manifest& scanned, timestamp since);

/// Returns once a change of a file gets a later time than `time`. The kernel's clock for files lags by one tick.
void wait_for_file_clock(timestamp time);

} // namespace overwatch::snapshots
