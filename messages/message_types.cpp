#include "messages/message_functions.hpp"

// Behind the one above: defines the tables of these messages.
#include "messages/type_ids.hpp"

#include <caf/actor_system_config.hpp>

namespace overwatch {

void add_messages(caf::actor_system_config& config) {
  config.add_message_types<caf::id_block::overwatch>();
  config.add_message_types<caf::id_block::overwatch_second>();
}

} // namespace overwatch
