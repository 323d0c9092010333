#pragma once

#include "messages/error_code.hpp"

#include <string>
#include <string_view>

/// The refusal of a request that the release of the partition's leader does not know. Nothing was done, so the caller
/// may send an older request instead.
namespace overwatch {

/// The `failure::field` of that refusal. Its code stays `unavailable`, which released clients expect.
inline constexpr std::string_view old_leader_field = "/leader_protocol";

/// Releases up to 0.7.0 set no field, and mark the refusal only by its message.
inline bool is_from_old_leader(const failure& x) {
  return x.code == ec::unavailable &&
         (x.field == old_leader_field || (x.field.empty() && x.message.find(leader_too_old) != std::string::npos));
}

} // namespace overwatch
