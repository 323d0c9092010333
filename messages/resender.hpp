#pragma once

#include <cstdint>

namespace overwatch {

/// Who may send a request that changes something again, if it is unknown whether it took effect. A request states it as
/// `resent_by`. Without that, nobody may.
enum class resender : uint8_t {
  client, ///< after it got no response
  router, ///< to the next leader
  both,
};

} // namespace overwatch
