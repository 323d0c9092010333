#pragma once

#include "messages/monitor.hpp"
#include "messages/message_type.hpp"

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

OVERWATCH_LOCAL_MESSAGE(overwatch::pushed_update)
