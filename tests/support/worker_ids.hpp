#pragma once

#include "messages/worker.hpp"
#include "messages/worker_identity.hpp"

#include <string>

namespace overwatch::test {

/// The id of an attached worker on `node`, with a lease of 1 s.
inline std::string attached_worker_id(const std::string& node, const worker_identity& who, uint32_t prefetch = 0) {
  return node + ':' + prefetch_marker(prefetch) + '0' + identity_marker(who) + key_marker({}) +
         id_suffix_of({worker_limits::min_lease});
}

} // namespace overwatch::test
