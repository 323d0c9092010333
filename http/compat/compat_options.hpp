#pragma once

#include "http/compat/executor/options.hpp"
#include "http/compat/heady/options.hpp"
#include "http/compat/socketio/engine_options.hpp"

#include <functional>
#include <memory>

namespace overwatch::http {

struct service;
namespace socketio {
class application;
}

/// The part of `http_options` that the compatibility APIs read.
struct compat_options {
  heady_options heady;
  executor_options executor;
  http::socketio::engine_options socketio; ///< `find_caller` is set by the server
  /// Creates the application that Socket.IO clients connect to. Empty: Socket.IO is not served.
  std::function<std::shared_ptr<http::socketio::application>(service&)> live;
};

} // namespace overwatch::http
