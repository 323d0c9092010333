#pragma once

#include <rocksdb/utilities/backup_engine.h>

#include <set>
#include <string>

namespace overwatch {

/// Checks the files of a backup with the checksums that the store wrote into them. The engine's own checksums are taken
/// while it copies, so they cannot show damage that a file already had.
///
/// `path` is the engine's directory and `files` its environment. SST files in `checked`, by name, are skipped, and
/// intact ones are added. It blocks.
rocksdb::Status check_backup_contents(const rocksdb::BackupEngineReadOnlyBase& engine, rocksdb::Env& files,
                                      const std::string& path, uint32_t id, std::set<std::string>& checked);

} // namespace overwatch
