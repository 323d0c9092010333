#pragma once

#include "messages/monitor.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

namespace overwatch {

/// From the health manager to the watcher of its node, which exports pushed resources for as long as the sender lives.
struct pushed_update {
  std::vector<resource_state> changed;
  std::vector<std::pair<std::string, std::string>> removed; ///< type and id
};

using pushed_listener = caf::typed_actor<caf::reacts_to<pushed_update>>;

} // namespace overwatch

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(overwatch::pushed_update)
