#pragma once

#include <cstdint>
#include <string>
#include <vector>

/// Metric history as it goes through the Raft log. The series store encodes and decodes the values; the state machine
/// only stores them.
namespace overwatch {

/// The encoded points of one metric at one resolution, in one time window.
struct series_block {
  uint8_t level = 0;  ///< the resolution; 0 is the finest
  int64_t end_ms = 0; ///< end of the window, in milliseconds since 1970
  std::string points;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, series_block& x) {
  return f(x.level, x.end_ms, x.points);
}

/// Replaces the head and some blocks of one metric. Idempotent, and ignored when a higher version is stored.
struct series_update {
  std::string name; ///< identifies the metric and the node that recorded it
  uint64_t version = 0;
  std::string head; ///< empty: deletes the head
  std::vector<series_block> blocks;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, series_update& x) {
  return f(x.name, x.version, x.head, x.blocks);
}

/// Stores and prunes metric history.
struct series_command {
  std::vector<series_update> updates;
  std::vector<int64_t> expired_ms; ///< by level: deletes the blocks that end at or before this time; 0: none

  bool empty() const { return updates.empty() && expired_ms.empty(); }

  /// Approximate encoded size.
  size_t bytes() const {
    constexpr size_t overhead = 16;
    size_t result = overhead;
    for (const auto& x : updates) {
      result += x.name.size() + x.head.size() + overhead;
      for (const auto& block : x.blocks)
        result += block.points.size() + overhead;
    }
    return result;
  }
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, series_command& x) {
  return f(x.updates, x.expired_ms);
}

} // namespace overwatch
