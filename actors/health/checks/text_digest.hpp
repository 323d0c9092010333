#pragma once

#include "messages/fnv1a.hpp"

#include <cstdint>
#include <string_view>

namespace overwatch {

/// A hash of two strings that is the same in every build. It is not cryptographic.
inline uint64_t digest_of_texts(std::string_view x, std::string_view y) {
  auto hash = fnv1a{}.add(x).add('\0').add(y).value();
  hash ^= hash >> 32; // names that end alike would be neighbours
  return hash * 0x9E3779B97F4A7C15ULL;
}

} // namespace overwatch
