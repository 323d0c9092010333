#include "actors/state/search/failure_index.hpp"

#include "actors/state/values/keys.hpp"
#include "actors/state/log/partition_context.hpp"
#include "actors/state/values/task_codec.hpp"
#include "messages/codec.hpp"
#include "messages/failure_groups.hpp"
#include "messages/retry.hpp"

#include <chrono>
#include <utility>

namespace overwatch {

namespace {

// Valid for one position of the state: an earlier release advances the state and leaves this record behind.
struct failure_index_record {
  uint64_t applied = 0;
  std::optional<std::string> missing_from;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, failure_index_record& x) {
  return f(x.applied, x.missing_from);
}

std::optional<failure_index_record> read_failure_index_record(const store_reader& db, partition_id partition) {
  return read_stored<failure_index_record>(db, keys::prefix(partition, 'E'),
                                           "the record of the failure index is readable");
}

// The last byte of an entry.
constexpr char retrying_flag = '\1';
constexpr char held_flag = '\2';

// Reverses the order of signed numbers, which imported times before 1970 are.
constexpr auto newest_first_mask = static_cast<uint64_t>(INT64_MAX);

void append_newest_first(std::string& key, timestamp time) {
  keys::append_u64(key, static_cast<uint64_t>(time.time_since_epoch().count()) ^ newest_first_mask);
}

timestamp read_newest_first(std::string_view bytes) {
  return timestamp{std::chrono::microseconds{static_cast<int64_t>(keys::read_u64(bytes) ^ newest_first_mask)}};
}

} // namespace

std::string failure_entry_of(const task_spec& spec, const task_state& state) {
  const auto held = state.status == task_status::pending && is_held(spec);
  if (!held && (state.status != task_status::failed || !is_open_failure(spec)))
    return {};
  auto entry = failure_group_id(spec.task_type, state.error.kind, error_pattern(state.error.message));
  append_newest_first(entry, failure_time(spec, state));
  keys::append_id(entry, {~spec.id.high, ~spec.id.low});
  append_newest_first(entry, spec.created_at);
  entry.push_back(held ? held_flag : has_unfinished_retry(spec) ? retrying_flag : '\0');
  return entry;
}

std::string failure_index_prefix(partition_id partition) { return keys::prefix(partition, 'F'); }

indexed_failure read_failure_key(std::string_view key) {
  constexpr size_t prefix_bytes = 3;
  constexpr size_t time_bytes = 8;
  constexpr size_t id_bytes = 16;
  auto rest = key.substr(prefix_bytes + failure_group_id_bytes);
  auto id = keys::read_id(rest.substr(time_bytes));
  return {
    key.substr(prefix_bytes, failure_group_id_bytes),      read_newest_first(rest),     task_id{~id.high, ~id.low},
    read_newest_first(rest.substr(time_bytes + id_bytes)), key.back() == retrying_flag, key.back() == held_flag};
}

bool has_failure_index(const store_reader& db, partition_id partition) {
  auto record = read_failure_index_record(db, partition);
  return record && !record->missing_from;
}

failure_index::failure_index(const store_reader& base, partition_id partition, uint64_t applied)
  : base_{base}, partition_{partition} {
  auto record = read_failure_index_record(base, partition).value_or(failure_index_record{});
  outdated_ = record.applied != applied;
  missing_from_ = outdated_ ? std::optional{keys::prefix(partition, 'i')} : std::move(record.missing_from);
}

void failure_index::begin_flush(write_batch& batch) {
  if (!std::exchange(outdated_, false))
    return;
  auto all = failure_index_prefix(partition_);
  batch.erase_range(key_space::state, all, keys::after_prefix(all));
}

void failure_index::replace(write_batch& batch, std::string_view before, std::string_view after) const {
  if (before == after)
    return;
  if (!before.empty())
    batch.erase(key_space::state, failure_index_prefix(partition_).append(before));
  if (!after.empty())
    batch.put(key_space::state, failure_index_prefix(partition_).append(after), {});
}

size_t failure_index::end_flush(write_batch& batch, uint64_t applied, const entry_in_memory& in_memory) {
  const auto examined = std::exchange(extends_, false) && missing_from_ ? add_missing(batch, in_memory) : 0;
  batch.put(key_space::state, keys::prefix(partition_, 'E'), encode(failure_index_record{applied, missing_from_}));
  return examined;
}

// A task stays in memory until its changes are in the store, so no entry that is added here can be out of date.
size_t failure_index::add_missing(write_batch& batch, const entry_in_memory& in_memory) {
  constexpr size_t max_reads = 512;
  constexpr size_t bytes_like_a_read = 16 << 10;
  const auto by_type = keys::prefix(partition_, 'i');
  auto cursor = base_.scan(key_space::state, *missing_from_, keys::after_prefix(by_type));
  size_t examined = 0;
  for (size_t reads = 0; cursor->valid() && reads < max_reads; ++reads) {
    auto key = cursor->key();
    auto task_type = key.substr(by_type.size(), key.find('\0', by_type.size()) - by_type.size());
    auto failed = keys::index_prefix(partition_, task_type, task_status::failed);
    if (auto order = key.compare(0, failed.size(), failed); order != 0) {
      cursor->seek(order < 0 ? failed : by_type + std::string{task_type} + '\1');
      continue;
    }
    auto id = keys::id_of(key);
    task_spec spec;
    task_state state;
    std::string payload;
    if (auto entry = in_memory(id))
      replace(batch, {}, *entry);
    else if (read_task(base_, partition_, id, spec, state, &payload))
      replace(batch, {}, failure_entry_of(spec, state));
    reads += payload.size() / bytes_like_a_read;
    ++examined;
    cursor->next();
  }
  missing_from_ = cursor->valid() ? std::optional{std::string{cursor->key()}} : std::nullopt;
  return examined;
}

} // namespace overwatch
