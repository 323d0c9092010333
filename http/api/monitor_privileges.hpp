#pragma once

#include "messages/monitor.hpp"

#include <optional>
#include <string>

namespace overwatch::http {

/// The part of `x` that only an admin may define, such as "the option send"; empty: an operator may store or test `x`.
///
/// These checks use the node's own privileges. Arbitrary bytes to a port could reach the node's loopback API as an
/// admin, a Unix socket trusts the node's user, and a search or checksum reveals the content of the node's files. An
/// operator may still pause such a monitor or change how it alerts, as long as the check stays the `stored` one.
std::string part_for_admins(const monitor_definition& x, const std::optional<monitor_definition>& stored);

} // namespace overwatch::http
