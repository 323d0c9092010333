#pragma once

#include "http/api/router.hpp"
#include "http/compat/socketio/session.hpp"

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

namespace overwatch::http::socketio {

/// Engine.IO (protocol 4): the clients that poll or speak WebSocket, whatever they say. `get` and `post` may be called
/// from any thread, all else is done on the thread of connections.
class engine : private session_owner {
public:
  engine(engine_options options, std::shared_ptr<connection_thread> thread, std::shared_ptr<protocol> spoken)
    : options_{std::move(options)}, thread_{std::move(thread)}, spoken_{std::move(spoken)} {}

  /// What a client asks: a new session, what there is for it, or a WebSocket. The answer comes later unless the request
  /// is refused.
  response get(const request& x);

  /// What a client that polls says.
  response post(const request& x);

  /// Of the thread: whether this session exists and its client is authenticated.
  bool is_authenticated(const std::string& sid) const;

  /// Of the thread: ends all sessions, and takes no more.
  void stop();

private:
  struct question {
    std::string sid; // empty: a new client
    std::string websocket_key;
    greeting first;
  };

  const engine_options& options() const override { return options_; }
  connection_thread& thread() override { return *thread_; }
  protocol& spoken() override { return *spoken_; }
  websocket_client::limits websocket_limits() const override { return {options_.max_payload, room_}; }
  void flush_soon(const session_ptr& x) override;
  void forget(const session& x) override { sessions_.erase(x.id()); }

  void answer(const client_ptr& client, const question& x);
  void open(const client_ptr& client, const question& x);
  session_ptr find(const std::string& sid);

  const engine_options options_;
  const std::shared_ptr<connection_thread> thread_;
  const std::shared_ptr<protocol> spoken_;

  // Of the thread.
  const std::shared_ptr<byte_room> room_ = std::make_shared<byte_room>(options_.max_incomplete);
  std::unordered_map<std::string, session_ptr> sessions_;
  std::vector<session_ptr> unflushed_;
  bool stopped_ = false;
};

} // namespace overwatch::http::socketio
