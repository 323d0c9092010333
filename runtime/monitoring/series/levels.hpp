#pragma once

#include "messages/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

namespace overwatch {

/// One of the resolutions in which the history is kept.
struct series_level {
  milliseconds width; ///< of a slot
  std::chrono::hours kept;
  int64_t window;    ///< slots that are stored, and dropped, as one block
  size_t most_bytes; ///< of a point, on average over a block; a block that needs more gets coarser percentiles
};

inline constexpr uint8_t series_level_count = 3;

/// The finest first. The first stays on its node; the others are replicated.
inline constexpr std::array<series_level, series_level_count> series_levels{{
  {std::chrono::seconds{10}, std::chrono::hours{2 * 24}, 180, 7},
  {std::chrono::minutes{5}, std::chrono::hours{30 * 24}, 288, 16},
  {std::chrono::hours{1}, std::chrono::hours{2 * 365 * 24}, 384, 24},
}};

inline int64_t slot_of(int64_t time_ms, const series_level& level) { return time_ms / level.width.count(); }

/// The end of the window that has `slot`, in milliseconds since 1970.
inline int64_t window_end_ms(int64_t slot, const series_level& level) {
  return (slot / level.window + 1) * level.window * level.width.count();
}

/// Windows that end at or before the result are past their retention at `now_ms`.
inline int64_t expired_ms(int64_t now_ms, const series_level& level) {
  return now_ms - milliseconds{level.kept}.count();
}

inline int64_t epoch_ms(timestamp x) { return std::chrono::floor<milliseconds>(x.time_since_epoch()).count(); }

} // namespace overwatch
