#include "runtime/output_budget.hpp"

#include "actors/state/values/keys.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace overwatch {

namespace {

constexpr size_t partition_prefix_bytes = sizeof(partition_id);

std::vector<partition_id> stored_partitions(const store_reader& db) {
  std::vector<partition_id> result;
  for (auto i = db.scan(key_space::state, {}, keys::prefix(keys::node_partition, '\0')); i->valid();) {
    const auto key = i->key();
    result.push_back(static_cast<partition_id>(static_cast<uint8_t>(key[0]) << 8U | static_cast<uint8_t>(key[1])));
    i->seek(keys::prefix(static_cast<partition_id>(result.back() + 1), '\0'));
  }
  return result;
}

std::unique_ptr<store_cursor> scan_kind(const store_reader& db, partition_id partition, char kind) {
  const auto prefix = keys::prefix(partition, kind);
  return db.scan(key_space::state, prefix, keys::after_prefix(prefix));
}

/// A position in the finished tasks of one partition.
struct finished_tasks {
  partition_id partition = 0;
  std::unique_ptr<store_cursor> at;

  bool operator<(const finished_tasks& other) const {
    if (!at->valid() || !other.at->valid())
      return at->valid();
    return at->key().substr(partition_prefix_bytes) < other.at->key().substr(partition_prefix_bytes);
  }
};

// The index stays: it belongs to the state machine, and readers report from it how much is missing.
uint64_t drop_output_of(store& db, partition_id partition, const task_id& id) {
  if (!db.get(key_space::state, keys::output_index(partition, id)))
    return 0;
  write_batch batch;
  uint64_t bytes = 0;
  const auto end = keys::output_chunk(partition, id, UINT64_MAX);
  for (auto i = db.scan(key_space::state, keys::output_chunk(partition, id, 0), end); i->valid(); i->next()) {
    batch.erase(key_space::state, std::string{i->key()});
    bytes += i->key().size() + i->value().size();
  }
  return !batch.empty() && db.write(batch, false) == store_result::done ? bytes : 0;
}

} // namespace

uint64_t stored_output_bytes(const store_reader& db, const std::function<bool()>& stop) {
  uint64_t result = 0;
  for (const auto partition : stored_partitions(db))
    for (auto i = scan_kind(db, partition, 'l'); i->valid() && !stop(); i->next())
      result += i->key().size() + i->value().size();
  return result;
}

dropped_output drop_oldest_output(store& db, uint64_t bytes, const std::function<bool()>& stop) {
  std::vector<finished_tasks> partitions;
  for (const auto partition : stored_partitions(db))
    partitions.push_back({partition, scan_kind(db, partition, 'f')});
  dropped_output result;
  while (result.bytes < bytes && !stop()) {
    const auto oldest = std::ranges::min_element(partitions, std::less{});
    if (oldest == partitions.end() || !oldest->at->valid())
      break;
    const auto dropped = drop_output_of(db, oldest->partition, keys::id_of(oldest->at->key()));
    result.bytes += dropped;
    result.tasks += dropped > 0 ? 1 : 0;
    oldest->at->next();
  }
  return result;
}

} // namespace overwatch
