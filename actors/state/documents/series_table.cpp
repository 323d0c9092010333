#include "actors/state/documents/series_table.hpp"

#include "actors/state/values/keys.hpp"

namespace overwatch {

series_keys series_keys::replicated(partition_id partition) { return {keys::prefix(partition, 'M')}; }

std::string series_keys::head(std::string_view name) const { return (prefix + 'h').append(name); }

std::string series_keys::level(uint8_t level) const { return prefix + 'b' + static_cast<char>(level); }

std::string series_keys::block(uint8_t level, int64_t end_ms, std::string_view name) const {
  auto key = this->level(level);
  keys::append_u64(key, static_cast<uint64_t>(end_ms));
  return key.append(name);
}

void series_table::apply(const series_command& x) {
  context_.dirty_bytes += x.bytes();
  for (const auto& update : x.updates) {
    if (const auto* stored = heads_.find(update.name); stored != nullptr && stored->version > update.version)
      continue;
    if (update.head.empty())
      heads_.erase(update.name);
    else
      heads_.put(update.name, {update.version, context_.totals.applied, update.head});
    for (const auto& block : update.blocks)
      context_.unwritten.put(key_space::state, keys_.block(block.level, block.end_ms, update.name), block.points);
  }
  for (size_t i = 0; i < x.expired_ms.size(); ++i)
    if (auto level = static_cast<uint8_t>(i); x.expired_ms[i] > 0)
      context_.unwritten.erase_range(key_space::state, keys_.level(level),
                                     keys::after_prefix(keys_.block(level, x.expired_ms[i])));
}

} // namespace overwatch
