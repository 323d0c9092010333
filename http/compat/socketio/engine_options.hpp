#pragma once

#include "http/auth/door_caller.hpp"
#include "messages/time.hpp"

#include <cstddef>
#include <functional>
#include <string>

namespace overwatch::http::socketio {

struct engine_options {
  milliseconds ping_interval{25'000};
  milliseconds ping_timeout{20'000};    ///< for the answer to a ping
  milliseconds connect_timeout{45'000}; ///< for a new client to come into a namespace
  milliseconds upgrade_timeout{10'000}; ///< for a client to go from polling to WebSocket
  milliseconds recovery{120'000};       ///< who comes back within it goes on where it was; 0: nobody does

  size_t max_payload = 1'000'000;            ///< bytes of one message, and of what one POST brings
  size_t max_outbox = 4u * 1024 * 1024;      ///< bytes that wait for one client; one that is slower is disconnected
  size_t max_history = 16u * 1024 * 1024;    ///< bytes that are kept for clients that may come back, all together
  size_t max_incomplete = 64u * 1024 * 1024; ///< bytes of messages, and of binary events, that have begun to come
  size_t max_sessions = 10'000;

  /// Makes `who` the owner of a key that came in `auth` (`token` or `apiKey`; empty: none came). What it returns is why
  /// the client may not come in; empty: it may. Not set: all may.
  std::function<std::string(caller& who, const std::string& secret)> find_caller;
};

} // namespace overwatch::http::socketio
