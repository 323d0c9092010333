#pragma once

#include "http/auth/door_caller.hpp"

#include <boost/json.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

/// Socket.IO (protocol 5) over Engine.IO (protocol 4), without knowing what is said over it.
namespace overwatch::http::socketio {

/// What travels with an event or an acknowledgement.
struct content {
  std::string arguments;                ///< JSON values with commas between them; may be empty
  std::vector<std::string> attachments; ///< binary values, in JSON `{"_placeholder": true, "num": <position>}`

  content() = default;
  content(std::string x) : arguments{std::move(x)} {}
  content(const char* x) : arguments{x} {}
  content(std::string x, std::vector<std::string> binary) : arguments{std::move(x)}, attachments{std::move(binary)} {}
};

/// One client in one namespace. Its calls, and those of `application`, are made on the thread of connections: none may
/// block.
class socket {
public:
  virtual ~socket() = default;

  virtual const std::string& id() const = 0; ///< `sid`
  virtual const std::string& name_space() const = 0;
  virtual const caller& who() const = 0; ///< as the door knows the request that opened the connection

  /// It went on after a lost connection: its rooms are as before, and what it missed was sent.
  virtual bool recovered() const = 0;

  virtual void emit(std::string_view event, const content& x) = 0;

  virtual void join(const std::string& room) = 0;
  virtual void leave(const std::string& room) = 0;
  virtual bool is_in(const std::string& room) const = 0;

  /// From this namespace, or with the whole connection.
  virtual void disconnect(bool close_connection) = 0;
};
using socket_ptr = std::shared_ptr<socket>;

/// Sends to many. Thread-safe: what comes from other threads is passed on. A client that reads too slowly is
/// disconnected when `engine_options::max_outbox` is full, and costs nobody else's time.
class broadcaster {
public:
  virtual ~broadcaster() = default;

  /// To all clients of a namespace that are in `room`; empty: to all of them. The packet is made once.
  virtual void emit(std::string_view name_space, std::string_view room, std::string_view event, const content& x) = 0;

  /// Clients of a namespace, and those of a room.
  virtual size_t count(std::string_view name_space, std::string_view room) const = 0;

  /// Calls `then` on the thread of connections; after `delay`, with a precision of 100 ms.
  virtual void post(std::function<void()> then, std::chrono::milliseconds delay = {}) = 0;
};

/// What is served over it.
class application {
public:
  virtual ~application() = default;

  /// Before the first client.
  virtual void start(std::shared_ptr<broadcaster> all) = 0;

  /// A client wants into a namespace, with what it gave as `auth` (null: nothing). Empty: it may; else the message of
  /// its `connect_error`. For a key that is not in the headers: `engine_options::find_caller`.
  virtual std::string admit(const std::string& name_space, const boost::json::value& auth, const caller& who) = 0;

  virtual void connected(const socket_ptr& x, const boost::json::value& auth) = 0;

  /// `arguments` are those of the event, `attachments` its binary values. `acknowledge` is empty when the client wants
  /// no answer.
  virtual void received(const socket_ptr& x, const std::string& event, const boost::json::array& arguments,
                        const std::vector<std::string>& attachments,
                        const std::function<void(const content&)>& acknowledge) = 0;

  virtual void disconnected(const socket_ptr& x) = 0;

  /// The server stops: nothing may be called any more when this returns.
  virtual void stop() = 0;
};

} // namespace overwatch::http::socketio
