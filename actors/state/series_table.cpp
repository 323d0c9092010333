#include "actors/state/series_table.hpp"

#include "actors/state/keys.hpp"

#include <algorithm>
#include <iterator>

namespace overwatch {

series_keys series_keys::replicated(partition_id partition) { return {keys::prefix(partition, 'M')}; }

std::string series_keys::head(std::string_view name) const { return (prefix + 'h').append(name); }

std::string series_keys::level(uint8_t level) const { return prefix + 'b' + static_cast<char>(level); }

std::string series_keys::block(uint8_t level, int64_t end_ms, std::string_view name) const {
  auto key = this->level(level);
  keys::append_u64(key, static_cast<uint64_t>(end_ms));
  return key.append(name);
}

series_table::series_table(const store_reader& base, partition_id partition)
  : keys_{series_keys::replicated(partition)}, heads_{base, keys_.head()} {}

void series_table::apply(const series_command& x, uint64_t index) {
  for (const auto& update : x.updates) {
    if (const auto* stored = heads_.find(update.name); stored != nullptr && stored->version > update.version)
      continue;
    if (update.head.empty())
      heads_.erase(update.name);
    else
      heads_.put(update.name, {update.version, index, update.head});
    for (const auto& block : update.blocks)
      blocks_.put(key_space::state, keys_.block(block.level, block.end_ms, update.name), block.points);
  }
  for (size_t i = 0; i < x.expired_ms.size(); ++i)
    if (auto level = static_cast<uint8_t>(i); x.expired_ms[i] > 0)
      blocks_.erase_range(key_space::state, keys_.level(level),
                          keys::after_prefix(keys_.block(level, x.expired_ms[i])));
}

void series_table::flush(write_batch& batch, uint64_t number) {
  heads_.flush(batch, number);
  std::move(blocks_.changes.begin(), blocks_.changes.end(), std::back_inserter(batch.changes));
  blocks_.changes.clear();
}

} // namespace overwatch
