#include "runtime/storage/reclaim.hpp"

#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/rocks_store.hpp"

#include <rocksdb/compaction_filter.h>
#include <rocksdb/db.h>
#include <rocksdb/file_system.h>
#include <rocksdb/listener.h>
#include <rocksdb/metadata.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

namespace {

// Stays free for the writes that continue meanwhile.
constexpr uint64_t reclaim_margin_bytes = 6ULL << 20;

// An upper bound of what an entry adds to an SST file besides its key and value.
constexpr uint64_t entry_overhead_bytes = 16;

// A file is rewritten if at least this fraction of its data is dead.
constexpr uint64_t dead_share_divisor = 8;

// Each flush adds a file to level 0, and RocksDB stops writes if there are many. It may have no room to merge them
// itself, so neighbours are merged here up to this size.
constexpr uint64_t merged_level_zero_bytes = 4ULL << 20;

// A compaction may always write this much. RocksDB 7.8 fails an assertion if it cannot write an output file without
// entries, and Debian builds it with assertions.
constexpr uint64_t small_output_bytes = 64 << 10;

/// Decides whether an entry of an SST file can be dropped on its own, without merging the file with newer ones.
///
/// The entry must not be newer than `oldest_view`. Whatever hides it there is then a change that the view contains, so
/// no later reader needs the entry, and neither does a restart once that change is durable.
struct liveness {
  const rocks_database* database = nullptr;
  rocksdb::ColumnFamilyHandle* family = nullptr;
  const rocksdb::Snapshot* oldest_view = nullptr;
  bool counts_memtables = true; // then what `oldest_view` sees must be durable before a rewrite
  uint64_t first_offered = 0;   // shared values from this number on may still get an owner

  bool has_shared_values() const { return family == database->values(); }

  /// True if no reader needs the entry.
  bool is_dead(const rocksdb::Slice& key, const rocksdb::Slice& value) const {
    if (!has_shared_values())
      return is_hidden(key, value);
    const auto number = shared_value_number(key.ToStringView());
    return number < first_offered && (value.empty() || !is_value_used(*database, number, oldest_view));
  }

  // RocksDB's persisted tier leaves out the memtables once the state has been written, which every start does.
  bool is_hidden(const rocksdb::Slice& key, const rocksdb::Slice& value) const {
    rocksdb::ReadOptions options;
    options.read_tier = counts_memtables ? rocksdb::kReadAllTier : rocksdb::kPersistedTier;
    options.snapshot = oldest_view;
    options.fill_cache = false;
    rocksdb::PinnableSlice current;
    const auto status = database->db->Get(options, family, key, &current);
    return status.IsNotFound() || (status.ok() && current != value);
  }
};

// Set while this thread rewrites a file. RocksDB runs `CompactFiles` on the calling thread, and no other compaction.
const liveness*& rewrite_of_this_thread() {
  thread_local const liveness* current = nullptr;
  return current;
}

class reclaim_filter final : public rocksdb::CompactionFilter {
public:
  explicit reclaim_filter(const liveness& entries) : entries_{entries} {}

  const char* Name() const override { return "reclaim"; }

  // A shared value is only emptied: the sweep finds the owner records of a file by the range of its keys.
  bool Filter(int /*level*/, const rocksdb::Slice& key, const rocksdb::Slice& value, std::string* new_value,
              bool* value_changed) const override {
    const auto is_dead = entries_.is_dead(key, value);
    if (!is_dead || !entries_.has_shared_values())
      return is_dead;
    new_value->clear();
    *value_changed = true;
    return false;
  }

private:
  liveness entries_;
};

class reclaim_filters final : public rocksdb::CompactionFilterFactory {
public:
  const char* Name() const override { return "reclaim"; }

  std::unique_ptr<rocksdb::CompactionFilter>
  CreateCompactionFilter(const rocksdb::CompactionFilter::Context& /*context*/) override {
    const auto* entries = rewrite_of_this_thread();
    return entries == nullptr ? nullptr : std::make_unique<reclaim_filter>(*entries);
  }
};

// The free space that the next file of this thread must leave; 0: any.
uint64_t& margin_of_next_file() {
  thread_local uint64_t bytes = 0;
  return bytes;
}

class compaction_limit final : public rocksdb::EventListener {
public:
  explicit compaction_limit(uint64_t margin_bytes) : margin_bytes_{margin_bytes} {}

  // RocksDB calls it on the thread that then creates the file.
  void OnTableFileCreationStarted(const rocksdb::TableFileCreationBriefInfo& file) override {
    if (file.reason == rocksdb::TableFileCreationReason::kCompaction && rewrite_of_this_thread() == nullptr)
      margin_of_next_file() = margin_bytes_ + reclaim_margin_bytes;
  }

private:
  uint64_t margin_bytes_;
};

class limited_writer final : public rocksdb::FSWritableFileOwnerWrapper {
public:
  limited_writer(std::unique_ptr<rocksdb::FSWritableFile>&& file, std::string path, uint64_t margin_bytes)
    : FSWritableFileOwnerWrapper{std::move(file)}, path_{std::move(path)}, margin_bytes_{margin_bytes} {}

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    written_bytes_ += data.size();
    std::error_code failed;
    if (const auto space = std::filesystem::space(path_, failed);
        !failed && space.available < margin_bytes_ && written_bytes_ > small_output_bytes)
      return rocksdb::IOStatus::NoSpace(path_);
    return FSWritableFileOwnerWrapper::Append(data, options, debug);
  }

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo& /*checksum*/, rocksdb::IODebugContext* debug) override {
    return Append(data, options, debug);
  }

private:
  std::string path_;
  uint64_t margin_bytes_;
  uint64_t written_bytes_ = 0;
};

class reclaim_file_system final : public rocksdb::FileSystemWrapper {
public:
  reclaim_file_system() : FileSystemWrapper{rocksdb::FileSystem::Default()} {}

  const char* Name() const override { return "reclaim"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override {
    auto status = FileSystemWrapper::NewWritableFile(path, options, result, debug);
    if (const auto margin = std::exchange(margin_of_next_file(), 0); status.ok() && margin > 0)
      *result = std::make_unique<limited_writer>(std::move(*result), path, margin);
    return status;
  }

  // RocksDB would preallocate the size of the input, including its dead data.
  rocksdb::FileOptions OptimizeForCompactionTableWrite(const rocksdb::FileOptions& options,
                                                       const rocksdb::ImmutableDBOptions& database) const override {
    auto result = FileSystemWrapper::OptimizeForCompactionTableWrite(options, database);
    result.allow_fallocate = false;
    return result;
  }

  // Once the disk has been full, RocksDB refuses a compaction unless twice its input fits. A rewrite has measured what
  // it needs.
  rocksdb::IOStatus GetFreeSpace(const std::string& path, const rocksdb::IOOptions& options, uint64_t* bytes,
                                 rocksdb::IODebugContext* debug) override {
    if (rewrite_of_this_thread() == nullptr)
      return FileSystemWrapper::GetFreeSpace(path, options, bytes, debug);
    *bytes = UINT64_MAX;
    return rocksdb::IOStatus::OK();
  }
};

/// SST files that are rewritten together: small ones of level 0, or those that share a key. Usually it is one.
struct rewrite_unit {
  liveness entries;
  int level = 0;
  std::vector<std::string> paths;
  rocksdb::SequenceNumber newest_entry = 0;
  uint64_t file_bytes = 0;
  uint64_t live_bytes = 0; // before compression
  uint64_t dead_bytes = 0; // likewise

  /// Includes a margin, which is small for a file that is almost all dead: that one must go even on a full disk.
  uint64_t needed_bytes() const {
    constexpr uint64_t metadata_bytes = 256 << 10;
    const auto output = std::min(live_bytes, file_bytes) + metadata_bytes;
    return output + std::min(output, reclaim_margin_bytes);
  }

  /// An estimate of what the rewrite frees.
  uint64_t gained_bytes() const {
    const auto share = static_cast<double>(dead_bytes) / static_cast<double>(live_bytes + dead_bytes + 1);
    return static_cast<uint64_t>(share * static_cast<double>(file_bytes));
  }
};

// An upper bound of the size of the SST file that a flush writes.
uint64_t flushed_size(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  constexpr uint64_t tombstone_bytes = 64;
  uint64_t entries = 0;
  db.GetIntProperty(family, rocksdb::DB::Properties::kNumEntriesActiveMemTable, &entries);
  uint64_t result = entries * tombstone_bytes;
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kMemtableTier;
  const std::unique_ptr<rocksdb::Iterator> i{db.NewIterator(options, family)};
  for (i->SeekToFirst(); i->Valid(); i->Next())
    result += i->key().size() + i->value().size();
  return result;
}

// Flushing all key spaces also deletes the write-ahead logs. Writes wait meanwhile, because the first one would
// preallocate a new log in the space that the flush needs.
void flush_what_fits(rocks_store& store) {
  auto& database = store.database();
  store.hold_still([&] {
    std::vector<rocksdb::ColumnFamilyHandle*> families;
    auto needed = reclaim_margin_bytes;
    for (auto* family : {database.family(key_space::state), database.family(key_space::series),
                         database.family(key_space::log), database.values()}) {
      needed += flushed_size(*database.db, family);
      if (needed <= store.free_bytes())
        families.push_back(family);
    }
    rocksdb::FlushOptions options;
    options.allow_write_stall = true;
    // After a failure, the next write gets the same error and handles it.
    if (!families.empty() && database.db->Flush(options, families).ok())
      database.synced->manifest_changed();
  });
}

// False if the file cannot be read, as when a compaction has replaced it.
bool measure_file(const std::string& path, rewrite_unit& unit, const std::function<bool()>& stop) {
  rocksdb::SstFileReader file{unit.entries.database->db->GetOptions(unit.entries.family)};
  if (!file.Open(path).ok())
    return false;
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> i{file.NewIterator(options)};
  for (i->SeekToFirst(); i->Valid() && !stop(); i->Next()) {
    unit.live_bytes += i->key().size() + entry_overhead_bytes; // a dead entry may leave a tombstone
    (unit.entries.is_dead(i->key(), i->value()) ? unit.dead_bytes : unit.live_bytes) += i->value().size();
  }
  unit.live_bytes += file.GetTableProperties()->num_deletions * 4 * entry_overhead_bytes;
  return true;
}

// Leaves out the units with entries that are newer than the view. RocksDB would filter those too, whatever the view.
void add_rewrite_units(const liveness& entries, std::vector<rewrite_unit>& out) {
  rocksdb::ColumnFamilyMetaData family;
  entries.database->db->GetColumnFamilyMetaData(entries.family, &family);
  for (const auto& level : family.levels) {
    const std::string* previous_end = nullptr;
    for (const auto& file : level.files) {
      if (previous_end == nullptr || (level.level == 0 ? out.back().file_bytes + file.size > merged_level_zero_bytes
                                                       : *previous_end < file.smallestkey))
        out.push_back({entries, level.level, {}});
      out.back().paths.push_back(file.db_path + file.name);
      out.back().file_bytes += file.size;
      out.back().newest_entry = std::max(out.back().newest_entry, file.largest_seqno);
      previous_end = &file.largestkey;
    }
  }
  const auto is_newer = [&](const rewrite_unit& x) {
    return x.newest_entry > entries.oldest_view->GetSequenceNumber();
  };
  std::erase_if(out, is_newer);
}

// False if a compaction has replaced the files.
bool rewrite_files(const rewrite_unit& unit) {
  rocksdb::CompactionOptions options;
  // Not that of the level: it may be none while the file is compressed, and the output would then outgrow its input.
  options.compression = rocksdb::kLZ4Compression;
  rewrite_of_this_thread() = &unit.entries;
  auto& db = *unit.entries.database->db;
  const auto rewrite = [&] { return db.CompactFiles(options, unit.entries.family, unit.paths, unit.level); };
  // One of RocksDB's own compactions may have the files, and then fail for lack of space. Pausing waits for its end.
  auto status = rewrite();
  if (status.IsAborted() && db.PauseBackgroundWork().ok()) {
    status = rewrite();
    db.ContinueBackgroundWork().PermitUncheckedError();
  }
  rewrite_of_this_thread() = nullptr;
  return !status.IsInvalidArgument();
}

// Rewrites those of the units that have enough dead data, as far as there is room. The reserve is given up only if the
// rewrites free more than they take of it. `is_ready` gets the bytes that they would free, and allows them.
// Returns false if one of the files was gone.
bool rewrite_sparse_files(rocks_store& store, std::vector<rewrite_unit> units,
                          const std::function<bool(uint64_t)>& is_ready, const std::function<bool()>& stop) {
  std::multimap<uint64_t, const rewrite_unit*> postponed; // by the space that they need
  uint64_t postponed_gain = 0;
  auto has_found_all = true;
  for (auto& unit : units) {
    for (const auto& path : unit.paths)
      has_found_all = measure_file(path, unit, stop) && has_found_all;
    if (stop())
      return true;
    const auto merges_files = unit.level == 0 && unit.paths.size() > 1;
    if (!merges_files && unit.dead_bytes <= (unit.live_bytes + unit.dead_bytes) / dead_share_divisor)
      continue;
    if (is_ready(postponed_gain + unit.gained_bytes()) && store.free_bytes() >= unit.needed_bytes()) {
      has_found_all = rewrite_files(unit) && has_found_all;
    } else {
      postponed.emplace(unit.needed_bytes(), &unit);
      postponed_gain += unit.gained_bytes();
    }
  }
  for (const auto& [needed, unit] : postponed)
    if (!stop() && is_ready(postponed_gain) && store.free_bytes() + postponed_gain >= needed && store.make_room(needed))
      has_found_all = rewrite_files(*unit) && has_found_all;
  return has_found_all;
}

// Frees the dead shared values, and the dead entries of `spaces`.
void reclaim_files(rocks_store& store, std::initializer_list<key_space> spaces, const std::function<bool()>& stop) {
  auto& database = store.database();
  const auto first_offered = store.sweep().close_offers();
  rocksdb::ManagedSnapshot view{database.db.get()};
  uint64_t views = 0;
  if (!database.db->GetIntProperty(rocksdb::DB::Properties::kNumSnapshots, &views) || views > 1)
    return; // an older view may still read what is dead now
  const auto units_of = [&](bool counts_memtables) {
    std::vector<rewrite_unit> units;
    if (counts_memtables && store.sweep().outwait_readers(stop))
      add_rewrite_units({&database, database.values(), view.snapshot(), true, first_offered}, units);
    for (const auto space : spaces)
      add_rewrite_units({&database, database.family(space), view.snapshot(), counts_memtables}, units);
    return units;
  };
  std::optional<bool> is_durable; // all that the view sees, including the sweep's writes, which are not synced
  const auto make_durable = [&](uint64_t gained_bytes) {
    if (!is_durable.value_or(false))
      is_durable =
        store.write({}, true) == store_result::done && store.checkpoint_for(gained_bytes) == store_result::done;
    return *is_durable;
  };
  // When a view ends, RocksDB rewrites files on its own, and their successors still have the dead shared values.
  if (!rewrite_sparse_files(store, units_of(true), make_durable, stop))
    rewrite_sparse_files(store, units_of(true), make_durable, stop);
  if (!is_durable.value_or(true)) // no checkpoint fits, so only what earlier flushes have hidden can go
    rewrite_sparse_files(
      store, units_of(false), [](uint64_t) { return true; }, stop);
}

} // namespace

void reclaim_space(rocks_store& store, const std::function<bool()>& stop) {
  store.sweep().run_fully(stop); // first, because dead files need no room
  flush_what_fits(store);
  store.sweep().run_fully(stop);
  reclaim_files(store, {key_space::log, key_space::state, key_space::series}, stop);
}

void reclaim_shared_values(rocks_store& store, const std::function<bool()>& stop) {
  store.sweep().run_fully(stop);
  reclaim_files(store, {}, stop);
}

void flush_deletions(rocks_store& store) {
  using properties = rocksdb::DB::Properties;
  auto& database = store.database();
  auto* const state = database.family(key_space::state);
  const auto property = [&](const std::string& name) {
    uint64_t value = 0;
    database.db->GetIntProperty(state, name, &value);
    return value;
  };
  constexpr uint64_t least_deletions = 4'096; // the estimate of the keys is 0 until RocksDB has sampled some files
  const auto many = std::max(least_deletions, property(properties::kEstimateNumKeys) / dead_share_divisor);
  if (property(properties::kNumDeletesActiveMemTable) >= many &&
      property(properties::kLiveSstFilesSize) >= database.db->GetOptions(state).write_buffer_size)
    store.checkpoint(); // if it does not fit, the disk is low, and `reclaim_space` follows
}

uint64_t failed_compactions(rocks_store& store) {
  uint64_t count = 0;
  store.database().db->GetIntProperty(rocksdb::DB::Properties::kBackgroundErrors, &count);
  return count;
}

uint64_t written_bytes(rocks_store& store) {
  std::map<std::string, std::string> statistics;
  store.database().db->GetMapProperty(rocksdb::DB::Properties::kDBStats, &statistics);
  return std::stoull(statistics.at("db.user_bytes_written"));
}

std::shared_ptr<rocksdb::CompactionFilterFactory> make_reclaim_filters() { return std::make_shared<reclaim_filters>(); }

std::shared_ptr<rocksdb::FileSystem> make_reclaim_file_system() { return std::make_shared<reclaim_file_system>(); }

std::shared_ptr<rocksdb::EventListener> make_compaction_limit(uint64_t margin_bytes) {
  return std::make_shared<compaction_limit>(margin_bytes);
}

} // namespace overwatch
