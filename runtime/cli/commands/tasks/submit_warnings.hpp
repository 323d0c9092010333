#pragma once

#include "runtime/cli/client/command.hpp"

#include <boost/json/array.hpp>

namespace overwatch::cli {

/// Warns on standard error about commands that submitted `tasks` name and the node does not have, and about
/// machine tasks without a placement in a cluster. It never fails, because the tasks are already stored.
void warn_of_unknown_names(const console& console, const rest_client& client, const boost::json::array& tasks);

} // namespace overwatch::cli
