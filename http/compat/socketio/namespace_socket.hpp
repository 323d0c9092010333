#pragma once

#include "http/compat/socketio/application.hpp"
#include "http/compat/socketio/session.hpp"

#include <memory>
#include <set>
#include <string>

namespace overwatch::http::socketio {

class namespace_socket;

/// What the clients of all namespaces have in common.
class socket_owner {
public:
  virtual ~socket_owner() = default;
  virtual void send(const namespace_socket& x, std::string_view event, const content& arguments) = 0;
  virtual void enter(namespace_socket& x, const std::string& room) = 0;
  virtual void leave(namespace_socket& x, const std::string& room) = 0;
  virtual void disconnect(namespace_socket& x, bool close_connection) = 0;
};

/// One client in one namespace, with what is kept of it when its connection is lost.
class namespace_socket final : public socket {
public:
  struct identity {
    std::string id;
    std::string private_id; ///< the client alone knows it: who names it is the same one; empty: it never comes back
    std::string name_space;
    std::set<std::string> rooms;
    uint64_t first_event = 0; ///< of the history: what came before it was not for this client
    bool recovered = false;
  };

  namespace_socket(socket_owner& owner, session_ptr connection, caller who, identity x)
    : owner_{&owner}, connection_{std::move(connection)}, who_{std::move(who)}, identity_{std::move(x)} {}

  const std::string& id() const override { return identity_.id; }
  const std::string& name_space() const override { return identity_.name_space; }
  const caller& who() const override { return who_; }
  bool recovered() const override { return identity_.recovered; }

  void emit(std::string_view event, const content& x) override {
    if (owner_ != nullptr)
      owner_->send(*this, event, x);
  }
  void join(const std::string& room) override {
    if (owner_ != nullptr && identity_.rooms.insert(room).second)
      owner_->enter(*this, room);
  }
  void leave(const std::string& room) override {
    if (owner_ != nullptr && identity_.rooms.erase(room) > 0)
      owner_->leave(*this, room);
  }
  bool is_in(const std::string& room) const override { return identity_.rooms.count(room) > 0; }
  void disconnect(bool close_connection) override {
    if (owner_ != nullptr)
      owner_->disconnect(*this, close_connection);
  }

  const identity& self() const { return identity_; }
  const session_ptr& connection() const { return connection_; }

  /// From now on all calls do nothing.
  void cut_off() { owner_ = nullptr; }

private:
  socket_owner* owner_;
  const session_ptr connection_;
  const caller who_;
  identity identity_;
};

using namespace_socket_ptr = std::shared_ptr<namespace_socket>;

} // namespace overwatch::http::socketio
