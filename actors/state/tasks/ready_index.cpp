#include "actors/state/tasks/ready_index.hpp"

#include "actors/state/values/constraint_class.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "actors/state/values/task_codec.hpp"
#include "config/log/long_work.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <set>

namespace overwatch {

namespace {

constexpr char ready_index_kind = 'R';
constexpr size_t ready_position_bytes = ready_lane_bytes + 24;

struct ready_index_record {
  uint64_t applied = 0; // the position of the state that the index shows
  std::map<std::string, uint64_t> counts;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, ready_index_record& x) {
  return f(x.applied, x.counts);
}

std::optional<ready_index_record> read_ready_record(const store_reader& db, partition_id partition) {
  return read_stored<ready_index_record>(db, keys::prefix(partition, ready_index_kind), "the ready index is readable");
}

// A task must not wait behind those of another limit either. A lock beside other limits is mostly that of one record,
// and would give each task turns of its own. Sums of hashes would be equal for names such as "a1, b2" and "a2, b1".
uint64_t contested_class_of(const task_spec& spec) {
  auto limits = shared_limits_of(spec);
  std::ranges::sort(limits, [](const auto& x, const auto& y) { return x.reason < y.reason; });
  auto hash = stable_hash{}.add(constraint_class_of(spec));
  for (const auto& x : limits)
    if (!x.is_serial() || limits.size() == 1)
      hash.add(x.reason);
  return hash.value();
}

std::string ready_key_of_entry(partition_id partition, const ready_index::entry& x) {
  return x.spec != nullptr ? ready_index_key(partition, x.spec->task_type, ready_position_of(*x.spec, x.order)) : "";
}

} // namespace

ready_position ready_position_of(const task_spec& spec, uint64_t order) {
  const auto is_contested = (order & contested_order_bits) != 0;
  const ready_queue_id queue{spec.importance, static_cast<uint8_t>(order >> order_rank_shift), is_contested,
                             (order & older_contested_bit) != 0 ? contested_class_of(spec) : constraint_class_of(spec)};
  return {queue, tenant_hash_of(spec.fairness_key), order, spec.id};
}

std::string ready_index_prefix(partition_id partition, std::string_view task_type) {
  auto key = keys::prefix(partition, ready_index_kind);
  key += task_type;
  key += '\0';
  return key;
}

std::string ready_index_key(partition_id partition, std::string_view task_type, const ready_position& x) {
  auto key = ready_index_prefix(partition, task_type);
  key += static_cast<char>(x.queue.importance);
  key += static_cast<char>(x.queue.rank);
  key += static_cast<char>(x.queue.is_contested);
  keys::append_u64(key, x.queue.constraints);
  keys::append_u64(key, x.tenant);
  keys::append_u64(key, x.order);
  keys::append_id(key, x.id);
  return key;
}

ready_position position_in_ready_key(std::string_view key) {
  key.remove_prefix(key.size() - ready_position_bytes);
  return {{static_cast<priority>(key[0]), static_cast<uint8_t>(key[1]), key[2] != 0, keys::read_u64(key.substr(3))},
          keys::read_u64(key.substr(ready_queue_bytes)),
          keys::order_of(key),
          keys::id_of(key)};
}

std::map<std::string, uint64_t> read_ready_counts(const store_reader& db, partition_id partition) {
  return read_ready_record(db, partition).value_or(ready_index_record{}).counts;
}

ready_index::ready_index(partition_context& context) : context_{context} {
  auto stored = read_ready_record(context.base, context.partition);
  if (stored && stored->applied == context.totals.applied)
    counts_ = std::move(stored->counts);
  else if (stored || !context.totals.counts.empty())
    rebuild();
}

void ready_index::rebuild() {
  const auto partition = context_.partition;
  const auto all = keys::prefix(partition, ready_index_kind);
  rebuilt_.erase_range(key_space::state, all, keys::after_prefix(all));
  context_.dirty = true;
  std::set<std::string> task_types;
  uint64_t queued = 0;
  for (const auto& x : context_.totals.counts)
    if (x.status == task_status::queued) {
      task_types.insert(x.task_type);
      queued += x.count;
    }
  long_work progress{"migrating the queued tasks of partition " + std::to_string(partition), queued,
                     long_work::effect::blocks_requests};
  for (const auto& task_type : task_types)
    for (const auto& id : context_.ids_with(keys::index_prefix(partition, task_type, task_status::queued))) {
      progress.advance(1);
      task_spec spec;
      task_state state;
      if (!read_task(context_.base, partition, id, spec, state, nullptr) || !state.waits_for.empty())
        continue;
      rebuilt_.put(key_space::state, ready_key_of_entry(partition, {&spec, state.order}), {});
      ++counts_[task_type];
    }
  progress.finish();
}

void ready_index::begin_flush(write_batch& batch) {
  auto changes = std::exchange(rebuilt_.changes, {});
  std::ranges::move(changes, std::back_inserter(batch.changes));
}

void ready_index::replace(write_batch& batch, const entry& before, const entry& after) {
  auto old_key = ready_key_of_entry(context_.partition, before);
  auto new_key = ready_key_of_entry(context_.partition, after);
  if (old_key == new_key)
    return;
  if (after.spec != nullptr) {
    batch.put(key_space::state, std::move(new_key), {});
    ++counts_[after.spec->task_type];
  }
  if (before.spec != nullptr) {
    batch.erase(key_space::state, std::move(old_key));
    if (--counts_[before.spec->task_type] == 0)
      counts_.erase(before.spec->task_type);
  }
}

void ready_index::end_flush(write_batch& batch) {
  batch.put(key_space::state, keys::prefix(context_.partition, ready_index_kind),
            encode(ready_index_record{context_.totals.applied, counts_}));
}

} // namespace overwatch
