#pragma once

#include <rocksdb/env.h>
#include <rocksdb/status.h>

#include <string>

namespace overwatch {

/// Reads an SST file through `files` and compares every block with the checksum that was written with it. It reads from
/// the disk instead of the page cache where the file system allows that. It blocks.
rocksdb::Status check_table_blocks(rocksdb::Env& files, const std::string& path);

} // namespace overwatch
