#pragma once

#include "runtime/monitoring/series/distribution.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// The values of one slot of time; slots have a width that their level gives, and count from 1970.
struct point {
  int64_t slot = 0;
  distribution values;
};

/// Adds up points of the same slot, and sorts them.
void merge_points(std::vector<point>& points);

/// Points (sorted, each slot once, not empty) as bytes. Values keep four digits at least. When there would be more than
/// `limit` bytes, neighbouring buckets become one until it fits: percentiles are up to 6 %, 15 %, ... off then.
std::string encode_points(const std::vector<point>& points, size_t limit);

/// The reverse, appended to `out`. The bytes have been compared with their checksum; false for what is none all the
/// same.
[[nodiscard]] bool decode_points(std::string_view bytes, std::vector<point>& out);

/// The slot of the first of encoded points; nothing for what is none.
std::optional<int64_t> first_slot_of(std::string_view bytes);

/// `value` with the fewest digits that still say what is stored of it.
double shortened(double value);

void append_varint(std::string& out, uint64_t value);

/// Takes a number off the front of `bytes`; false when there is none.
[[nodiscard]] bool take_varint(std::string_view& bytes, uint64_t& value);

inline uint64_t zigzag(int64_t x) { return (static_cast<uint64_t>(x) << 1) ^ (x < 0 ? UINT64_MAX : 0); }
inline int64_t unzigzag(uint64_t x) { return static_cast<int64_t>(x >> 1) ^ -static_cast<int64_t>(x & 1); }

} // namespace overwatch
