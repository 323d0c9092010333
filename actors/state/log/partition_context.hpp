#pragma once

#include "actors/seams/invariant.hpp"
#include "actors/seams/store.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/log/partition_requests.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "messages/codec.hpp"
#include "messages/requests.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// Counters over all tasks of a partition, and its position in the Raft log.
struct partition_totals {
  uint64_t applied = 0;    ///< index of the newest applied log entry
  uint64_t epoch = 0;      ///< of the newest leadership
  uint64_t last_order = 0; ///< the newest arrival; in stores that predate flows, the last queue position
  timestamp last_time;     ///< of the newest entry; goes back only when the clock is corrected
  uint64_t submitted = 0;
  uint64_t completed = 0;
  uint64_t failed = 0;
  uint64_t cancelled = 0;
  uint64_t attempts = 0;
  uint64_t retries = 0;
  std::vector<uint64_t> violations; ///< by kind
  double execution_seconds = 0;
  std::vector<task_count> counts;    ///< only filled when stored
  uint64_t last_version = 0;         ///< of a document
  mirror_mark mirrored;              ///< the position of the control partition that this one mirrors
  std::optional<clock_record> clock; ///< none: it was never corrected

  void count_violation(violation kind) {
    if (violations.size() < violation_names.size())
      violations.resize(violation_names.size());
    ++violations[static_cast<size_t>(kind)];
  }

  void count_end(const task_state& x) {
    ++(x.status == task_status::completed ? completed : x.status == task_status::failed ? failed : cancelled);
    if (x.status == task_status::completed)
      execution_seconds += overwatch::execution_seconds(x).value_or(0);
  }
};

/// An uncorrected clock is omitted, so that replicas of earlier releases store the same bytes.
template <class Inspector>
Inspector::result_type inspect(Inspector& f, partition_totals& x) {
  auto done = f(x.applied, x.epoch, x.last_order, x.last_time, x.submitted, x.completed, x.failed, x.cancelled,
                x.attempts, x.retries, x.violations, x.execution_seconds, x.counts, x.last_version, x.mirrored);
  return Inspector::reads_state && !x.clock ? done : f(x.clock);
}

/// The decoded value of a key in `key_space::state`. `what` is the invariant that an unreadable value breaks.
template <class Value>
std::optional<Value> read_stored(const store_reader& base, std::string_view key, std::string_view what) {
  std::optional<Value> value;
  if (auto bytes = base.get(key_space::state, key))
    invariant(decode(*bytes, value.emplace()), what);
  return value;
}

/// The part of a `stored_table` that its context writes.
class write_behind {
public:
  virtual ~write_behind() = default;
  virtual void flush(write_batch& batch, uint64_t number) = 0;
  virtual void flushed(uint64_t number) = 0;
};

/// The values that all tables of a partition's state share. It must outlive them, and `store` must outlive it.
///
/// Each table keeps its changes in memory. `flush` appends them to a batch, and they stay readable until `flushed`
/// reports that this batch and all earlier ones are in the store. No table is thread-safe.
struct partition_context {
  partition_context(const store_reader& store, partition_id id, uint32_t count = 1)
    : base{store}, partition{id}, partitions{count} {
    if (auto record = base.get(key_space::state, keys::meta(partition)))
      invariant(decode(*record, totals), "the stored totals of a partition are readable");
  }

  timestamp now() const { return totals.last_time; }
  clock_record clock() const { return totals.clock.value_or(clock_record{}); }
  timestamp steady_now() const { return now() - clock().offset; } ///< without the clock's corrections
  bool is_remote(const task_id& id) const { return id.partition() != partition && id.partition() < partitions; }

  bool has_keys(const std::string& prefix) const {
    return base.scan(key_space::state, prefix, keys::after_prefix(prefix))->valid();
  }

  /// The ids at the end of the stored keys that start with `prefix`.
  std::vector<task_id> ids_with(const std::string& prefix) const {
    std::vector<task_id> result;
    for (auto i = base.scan(key_space::state, prefix, keys::after_prefix(prefix)); i->valid(); i->next())
      result.push_back(keys::id_of(i->key()));
    return result;
  }

  /// Appends `unwritten` and the changes of every `stored_table`.
  void flush(write_batch& batch, uint64_t number) {
    auto changes = std::exchange(unwritten.changes, {});
    std::ranges::move(changes, std::back_inserter(batch.changes));
    for (auto* table : stored_tables)
      table->flush(batch, number);
  }
  void flushed(uint64_t number) {
    for (auto* table : stored_tables)
      table->flushed(number);
  }

  const store_reader& base;
  partition_id partition;
  uint32_t partitions; ///< of the cluster
  partition_totals totals;
  uint32_t format = first_format;
  bool dirty = false;                       ///< something has changed since the last flush
  size_t dirty_bytes = 0;                   ///< an upper bound of its size
  write_batch unwritten;                    ///< changes that no table reads back, in log order
  std::vector<write_behind*> stored_tables; ///< they add themselves, and must exist at every later flush
};

} // namespace overwatch
