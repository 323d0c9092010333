#include "messages/type_ids.hpp"

#include "messages/message_functions.hpp"

// Behind the one above: defines the tables of these messages, and not those of `type_ids.hpp`.
#include "actors/interfaces/wire.hpp"

#include <caf/actor_system_config.hpp>

namespace overwatch {

void add_node_messages(caf::actor_system_config& config) {
  add_messages(config);
  config.add_message_types<caf::id_block::overwatch_nodes>();
}

} // namespace overwatch
