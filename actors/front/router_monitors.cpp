#include "actors/front/router.hpp"

#include "actors/state/format.hpp"
#include "config/text/monitor_home.hpp"
#include "messages/fields/tables.hpp"
#include "messages/owed_undo.hpp"

#include <algorithm>

namespace overwatch {

// A released request cannot grow, so the home is an option. A leader of an earlier release would refuse it.
void router_state::propose_home(monitor_definition& x) const {
  const auto knows_homes = [](const auto& peer) {
    return peer.second.up && peer.second.protocol >= owed_undo_protocol;
  };
  x.options.erase(home_option);
  if ((format_ >= owed_undo_format || std::all_of(peers_.begin(), peers_.end(), knows_homes)) &&
      is_machine_target(name_of(x.kind), x.target) &&
      x.options.size() < fields::monitor_fields().find("options")->max_entries)
    set_home(x.options, {options_.node, peers_.empty()});
}

} // namespace overwatch
