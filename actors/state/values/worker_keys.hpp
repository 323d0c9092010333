#pragma once

#include "messages/worker.hpp"

#include <string_view>

namespace overwatch {

/// Whether the worker with the id `reporter` must leave the attempts of `owner` alone, because that has another access
/// key. An owner that registered at a node before 0.5.0 excludes nobody, and an empty `reporter` is not known.
inline bool has_other_key(std::string_view reporter, std::string_view owner) {
  if (reporter.empty() || reporter == owner)
    return false;
  const auto key = key_tag_of(owner);
  return key && key != key_tag_of(reporter);
}

} // namespace overwatch
