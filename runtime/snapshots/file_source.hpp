#pragma once

#include "runtime/snapshots/snapshot_records.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

/// Reads files by their paths, either as they are now or as a snapshot has them. Everything blocks.
namespace overwatch::snapshots {

struct readable_file {
  file_metadata metadata;
  uint64_t size = 0;
  std::function<std::string(uint64_t offset, uint64_t size)> read; ///< returns less at the end; throws `trouble`
};

/// Returns nothing if the path is no regular file, or cannot be opened. Throws `trouble` or `bundle_error`. Not
/// thread-safe.
using file_source = std::function<std::optional<readable_file>(const std::string& path)>;

std::optional<readable_file> open_live_file(const std::string& path);

/// The files of a snapshot.
file_source captured_source(std::shared_ptr<const manifest> x, std::shared_ptr<const snapshot_records> content);

} // namespace overwatch::snapshots
