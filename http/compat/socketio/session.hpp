#pragma once

#include "http/transport/connection_thread.hpp"
#include "http/compat/socketio/engine_options.hpp"
#include "http/compat/socketio/outgoing.hpp"
#include "http/transport/waiting_client.hpp"
#include "http/transport/websocket_client.hpp"

#include <deque>
#include <memory>
#include <string>
#include <string_view>

namespace overwatch::http::socketio {

class session;
using session_ptr = std::shared_ptr<session>;

/// What is spoken over Engine.IO. Called on the thread of connections.
class protocol {
public:
  virtual ~protocol() = default;
  virtual void opened(const session_ptr& x) = 0;
  virtual void received(const session_ptr& x, bool is_text, std::string_view data) = 0;
  virtual void closed(const session_ptr& x) = 0; ///< nothing can be sent any more
};

/// Who keeps the sessions.
class session_owner {
public:
  virtual ~session_owner() = default;
  virtual const engine_options& options() const = 0;
  virtual connection_thread& thread() = 0;
  virtual protocol& spoken() = 0;
  virtual websocket_client::limits websocket_limits() const = 0;
  virtual void flush_soon(const session_ptr& x) = 0; ///< together with what else there is to send by then
  virtual void forget(const session& x) = 0;
};

/// What a client says first.
struct greeting {
  caller who;
  bool is_python = false; ///< its functions fail when an event has one argument more than they expect
};

/// One client of Engine.IO (protocol 4): it polls, speaks WebSocket, or goes from the one to the other. Of the thread
/// of connections.
class session : public std::enable_shared_from_this<session> {
public:
  /// For a client that polls to fetch the last words.
  static constexpr milliseconds max_goodbye{10'000};

  session(session_owner& owner, std::string id, greeting first)
    : owner_{owner}, id_{std::move(id)}, greeting_{std::move(first)} {}

  const std::string& id() const { return id_; }
  const greeting& first_words() const { return greeting_; }

  /// Whether the client needs no access key, or has sent one. Until then its messages must be small.
  bool is_authenticated() const { return accepted_ || greeting_.who.role || !owner_.options().find_caller; }

  /// The client has been let into a namespace.
  void accept();
  bool was_accepted() const { return accepted_; }

  void send(const outgoing_ptr& x);

  /// Ends it behind what was sent.
  void end();

  /// Ends it at once. `last_words`: a packet for a poll that waits.
  void close(std::string_view last_words = "1");

  // -- what comes over HTTP --

  void open(const client_ptr& client);
  void open_websocket(const client_ptr& client, std::string_view key);
  void poll(const client_ptr& client);
  void push(const client_ptr& client, std::string_view payload);
  void upgrade(const client_ptr& client, std::string_view key);

  // -- for the owner --

  void look_at_clock();
  void flush();
  bool is_closed() const { return at_ == stage::closed; }

private:
  enum class stage {
    open,
    ending, ///< its last words wait for the client; nobody listens to it any more
    closed
  };

  std::string handshake(std::string_view upgrades) const;
  std::shared_ptr<websocket_client> speak(const client_ptr& client, std::string_view key, int number);
  void hear(int socket, bool is_text, const std::string& data);
  void hear_probe(std::string_view data);
  void lose(int socket);
  void take_over();
  void drop_probe();

  bool take_packet(std::string_view x);
  void take_pong();
  void leave();
  void answer_poll(std::string_view payload);
  void begin_heartbeat();
  void set_alarm();
  void tell_closed();

  void put(outgoing_ptr x);
  template <class Append>
  std::string take_outbox(Append append);

  session_owner& owner_;
  const std::string id_;
  const greeting greeting_;
  stage at_ = stage::open;
  bool told_ = false; // that it is closed
  bool accepted_ = false;

  std::deque<outgoing_ptr> outbox_;
  size_t outbox_bytes_ = 0;
  bool overflowed_ = false;
  bool flushes_soon_ = false;

  client_ptr poll_; // waits for something to be sent
  std::shared_ptr<websocket_client> socket_;
  bool socket_is_busy_ = false;             // it has not taken what was written
  std::shared_ptr<websocket_client> probe_; // wants to take the place of polls
  bool probed_ = false;                     // and was told that it works
  int sockets_ = 0;                         // all there were, to tell them apart
  int socket_number_ = 0;
  int probe_number_ = 0;

  bool pinged_ = false;                        // and it has not answered
  connection_thread::clock::time_point due_;   // the next ping, or the answer to the last one
  connection_thread::clock::time_point alarm_; // when the clock is looked at
};

} // namespace overwatch::http::socketio
