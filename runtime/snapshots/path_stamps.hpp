#pragma once

#include "runtime/snapshots/manifest.hpp"

#include <map>
#include <string>

namespace overwatch::snapshots {

/// By path, a hash of the status that changes with every write. That of a directory does not change with its entries.
/// A path that is not listed is absent, and so is one with the stamp 0. Stamps are stored, so they must never change.
using path_stamps = std::map<std::string, uint64_t>;

path_stamps stamps_of(const manifest& x);
uint64_t stamp_at(const path_stamps& all, const std::string& path);
inline bool is_directory_stamp(uint64_t x) { return (x & 1U) != 0; }

} // namespace overwatch::snapshots
