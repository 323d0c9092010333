#pragma once

#include "messages/edge.hpp"

namespace overwatch {

/// A credential counts as cloned for so long after the second machine has last tried to log in.
inline constexpr std::chrono::minutes clone_remembered_for{5};

inline bool is_cloned(const edge_record& x, timestamp now) {
  return x.cloned_at && now - *x.cloned_at < clone_remembered_for;
}

} // namespace overwatch
