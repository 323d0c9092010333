#pragma once

#include "runtime/snapshots/path_stamps.hpp"

#include <optional>
#include <string>

/// The paths that a snapshot's restore had to leave, because they belong to databases in use. Every further restore of
/// that snapshot is limited to them. `store` is the directory of all snapshots. Everything blocks.
namespace overwatch::snapshots {

/// Nothing if no restore has left any. Throws `trouble`.
std::optional<path_set> read_owed_paths(const std::string& store, const std::string& name);

/// Durable. Throws `trouble`.
void write_owed_paths(const std::string& store, const std::string& name, const path_set& paths);

void erase_owed_paths(const std::string& store, const std::string& name);

} // namespace overwatch::snapshots
