#pragma once

#include "messages/further_fields.hpp"
#include "messages/time.hpp"

#include <string>

namespace overwatch {

/// The server on which a schedule works with local files when its task has no placement.
struct schedule_home {
  std::string server;
  timestamp since; ///< a later rename of a single server applies to `server`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, schedule_home& x) {
  return f(x.server, x.since);
}

/// Only in the template of a schedule. The router proposes it and the schedule keeper decides; clients cannot choose
/// it.
inline constexpr further_field<schedule_home> home_of_schedule{220};

} // namespace overwatch
