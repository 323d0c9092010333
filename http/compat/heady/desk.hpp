#pragma once

#include "http/transport/bridge.hpp"
#include "http/compat/heady/metrics.hpp"
#include "http/auth/rate_limits.hpp"

namespace overwatch::http::heady {

/// What Heady's routes keep while a server runs.
struct desk {
  desk(const heady_options& options, bridge& gateway);

  machine_watch machine;
  rate_limits requests;
};

/// Whether the machine is looked at: what the cluster's monitor `system` says. One that nobody changed goes at the pace
/// of `usual`.
caf::expected<watch_terms> ask_terms(bridge& gateway, milliseconds usual, milliseconds timeout);

} // namespace overwatch::http::heady
