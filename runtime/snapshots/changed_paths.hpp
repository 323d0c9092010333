#pragma once

#include "runtime/snapshots/snapshot_records.hpp"

#include <string>
#include <vector>

namespace overwatch::snapshots {

std::vector<std::string> scope_paths_of(const manifest& x);

/// The paths at which `after`, a new scan of a snapshot's scopes, differs from the snapshot. A file that was written
/// again counts even with equal content, because its writer relies on that content. Blocks, and throws `trouble` or
/// `bundle_error`.
std::vector<std::string> changed_paths(const manifest& before, const snapshot_records& content, const manifest& after,
                                       milliseconds recent);

} // namespace overwatch::snapshots
