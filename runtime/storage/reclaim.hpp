#pragma once

#include <cstdint>
#include <functional>
#include <memory>

namespace rocksdb {
class CompactionFilterFactory;
class EventListener;
class FileSystem;
} // namespace rocksdb

namespace overwatch {

class rocks_store;

/// Releases the disk space of deleted and overwritten data when there is too little room for a compaction. It flushes
/// what fits, then rewrites one SST file at a time, so it needs room only for the live data of one file. Files that are
/// almost all live are skipped, and so are all files while a view of the store is open.
///
/// Blocks. Reads continue, and writes pause only for the flush. `stop` is polled on the calling thread.
void reclaim_space(rocks_store& store, const std::function<bool()>& stop);

/// The same for the files of shared values alone, which no compaction frees.
void reclaim_shared_values(rocks_store& store, const std::function<bool()>& stop);

/// Flushes the state if its memtables delete a good part of it, so that compactions free that space. An idle store
/// would never do so. Blocks.
void flush_deletions(rocks_store& store);

/// How many of RocksDB's own compactions and flushes have failed since the store was opened. They fail for lack of
/// space.
uint64_t failed_compactions(rocks_store& store);

/// The number of bytes that were written to the store since it was opened.
uint64_t written_bytes(rocks_store& store);

/// The two parts of RocksDB's configuration that `reclaim_space` depends on.
std::shared_ptr<rocksdb::CompactionFilterFactory> make_reclaim_filters();
std::shared_ptr<rocksdb::FileSystem> make_reclaim_file_system();

/// Makes a compaction over that file system fail for lack of space while `margin_bytes` are still free. RocksDB
/// survives a failed compaction, but a flush that finds the disk full stops all writes.
std::shared_ptr<rocksdb::EventListener> make_compaction_limit(uint64_t margin_bytes);

} // namespace overwatch
