#pragma once

#include "runtime/snapshots/file_source.hpp"

#include <cstdint>
#include <string>

/// Hashes of what files hold. Readers of SQLite and Git do not change them: a database counts with the transactions in
/// its write-ahead log, and Git's index without its cached file times. Digests are stored, so they must never change.
///
/// Everything blocks. The digest of a file that cannot be read is `unknown_digest`.
namespace overwatch::snapshots {

inline constexpr uint64_t unknown_digest = 0;

uint64_t content_digest(const file_source& files, const std::string& path);

/// Also covers the mode, the owner and the extended attributes.
uint64_t file_digest(const file_source& files, const std::string& path);

bool is_database_in(const file_source& files, const std::string& path);

} // namespace overwatch::snapshots
