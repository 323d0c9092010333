#include "runtime/storage/value_sweep.hpp"

#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "runtime/storage/storage_failed.hpp"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/metadata.h>
#include <rocksdb/table_properties.h>

#include <poll.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

namespace overwatch {

namespace {

constexpr uint64_t samples_per_file = 32;
constexpr size_t kept_files_per_step = 8;
constexpr size_t released_files_per_flush = 4; // their survivors take space twice until then
constexpr std::chrono::seconds sparse_patience{10};

// Other writes wait for one batch of the sweep.
constexpr size_t records_per_batch = 256;
constexpr size_t moved_bytes_per_batch = 1 << 20;

// Stays free beside the live values of a file that is being freed.
constexpr uint64_t sweep_margin_bytes = 6ULL << 20;

// Deleting a file appends to RocksDB's manifest, which must not find the disk full.
constexpr uint64_t manifest_room_bytes = 1 << 20;

constexpr int reader_checks = 100;
constexpr int reader_check_pause_ms = 10;

struct owner_record {
  uint64_t number = 0;
  std::string owner;
};

// The first records from the key `from` on, up to the number `last`.
std::vector<owner_record> read_owner_records(const rocks_database& database, key_space space, const std::string& from,
                                             uint64_t last, const rocksdb::Snapshot* view = nullptr) {
  const auto end = owner_record_key(last + 1);
  const rocksdb::Slice upper_bound{end};
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &upper_bound;
  options.snapshot = view;
  const std::unique_ptr<rocksdb::Iterator> i{database.db->NewIterator(options, database.family(space))};
  std::vector<owner_record> result;
  for (i->Seek(from); i->Valid() && result.size() < records_per_batch; i->Next()) {
    const auto key = i->key().ToString().substr(owner_prefix.size());
    result.push_back({shared_value_number(key), key.substr(sizeof(uint64_t))});
  }
  if (!i->status().ok())
    storage_failed("cannot read the owners of shared values", i->status());
  return result;
}

// The owner's value as it is stored; empty if there is none.
std::string stored_value_of(const rocks_database& database, key_space space, const std::string& owner,
                            const rocksdb::Snapshot* view = nullptr) {
  rocksdb::ReadOptions options;
  options.snapshot = view;
  std::string value;
  if (const auto status = database.db->Get(options, database.family(space), owner, &value);
      !status.ok() && !status.IsNotFound())
    storage_failed("cannot read the owner of a shared value", status);
  return value;
}

uint64_t size_if_used(const rocks_database& database, key_space space, uint64_t number,
                      const rocksdb::Snapshot* view = nullptr) {
  for (const auto& record : read_owner_records(database, space, owner_record_key(number), number, view))
    if (const auto size = size_in_recipe(stored_value_of(database, space, record.owner, view), number); size > 0)
      return size;
  return 0;
}

// Erases the next owner records and gives their owners ordinary values. Empty if there are no more. Advances `from`.
write_batch release_next_owners(const rocks_database& database, key_space space, std::string& from, uint64_t last) {
  write_batch batch;
  std::set<std::string> moved;
  size_t moved_bytes = 0;
  for (const auto& [number, owner] : read_owner_records(database, space, from, last)) {
    if (moved_bytes >= moved_bytes_per_batch)
      break;
    if (const auto stored = stored_value_of(database, space, owner);
        size_in_recipe(stored, number) > 0 && moved.insert(owner).second) {
      batch.put(space, owner, follow_recipe(database, stored));
      moved_bytes += batch.changes.back().value.size();
    }
    from = owner_record_key(number, owner);
    batch.erase(space, from);
  }
  return batch;
}

} // namespace

bool is_value_used(const rocks_database& database, uint64_t number, const rocksdb::Snapshot* view) {
  return size_if_used(database, key_space::state, number, view) > 0 ||
         size_if_used(database, key_space::log, number, view) > 0;
}

bool value_sweep::step(const std::function<bool()>& stop) {
  const std::lock_guard guard{mutex_};
  if (store_.waits_for_space())
    return false;
  if (!next_ && has_changed_.exchange(false))
    next_ = 0;
  if (next_) {
    const auto from = *std::exchange(next_, std::nullopt);
    size_t kept = 0;
    for (const auto& file : list_files()) {
      if (file.first < from)
        continue;
      if (kept == kept_files_per_step || stop()) {
        next_ = file.first;
        break;
      }
      kept += examine(file, sparse_patience, stop) ? 0 : 1;
      if (not_durable_.size() >= released_files_per_flush)
        delete_released();
    }
  }
  delete_released();
  return next_ || !waiting_.empty() || (has_changed_ && !known_.empty());
}

void value_sweep::run_fully(const std::function<bool()>& stop) {
  const std::lock_guard guard{mutex_};
  if (store_.waits_for_space())
    return;
  delete_released();
  for (const auto& file : list_files())
    if (!stop() && examine(file, {}, stop))
      delete_released();
}

uint64_t value_sweep::close_offers() {
  const std::lock_guard guard{mutex_};
  list_files();
  const uint64_t end = first_unlisted_;
  if (end > 0)
    store_.hold_still([&] { store_.database().sharing.forget(0, end - 1); });
  return end;
}

bool value_sweep::outwait_readers(const std::function<bool()>& stop) {
  const std::lock_guard guard{mutex_};
  waiting_.push_back({{}, store_.database().renew_pin()});
  const auto has_ended = [](const released_files& x) { return x.readers.expired(); };
  for (int i = 0; i < reader_checks && !stop(); ++i) {
    if (std::ranges::all_of(waiting_, has_ended)) {
      waiting_.pop_back();
      return true;
    }
    ::poll(nullptr, 0, reader_check_pause_ms);
  }
  return false;
}

uint64_t value_sweep::state_bytes() const {
  auto& database = store_.database();
  uint64_t in_memory = 0;
  database.db->GetIntProperty(database.values(), rocksdb::DB::Properties::kCurSizeAllMemTables, &in_memory);
  const auto first = shared_value_key(first_unlisted_);
  const auto last = shared_value_key(UINT64_MAX);
  const rocksdb::Range unlisted{first, last};
  uint64_t in_new_files = 0;
  database.db->GetApproximateSizes(database.values(), &unlisted, 1, &in_new_files).PermitUncheckedError();
  return state_bytes_ + in_memory + in_new_files;
}

// In ascending order. It also drops what is known of files that are gone.
std::vector<value_sweep::value_file> value_sweep::list_files() {
  auto& database = store_.database();
  rocksdb::ColumnFamilyMetaData family;
  database.db->GetColumnFamilyMetaData(database.values(), &family);
  std::vector<value_file> files;
  for (const auto& level : family.levels)
    for (const auto& file : level.files)
      files.push_back({shared_value_number(file.smallestkey), shared_value_number(file.largestkey), file.size});
  std::ranges::sort(files, [](const auto& x, const auto& y) { return x.first < y.first; });
  const auto before = std::exchange(known_, {});
  uint64_t bytes = 0;
  for (const auto& file : files) {
    const auto old = before.find(file.first);
    auto& known = known_[file.first];
    known = old != before.end() ? old->second : known_file{file.stored_bytes, std::nullopt, false};
    bytes += known.state_bytes;
  }
  state_bytes_ = bytes;
  first_unlisted_ = files.empty() ? 0 : files.back().last + 1;
  return files;
}

// The golden ratio spreads the samples evenly without a period, which payloads and results that alternate would have.
value_sweep::usage value_sweep::measure(const value_file& file) const {
  const auto& database = store_.database();
  const auto count = file.last - file.first + 1;
  const auto samples = std::min(count, samples_per_file);
  usage result;
  for (uint64_t i = 0; i < samples; ++i) {
    const auto position = std::fmod(static_cast<double>(i) * 0.6180339887498949, 1.0) * static_cast<double>(count);
    const auto number = file.first + (samples == count ? i : static_cast<uint64_t>(position));
    const auto in_state = size_if_used(database, key_space::state, number);
    result.state_bytes += in_state * count / samples;
    result.live_bytes += (in_state > 0 ? in_state : size_if_used(database, key_space::log, number)) * count / samples;
  }
  const auto first = shared_value_key(file.first);
  const auto last = shared_value_key(file.last);
  const rocksdb::Range range{first, last};
  rocksdb::TablePropertiesCollection tables;
  database.db->GetPropertiesOfTablesInRange(database.values(), &range, 1, &tables).PermitUncheckedError();
  for (const auto& [name, properties] : tables)
    result.all_bytes += properties->raw_value_size;
  result.all_bytes = std::max(result.all_bytes, file.stored_bytes);
  return result;
}

// True if it has released the file.
bool value_sweep::examine(const value_file& file, std::chrono::seconds patience, const std::function<bool()>& stop) {
  auto& known = known_[file.first];
  if (known.is_released)
    return false;
  const auto used = measure(file);
  state_bytes_ += used.state_bytes - std::exchange(known.state_bytes, used.state_bytes);
  if (used.live_bytes >= used.all_bytes / 2)
    return false;
  const auto now = std::chrono::steady_clock::now();
  known.sparse_since = known.sparse_since.value_or(now);
  note_change(); // whatever happens now, the file needs another look
  if (used.live_bytes > 0 &&
      (now - *known.sparse_since < patience || store_.free_bytes() < 2 * used.live_bytes + sweep_margin_bytes))
    return false;
  known.is_released = release(file, stop);
  if (known.is_released)
    not_durable_.push_back(file);
  return known.is_released;
}

// Only numbers that are on offer get new owners, so none appears behind the position of this loop.
bool value_sweep::release(const value_file& file, const std::function<bool()>& stop) {
  auto& database = store_.database();
  store_.hold_still([&] { database.sharing.forget(file.first, file.last); });
  for (const auto space : {key_space::log, key_space::state}) {
    auto from = owner_record_key(file.first);
    for (auto has_more = true; has_more;) {
      const auto result = store_.write_from_current([&] {
        auto batch = release_next_owners(database, space, from, file.last);
        has_more = !batch.empty();
        return batch;
      });
      if (result != store_result::done || stop())
        return false;
    }
  }
  return true;
}

// RocksDB skips a file that it is moving or compacting. The next pass finds that one again, without owners.
void value_sweep::delete_released() {
  auto& database = store_.database();
  uint64_t gained_bytes = 0;
  for (const auto& file : not_durable_)
    gained_bytes += file.stored_bytes;
  if (!not_durable_.empty() && store_.write({}, true) == store_result::done &&
      store_.checkpoint_for(gained_bytes) == store_result::done)
    waiting_.push_back({std::exchange(not_durable_, {}), database.renew_pin()});
  for (; !waiting_.empty() && waiting_.front().readers.expired() &&
         (waiting_.front().files.empty() || store_.make_room(manifest_room_bytes));
       waiting_.pop_front()) {
    for (const auto& file : waiting_.front().files) {
      const auto first = shared_value_key(file.first);
      const auto last = shared_value_key(file.last);
      const rocksdb::Slice first_slice{first};
      const rocksdb::Slice last_slice{last};
      rocksdb::DeleteFilesInRange(database.db.get(), database.values(), &first_slice, &last_slice, true)
        .PermitUncheckedError();
      known_.erase(file.first);
    }
    store_.hold_still([&] { database.synced->manifest_changed(); });
    note_change();
  }
}

} // namespace overwatch
