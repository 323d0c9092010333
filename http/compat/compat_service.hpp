#pragma once

#include "http/api/service.hpp"
#include "http/compat/compat_options.hpp"
#include "http/compat/heady/desk.hpp"
#include "http/compat/seen_types.hpp"

#include <vector>

namespace overwatch::http {

namespace socketio {
class engine;
}

/// Adds the state of the compatibility APIs to a `service`. Shared by all threads.
struct compat_service : service {
  /// `given` must outlive it.
  compat_service(const service& native, const compat_options& given)
    : service{native}, compat{given}, heady_desk{given.heady, native.gateway} {}

  const compat_options& compat;
  heady::desk heady_desk;
  seen_types types;
  socketio::engine* live = nullptr; ///< null: Socket.IO is not served
};

/// A server that has any of the routes below passes a `compat_service` to all handlers.
inline compat_service& compat_of(service& s) { return static_cast<compat_service&>(s); }

std::vector<route> heady_routes();
std::vector<route> import_routes();
std::vector<route> socketio_routes(); ///< they require `compat_service::live`

} // namespace overwatch::http
