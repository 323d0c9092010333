#pragma once

#include <cstdint>
#include <string_view>

namespace overwatch::snapshots {

/// The big-endian number of up to four bytes at `offset`, which must be within `bytes`.
inline uint32_t big_endian_at(std::string_view bytes, size_t offset, size_t size = 4) {
  uint32_t result = 0;
  for (const char byte : bytes.substr(offset, size))
    result = (result << 8U) | static_cast<unsigned char>(byte);
  return result;
}

} // namespace overwatch::snapshots
