#pragma once

#include <cstddef>
#include <utility>

namespace overwatch::http {

/// Memory that several share, counted by who uses it. Of one thread.
class byte_room {
public:
  explicit byte_room(size_t size) : size_{size} {}

  /// One of them needs `wanted` bytes in place of `held`. False: together they need too many.
  bool resize(size_t& held, size_t wanted) {
    used_ = used_ - std::exchange(held, wanted) + wanted;
    return used_ <= size_;
  }

private:
  const size_t size_;
  size_t used_ = 0;
};

} // namespace overwatch::http
