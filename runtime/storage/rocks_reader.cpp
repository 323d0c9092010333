#include "runtime/storage/rocks_reader.hpp"

#include "runtime/storage/rocks_database.hpp"
#include "runtime/storage/storage_failed.hpp"

#include <rocksdb/db.h>
#include <rocksdb/perf_level.h>

namespace overwatch {

namespace {

rocksdb::Slice slice(std::string_view x) { return {x.data(), x.size()}; }

std::string_view view(const rocksdb::Slice& x) { return {x.data(), x.size()}; }

void check(const char* what, const rocksdb::Status& status) {
  if (!status.ok())
    storage_failed(what, status);
}

rocksdb::ReadOptions read_options(const rocksdb::Snapshot* snapshot) {
  rocksdb::ReadOptions result;
  result.snapshot = snapshot;
  return result;
}

std::shared_lock<std::shared_mutex> exclude_ingestion(rocks_database& database, const rocksdb::Snapshot* snapshot) {
  return snapshot != nullptr ? std::shared_lock<std::shared_mutex>{} : std::shared_lock{database.ingesting};
}

class rocks_cursor final : public store_cursor {
public:
  rocks_cursor(const rocks_database& database, std::shared_ptr<const void> pin, const rocksdb::Snapshot* snapshot,
               key_space space, std::string first, std::string last, bool reverse)
    : database_{database}, pin_{std::move(pin)}, first_{std::move(first)}, last_{std::move(last)}, first_slice_{first_},
      last_slice_{last_}, reverse_{reverse} {
    if (first_ >= last_)
      return;                                            // an empty range needs no iterator
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable); // of this thread; the counters cost a tenth of a scan
    auto options = read_options(snapshot);
    options.fill_cache = space != key_space::log; // entries are read once, and would displace the state's blocks
    options.iterate_lower_bound = &first_slice_;
    options.iterate_upper_bound = &last_slice_;
    iterator_.reset(database.db->NewIterator(options, database.family(space)));
    if (reverse_)
      iterator_->SeekToLast();
    else
      iterator_->SeekToFirst();
    check_status();
  }

  bool valid() const override { return iterator_ && iterator_->Valid(); }

  std::string_view key() const override { return view(iterator_->key()); }

  std::string_view value() const override {
    const auto stored = view(iterator_->value());
    if (!assembled_ && is_recipe(stored))
      assembled_ = follow_recipe(database_, stored);
    return assembled_ ? *assembled_ : stored;
  }

  void next() override {
    assembled_.reset();
    if (reverse_)
      iterator_->Prev();
    else
      iterator_->Next();
    check_status();
  }

  void seek(std::string_view key) override {
    if (!iterator_)
      return;
    assembled_.reset();
    if (reverse_)
      iterator_->SeekForPrev(slice(key));
    else
      iterator_->Seek(slice(key));
    check_status();
  }

private:
  void check_status() const {
    if (!iterator_->Valid())
      check("cannot read a range of keys", iterator_->status());
  }

  const rocks_database& database_;
  const std::shared_ptr<const void> pin_;
  mutable std::optional<std::string> assembled_; // the current value, if it is stored as a recipe

  // The iterator refers to the slices, and they to the strings.
  const std::string first_;
  const std::string last_;
  const rocksdb::Slice first_slice_;
  const rocksdb::Slice last_slice_;
  const bool reverse_;
  std::unique_ptr<rocksdb::Iterator> iterator_;
};

} // namespace

rocks_reader::rocks_reader(rocks_database& database, moment shown)
  : database_{database}, pin_{shown == moment::now ? database.pin() : nullptr}, snapshot_{shown == moment::now
                                                                                            ? database.db->GetSnapshot()
                                                                                            : nullptr} {}

rocks_reader::~rocks_reader() {
  if (snapshot_)
    database_.db->ReleaseSnapshot(snapshot_);
}

std::shared_ptr<const void> rocks_reader::pin() const { return pin_ ? pin_ : database_.pin(); }

std::optional<std::string> rocks_reader::get(key_space space, std::string_view key) const {
  std::string value;
  const auto pinned = pin();
  const auto guard = exclude_ingestion(database_, snapshot_);
  auto status = database_.db->Get(read_options(snapshot_), database_.family(space), slice(key), &value);
  if (status.IsNotFound())
    return std::nullopt;
  check("cannot read a key", status);
  if (is_recipe(value))
    return follow_recipe(database_, value);
  return value;
}

std::vector<std::optional<std::string>> rocks_reader::get_many(key_space space,
                                                               const std::vector<std::string>& keys) const {
  std::vector<std::optional<std::string>> result(keys.size());
  if (keys.empty())
    return result;
  std::vector<rocksdb::Slice> slices{keys.begin(), keys.end()};
  std::vector<rocksdb::PinnableSlice> values(keys.size());
  std::vector<rocksdb::Status> statuses(keys.size());
  const auto pinned = pin();
  const auto guard = exclude_ingestion(database_, snapshot_);
  database_.db->MultiGet(read_options(snapshot_), database_.family(space), keys.size(), slices.data(), values.data(),
                         statuses.data(), true);
  for (size_t i = 0; i < keys.size(); ++i) {
    if (statuses[i].IsNotFound())
      continue;
    check("cannot read several keys", statuses[i]);
    const auto stored = view(values[i]);
    result[i] = is_recipe(stored) ? follow_recipe(database_, stored) : std::string{stored};
  }
  return result;
}

std::unique_ptr<store_cursor> rocks_reader::scan(key_space space, std::string first, std::string last,
                                                 bool reverse) const {
  if (last > owner_prefix)
    last = owner_prefix;
  const auto guard = exclude_ingestion(database_, snapshot_);
  return std::make_unique<rocks_cursor>(database_, pin(), snapshot_, space, std::move(first), std::move(last), reverse);
}

} // namespace overwatch
