#include "runtime/storage/rocks_store.hpp"

#include "messages/error_code.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/storage_failed.hpp"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/perf_level.h>
#include <rocksdb/write_batch.h>

#include <algorithm>

namespace overwatch {

namespace {

// Room that the two kept batches start with; they grow to what the journal's batches need.
constexpr size_t reserved_batch_bytes = 256 * 1024;

// A batch that grew above this gives its memory back.
constexpr size_t kept_batch_bytes = 16 * 1024 * 1024;

// Space that is left alone on the disk: a write that would go below it is refused before it is tried. RocksDB 7.8
// recovers by itself when a flush finds the disk full, but never when an append to the write-ahead log does.
constexpr uint64_t reserved_disk_bytes = 4 * 1024 * 1024;

// With so much left nobody fills the disk before the next look: one at each write takes a hundredth of all submits.
constexpr uint64_t plenty_of_bytes = 1ULL << 30;
constexpr std::chrono::milliseconds room_interval{100};

// How long RocksDB may need to go on once there is space again (it looks every 5 s). Beyond it only a restart helps.
constexpr std::chrono::seconds resume_limit{20};

void empty_batch(std::unique_ptr<rocksdb::WriteBatch>& batch) {
  if (!batch || batch->GetDataSize() > kept_batch_bytes)
    batch = std::make_unique<rocksdb::WriteBatch>(reserved_batch_bytes);
  else
    batch->Clear();
}

void add_change(rocksdb::WriteBatch& batch, rocks_database& database, const write_batch::change& change) {
  auto* const family = database.family(change.space);
  switch (change.what) {
  case write_batch::kind::put:
    database.sharing.put(batch, change);
    break;
  case write_batch::kind::erase:
    batch.Delete(family, change.key);
    break;
  case write_batch::kind::erase_range:
    if (const auto last = visible_end(change.value); change.key < last) // RocksDB takes a reversed range for an error
      batch.DeleteRange(family, change.key, last);
    break;
  }
}

/// Puts changes into the order of their keys and drops all but the last of each key. Most of what a write costs is
/// finding the places of its keys in the memtable: neighbours are found a third faster. Changes with a range among
/// them stay as they are.
void sort_changes(std::vector<const write_batch::change*>& changes) {
  auto is_range = [](const auto* x) { return x->what == write_batch::kind::erase_range; };
  if (std::any_of(changes.begin(), changes.end(), is_range))
    return;
  std::stable_sort(changes.begin(), changes.end(), [](const auto* x, const auto* y) { return x->key < y->key; });
  auto same_key = [](const auto* x, const auto* y) { return x->key == y->key; };
  // From the back, so that unique keeps the last of equal ones; then the kept ones are at the back.
  changes.erase(changes.begin(), std::unique(changes.rbegin(), changes.rend(), same_key).base());
}

/// Makes all write-ahead logs obsolete; any unflushed key space would pin them. RocksDB continues with a new file.
rocksdb::Status flush_all(rocks_database& database) {
  rocksdb::FlushOptions options;
  options.allow_write_stall = true;
  return database.db->Flush(options, database.handles);
}

/// Deletes the files that hold only entries which the batch has erased. A long log lies in deep levels, where no
/// compaction would reach it for a long time. The batch must be durable. A failure only keeps the files.
void drop_erased_log_files(const rocks_store& store, rocks_database& database, const write_batch& batch) {
  for (auto range = batch.changes.begin(); range != batch.changes.end(); ++range) {
    if (range->space != key_space::log || range->what != write_batch::kind::erase_range || range->key >= range->value)
      continue;
    auto is_inside = [&](const auto& x) {
      return x.space == key_space::log && x.key >= range->key && x.key < range->value;
    };
    // The manifest must have room for the change.
    if (std::any_of(range + 1, batch.changes.end(), is_inside) || store.free_bytes() < 4 * reserved_disk_bytes)
      continue;
    const rocksdb::Slice first{range->key};
    const auto end = visible_end(range->value);
    const rocksdb::Slice last{end};
    rocksdb::DeleteFilesInRange(database.db.get(), database.family(key_space::log), &first, &last, false);
  }
}

/// RocksDB also reports that it is recovering while only a compaction waits for space.
bool accepts_writes(rocks_database& database) {
  rocksdb::WriteBatch nothing;
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  return database.db->Write(options, &nothing).ok();
}

} // namespace

rocks_store::rocks_store(std::unique_ptr<data_directory> directory, std::unique_ptr<rocks_database> database)
  : directory_{std::move(directory)}, database_{std::move(database)}, reader_{*database_,
                                                                              rocks_reader::moment::always_now} {}

rocks_store::~rocks_store() {
  if (unsynced_ && !full_)
    database_->db->SyncWAL();
  // Closing flushes the state. When that fails, the log still has everything.
  database_->close();
}

std::optional<std::string> rocks_store::get(key_space space, std::string_view key) const {
  return reader_.get(space, key);
}

std::vector<std::optional<std::string>> rocks_store::get_many(key_space space,
                                                              const std::vector<std::string>& keys) const {
  return reader_.get_many(space, keys);
}

std::unique_ptr<store_cursor> rocks_store::scan(key_space space, std::string first, std::string last,
                                                bool reverse) const {
  return reader_.scan(space, std::move(first), std::move(last), reverse);
}

std::unique_ptr<store_reader> rocks_store::view() const {
  return std::make_unique<rocks_reader>(*database_, rocks_reader::moment::now);
}

store::write_result rocks_store::write(const write_batch& batch, bool sync) {
  std::lock_guard guard{writing_};
  const auto result = write_held(batch, sync);
  auto concerns_sweep = [](const auto& x) {
    return x.space != key_space::series && (x.what != write_batch::kind::put || !x.shared.empty());
  };
  if (std::any_of(batch.changes.begin(), batch.changes.end(), concerns_sweep))
    sweep_.note_change();
  return result;
}

store::write_result rocks_store::write_from_current(const std::function<write_batch()>& make) {
  const std::lock_guard guard{writing_};
  return write_held(make(), false);
}

store::write_result rocks_store::write_held(const write_batch& batch, bool sync) {
  // Counting every comparison of keys for RocksDB's statistics, which nobody reads, is a fifth of a write.
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
  if (!resume() || (!batch.empty() && !raise_format_held()))
    return write_result::no_space;
  empty_batch(logged_);
  empty_batch(unlogged_);
  database_->sharing.settle(false); // of an earlier batch that failed
  std::vector<const write_batch::change*> state_changes;
  for (const auto& change : batch.changes) {
    if (change.space == key_space::state)
      state_changes.push_back(&change);
    else
      add_change(*logged_, *database_, change);
  }

  // State goes to a memtable only. Reads wait for it, so a full disk must not hold it up.
  if (logged_->Count() > 0 && !has_room(logged_->GetDataSize()))
    return write_result::no_space;

  auto syncs = sync && (unsynced_ || logged_->Count() > 0);
  if (logged_->Count() > 0) {
    rocksdb::WriteOptions options;
    options.sync = sync;
    auto result = judge("cannot write to the log", database_->db->Write(options, logged_.get()));
    if (result != write_result::done)
      return result;
    unsynced_ = !sync;
    database_->sharing.settle(true);
  } else if (sync && unsynced_) {
    auto result = judge("cannot sync the write-ahead log", database_->db->SyncWAL());
    if (result != write_result::done)
      return result;
    unsynced_ = false;
  }
  if (syncs && !database_->synced->wal_synced()) {
    auto result = judge("cannot flush after the write-ahead log was deleted", flush_all(*database_));
    if (result != write_result::done)
      return result;
    database_->synced->manifest_changed();
  }

  if (syncs && logged_->HasDeleteRange())
    drop_erased_log_files(*this, *database_, batch);

  sort_changes(state_changes);
  for (const auto* change : state_changes)
    add_change(*unlogged_, *database_, *change);
  if (unlogged_->Count() == 0)
    return write_result::done;
  // All of these go into one memtable of one column family: RocksDB switches memtables before it takes up a
  // batch, never inside of one, and a flushed memtable becomes part of the database by one edit of the manifest.
  // Memtables are flushed in their order. So what a crash leaves of `state` is always a whole number of batches
  // from the beginning. It is never ahead of `log` either: a switch begins a new write-ahead file, and the flush
  // syncs the files before it first.
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  return judge("cannot write the state", database_->db->Write(options, unlogged_.get()));
}

bool rocks_store::has_room(uint64_t bytes) {
  auto now = std::chrono::steady_clock::now();
  if (now < look_again_)
    return true;
  auto left = free_bytes();
  if (left >= plenty_of_bytes)
    look_again_ = now + room_interval;
  database_->reserve->refill(left);
  auto needed = reserved_disk_bytes + bytes;
  return left >= needed || fits_preallocated_wal(*database_, bytes) || make_room_held(needed);
}

bool rocks_store::make_room(uint64_t bytes) {
  const std::lock_guard guard{writing_};
  return make_room_held(bytes);
}

bool rocks_store::make_room_held(uint64_t bytes) {
  const auto left = free_bytes();
  return left >= bytes || (database_->reserve->release(bytes - left) && free_bytes() >= bytes);
}

bool rocks_store::raise_format() {
  const std::lock_guard guard{writing_};
  return raise_format_held();
}

bool rocks_store::raise_format_held() {
  auto error = directory_->raise_format();
  if (!error) // a comparison with a code allocates, and every write comes here
    return true;
  if (error == ec::no_space && make_room_held(reserved_disk_bytes))
    error = directory_->raise_format();
  if (error && error != ec::no_space)
    storage_failed("cannot raise the format", rocksdb::Status::IOError(describe(error).message));
  return !error;
}

store::write_result rocks_store::checkpoint() { return checkpoint_for(0); }

store::write_result rocks_store::checkpoint_for(uint64_t gained_bytes) {
  {
    std::lock_guard guard{writing_};
    // A flush that fails stops all writes, also those that fit the preallocated write-ahead log.
    uint64_t bytes = 0;
    database_->db->GetIntProperty(database_->family(key_space::state), rocksdb::DB::Properties::kCurSizeAllMemTables,
                                  &bytes);
    const auto needed = reserved_disk_bytes + bytes;
    if (!resume() || free_bytes() + gained_bytes < needed || !make_room_held(needed))
      return write_result::no_space;
  }
  // Writes go on meanwhile, into the next memtable.
  rocksdb::FlushOptions options;
  options.wait = true;
  options.allow_write_stall = true; // or it would first wait until no write could stall
  auto status = database_->db->Flush(options, database_->family(key_space::state));
  std::lock_guard guard{writing_};
  database_->synced->manifest_changed();
  return judge("cannot flush the state", status);
}

void rocks_store::hold_still(const std::function<void()>& look) {
  std::lock_guard guard{writing_};
  look();
}

bool rocks_store::resume() {
  if (reopen_ && !reopen_())
    return false;
  reopen_ = nullptr;
  if (!full_)
    return true;
  // RocksDB waits for room for a whole memtable.
  auto memtable_bytes = database_->db->GetOptions(database_->family(key_space::state)).write_buffer_size;
  if (free_bytes() < reserved_disk_bytes + memtable_bytes) {
    space_since_.reset();
    return false;
  }
  auto now = std::chrono::steady_clock::now();
  if (!space_since_)
    space_since_ = now;
  auto status = database_->db->Resume();
  if (status.ok() || (status.IsBusy() && accepts_writes(*database_))) {
    full_ = false;
    space_since_.reset();
    return true;
  }
  // Busy: RocksDB is just trying by itself.
  if ((!is_no_space(status) && !status.IsBusy()) || now - *space_since_ > resume_limit)
    storage_failed("cannot resume after the disk was full", status);
  return false;
}

store::write_result rocks_store::judge(const char* what, const rocksdb::Status& status) {
  if (status.ok())
    return write_result::done;
  if (!is_no_space(status))
    storage_failed(what, status);
  full_ = true;
  return write_result::no_space;
}

uint64_t rocks_store::free_bytes() const { return directory_->free_bytes(); }

uint64_t rocks_store::used_bytes() const { return directory_->used_bytes(); }

uint64_t rocks_store::approximate_bytes(const key_range& range) const {
  rocksdb::SizeApproximationOptions options;
  options.include_memtables = true;
  auto bytes_in = [&](const rocksdb::Range& keys) {
    uint64_t bytes = 0;
    database_->db->GetApproximateSizes(options, database_->family(range.space), &keys, 1, &bytes);
    return static_cast<double>(bytes);
  };
  const auto end_of_all = std::string{owner_prefix};
  auto bytes = bytes_in({range.first, range.last});
  // The state's shared values are assumed to be spread like its keys. RocksDB counts whole blocks, and one block can
  // hold the recipes of hundreds of megabytes.
  constexpr double block_bytes = 8 << 10;
  if (range.space == key_space::state)
    bytes += static_cast<double>(sweep_.state_bytes()) *
             std::min(1.0, (bytes + block_bytes) / (bytes_in({{}, end_of_all}) + block_bytes));
  return static_cast<uint64_t>(bytes);
}

} // namespace overwatch
