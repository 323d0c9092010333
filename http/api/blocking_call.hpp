#pragma once

#include "http/api/service.hpp"

namespace overwatch::http {

/// Runs a handler of the fast path on the calling thread, and blocks until it has responded. The handler must set a
/// deadline, as `service::ask_for` does, and must not stream.
response call_and_wait(service& s, const request& x, handler fast);

/// The handler for worker threads and MCP of a route whose only code is `Fast`.
template <handler Fast>
response blocking(service& s, const request& x) {
  return call_and_wait(s, x, Fast);
}

} // namespace overwatch::http
