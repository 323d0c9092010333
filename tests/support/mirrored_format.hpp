#pragma once

#include "actors/interfaces/log.hpp"
#include "actors/state/values/format.hpp"

namespace overwatch::test {

/// For the replica of a partition without a mirror: what its gateway would send it, so that it begins to lead.
inline proposal mirrored_format(timestamp time) {
  const mirrored_value format{mirrored_kind::setting, std::string{format_setting}, std::to_string(newest_format)};
  return {format_proposal, {time, {mirror_command{{1, 1}, {}, {format}}}}};
}

} // namespace overwatch::test
