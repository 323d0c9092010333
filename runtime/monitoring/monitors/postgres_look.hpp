#pragma once

#include "actors/seams/probe.hpp"

#include <string>

namespace overwatch::monitors {

/// True for `postgresql://...` and `postgres://...`.
bool is_postgres_address(const std::string& address);

/// Asks a server with psql how many are connected and how long its transactions take, and adds that. `system_user`: the
/// account of this machine that asks; empty: the node's own. Passwords come from the address or from ~/.pgpass, and no
/// other program sees them.
void look_at_postgres(const std::string& address, const std::string& system_user, milliseconds limit,
                      probe_finding& result);

} // namespace overwatch::monitors
