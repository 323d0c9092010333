#pragma once

#include "actors/seams/series_command.hpp"
#include "actors/state/log/stored_table.hpp"
#include "messages/task.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace overwatch {

/// Keys of metric history below a prefix. Blocks sort by level and time first, so one range deletion prunes all
/// metrics.
struct series_keys {
  std::string prefix;

  /// The keys of the replicated history, in `key_space::state`.
  static series_keys replicated(partition_id partition);

  std::string head(std::string_view name = {}) const;
  std::string level(uint8_t level) const;
  std::string block(uint8_t level, int64_t end_ms, std::string_view name = {}) const;
};

/// The newest update of a metric.
struct series_head {
  uint64_t version = 0;
  uint64_t index = 0; ///< of the log entry that stored it
  std::string value;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, series_head& x) {
  return f(x.version, x.index, x.value);
}

/// The replicated metric history of a partition. Holds only unflushed changes in memory; readers use the store.
class series_table {
public:
  explicit series_table(partition_context& context) : context_{context} {}

  void apply(const series_command& x);

private:
  partition_context& context_;
  series_keys keys_ = series_keys::replicated(context_.partition);
  stored_table<series_head> heads_{context_, keys_.head()};
};

} // namespace overwatch
