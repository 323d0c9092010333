#pragma once

#include "http/transport/byte_room.hpp"
#include "http/compat/socketio/application.hpp"
#include "http/compat/socketio/history.hpp"
#include "http/compat/socketio/lost_sockets.hpp"
#include "http/compat/socketio/namespace_socket.hpp"
#include "http/compat/socketio/packet.hpp"
#include "http/compat/socketio/rooms.hpp"
#include "http/compat/socketio/session.hpp"

#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

namespace overwatch::http::socketio {

/// Socket.IO (protocol 5): namespaces, events, acknowledgements, rooms, and clients that come back. What `broadcaster`
/// offers may be called from any thread, all else is done on the thread of connections.
class hub final : public broadcaster, public protocol, private socket_owner, public std::enable_shared_from_this<hub> {
public:
  hub(std::shared_ptr<application> served, engine_options options, std::shared_ptr<connection_thread> thread);

  void start() { served_->start(shared_from_this()); }

  /// Of the thread, when all sessions are closed.
  void stop();

  void emit(std::string_view name_space, std::string_view room, std::string_view event, const content& x) override;
  size_t count(std::string_view name_space, std::string_view room) const override;
  void post(std::function<void()> then, milliseconds delay) override;

  void opened(const session_ptr& x) override;
  void received(const session_ptr& x, bool is_text, std::string_view data) override;
  void closed(const session_ptr& x) override;

private:
  using packets = std::vector<outgoing_ptr>;

  // Of one connection.
  struct client {
    std::map<std::string, namespace_socket_ptr> sockets; // by namespace
    std::optional<packet> incomplete;
    std::vector<std::string> attachments;
    size_t attachment_bytes = 0;
  };

  void send(const namespace_socket& x, std::string_view event, const content& arguments) override;
  void enter(namespace_socket& x, const std::string& room) override { rooms_.enter(x.name_space(), room, &x); }
  void leave(namespace_socket& x, const std::string& room) override { rooms_.leave(x.name_space(), room, &x); }
  void disconnect(namespace_socket& x, bool close_connection) override;

  bool take_text(const session_ptr& x, client& from, std::string_view text);
  bool take_attachment(const session_ptr& x, client& from, std::string_view data);
  void forget_incomplete(client& x);
  bool take(const session_ptr& x, client& from, const packet& what, const std::vector<std::string>& attachments);
  void connect(const session_ptr& x, const packet& what);
  std::string refusal(const packet& what, caller& who) const;
  std::optional<namespace_socket::identity> recover(const packet& what, const caller& who);
  std::optional<packets> missed_by(const namespace_socket::identity& x, std::string_view offset) const;
  namespace_socket::identity new_identity(const std::string& name_space, bool comes_back) const;
  void welcome(const namespace_socket_ptr& x, const packet& what, const packets& missed);
  void receive(const namespace_socket_ptr& x, const packet& what, const std::vector<std::string>& attachments);
  void remove(const namespace_socket_ptr& x);

  void emit_here(const std::string& name_space, const std::string& room, std::string_view event, const content& x);
  uint64_t event_behind(std::string_view offset) const;
  bool remembers() const { return options_.recovery > milliseconds{0}; }

  const engine_options options_;
  const std::shared_ptr<connection_thread> thread_;
  const std::string history_id_; // no other node, and no earlier one, has it
  std::shared_ptr<application> served_;
  rooms rooms_;

  // Of the thread.
  std::unordered_map<const session*, client> clients_;
  std::unordered_map<std::string, std::weak_ptr<namespace_socket>> present_; // by private id
  history history_;
  lost_sockets lost_;
  byte_room incomplete_; // for binary events that are not complete
};

} // namespace overwatch::http::socketio
