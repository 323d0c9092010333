#pragma once

#include "http/compat/heady/live_line.hpp"
#include "http/api/service.hpp"

#include <boost/json.hpp>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace overwatch::http::heady {

/// What clients do over Socket.IO: they cancel tasks and resolve alerts, with the rights of their keys. On the thread
/// of connections.
class live_actions : public std::enable_shared_from_this<live_actions> {
public:
  /// Of one client that are not answered yet.
  static constexpr size_t max_under_way = 64;

  using acknowledgement = std::function<void(const socketio::content&)>;

  live_actions(service& s, std::shared_ptr<live_line> line) : service_{s}, line_{std::move(line)} {}

  /// Answers with `<event>:response`, and the acknowledgement that the client may want. False: the event is no action.
  bool take(const socketio::socket_ptr& x, const std::string& event, const boost::json::array& arguments,
            const acknowledgement& acknowledge);

private:
  using outcome = std::optional<problem>; // why not
  using done = std::function<void(const outcome&)>;

  done answer_to(const socketio::socket_ptr& x, const std::string& event, const std::string& id,
                 const acknowledgement& acknowledge);
  outcome refuse(const caller& who, bool is_about_task);
  void cancel(const socketio::socket_ptr& x, const task_id& id, const done& then);
  void resolve(const socketio::socket_ptr& x, const task_id& id, const done& then);

  service& service_;
  const std::shared_ptr<live_line> line_;
  std::map<std::string, size_t> under_way_; // by client
};

} // namespace overwatch::http::heady
