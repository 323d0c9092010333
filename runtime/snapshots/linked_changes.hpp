#pragma once

#include "runtime/snapshots/manifest.hpp"

#include <string>
#include <vector>

/// What an attempt changes through the links inside its captured directories. Their targets are not captured, so only
/// the time of a change shows it. All functions block.
namespace overwatch::snapshots {

/// The resolved targets of the manifest's links that lie outside its scopes.
std::vector<std::string> outside_targets_of(const manifest& x);

/// The paths of a scan that were changed after `since`. A missing path has the time of its directory.
std::vector<std::string> paths_changed_after(const manifest& scanned, timestamp since);

/// Returns once a change of a file gets a later time than `time`. The kernel's clock for files lags by one tick.
void wait_for_file_clock(timestamp time);

} // namespace overwatch::snapshots
