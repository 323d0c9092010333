#include "actors/state/search/creation_index.hpp"

#include "actors/state/values/keys.hpp"
#include "actors/state/log/partition_context.hpp"
#include "actors/state/values/task_codec.hpp"
#include "messages/codec.hpp"

#include <utility>

namespace overwatch {

namespace {

// Valid for one position of the state: an earlier release advances the state and leaves this record behind.
struct creation_index_record {
  uint64_t applied = 0;
  std::optional<task_id> missing_from;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, creation_index_record& x) {
  return f(x.applied, x.missing_from);
}

// It is also the key of the record.
std::string creation_prefix(partition_id partition) { return keys::prefix(partition, 'K'); }

std::optional<creation_index_record> read_creation_record(const store_reader& db, partition_id partition) {
  return read_stored<creation_index_record>(db, creation_prefix(partition),
                                            "the record of the creation index is readable");
}

std::unique_ptr<store_cursor> scan_odd_ids(const store_reader& db, partition_id partition, const task_id& first) {
  return db.scan(key_space::state, keys::odd_time(partition, first), keys::after_prefix(keys::prefix(partition, 'k')));
}

} // namespace

std::string creation_key_at(partition_id partition, timestamp time) {
  constexpr auto sign_bit = uint64_t{1} << 63U; // an imported time may be before 1970
  auto key = creation_prefix(partition);
  keys::append_u64(key, static_cast<uint64_t>(time.time_since_epoch().count()) ^ sign_bit);
  return key;
}

bool has_creation_index(const store_reader& db, partition_id partition) {
  const auto record = read_creation_record(db, partition);
  return record && !record->missing_from;
}

creation_index::creation_index(const store_reader& base, partition_id partition, uint64_t applied)
  : base_{base}, partition_{partition} {
  const auto record = read_creation_record(base, partition);
  is_used_ = record || scan_odd_ids(base, partition, {})->valid();
  outdated_ = record && record->applied != applied;
  if (is_used_)
    missing_from_ = record && !outdated_ ? record->missing_from : std::optional{task_id{}};
}

void creation_index::begin_flush(write_batch& batch) {
  if (std::exchange(outdated_, false))
    batch.erase_range(key_space::state, creation_prefix(partition_), keys::after_prefix(creation_prefix(partition_)));
}

std::string creation_index::key_of(const task_spec& spec) {
  if (tells_time(spec.id, spec.created_at))
    return {};
  is_used_ = true;
  auto key = creation_key_at(partition_, spec.created_at);
  keys::append_id(key, spec.id);
  return key;
}

size_t creation_index::end_flush(write_batch& batch, uint64_t applied, const spec_in_memory& in_memory) {
  const auto examined = std::exchange(extends_, false) && missing_from_ ? add_missing(batch, in_memory) : 0;
  if (is_used_)
    batch.put(key_space::state, creation_prefix(partition_), encode(creation_index_record{applied, missing_from_}));
  return examined;
}

// A task stays in memory until its changes are in the store, so no key that is added here can be out of date.
size_t creation_index::add_missing(write_batch& batch, const spec_in_memory& in_memory) {
  constexpr size_t max_reads = 1'024;
  const auto cursor = scan_odd_ids(base_, partition_, *missing_from_);
  size_t reads = 0;
  for (; cursor->valid() && reads < max_reads; cursor->next(), ++reads) {
    const auto id = keys::id_of(cursor->key());
    task_spec stored;
    task_state state;
    auto spec = in_memory(id);
    if (!spec && read_task(base_, partition_, id, stored, state, nullptr))
      spec = &stored;
    if (auto key = spec && *spec != nullptr ? key_of(**spec) : std::string{}; !key.empty())
      batch.put(key_space::state, std::move(key), {});
  }
  missing_from_ = cursor->valid() ? std::optional{keys::id_of(cursor->key())} : std::nullopt;
  return reads;
}

} // namespace overwatch
