#include "runtime/storage/table_check.hpp"

#include <rocksdb/convenience.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>

namespace overwatch {

rocksdb::Status check_table_blocks(rocksdb::Env& files, const std::string& path) {
  rocksdb::BlockBasedTableOptions table;
  table.no_block_cache = true;
  rocksdb::Options options;
  options.env = &files;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  rocksdb::ReadOptions reading;
  reading.readahead_size = 1 << 20;
  rocksdb::EnvOptions uncached;
  uncached.use_direct_reads = true;
  if (std::unique_ptr<rocksdb::RandomAccessFile> file; !files.NewRandomAccessFile(path, &file, uncached).ok())
    uncached.use_direct_reads = false;
  return rocksdb::VerifySstFileChecksum(options, uncached, reading, path);
}

} // namespace overwatch
