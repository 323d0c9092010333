#pragma once

#include <cstdint>
#include <string_view>

namespace overwatch {

/// A hash of two strings that is the same in every build. It is not cryptographic.
inline uint64_t digest_of_texts(std::string_view x, std::string_view y) {
  uint64_t hash = 0xCBF29CE484222325ULL;
  auto add = [&](unsigned char c) { hash = (hash ^ c) * 0x100000001B3ULL; };
  for (auto c : x)
    add(static_cast<unsigned char>(c));
  add(0);
  for (auto c : y)
    add(static_cast<unsigned char>(c));
  hash ^= hash >> 32; // names that end alike would be neighbours
  return hash * 0x9E3779B97F4A7C15ULL;
}

} // namespace overwatch
