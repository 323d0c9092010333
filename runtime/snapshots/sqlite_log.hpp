#pragma once

#include "runtime/snapshots/file_source.hpp"

#include <optional>

namespace overwatch::snapshots {

/// The database file as a checkpoint of its write-ahead log would leave it. Reads of the result must begin at a page.
/// Nothing if `log` has no valid header. Blocks, and throws `trouble`.
///
/// The format is that of https://sqlite.org/fileformat2.html#walformat.
std::optional<readable_file> with_sqlite_log(const readable_file& database, const readable_file& log);

} // namespace overwatch::snapshots
