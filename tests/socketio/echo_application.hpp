#pragma once

#include "config/text/json.hpp"
#include "http/compat/socketio/application.hpp"

#include <string>

namespace overwatch::http::socketio {

/// JSON values with commas between them.
inline std::string text_of_arguments(const boost::json::array& values) {
  std::string out;
  for (const auto& x : values) {
    out += out.empty() ? "" : ",";
    append_json(out, x);
  }
  return out;
}

/// What conformance suites of Socket.IO expect: the namespaces `/` and `/custom` emit `auth` with what the client gave
/// when it connected. In `/`, `message` comes back as `message-back`, and `message-with-ack` is acknowledged with its
/// arguments.
class echo_application : public application {
public:
  void start(std::shared_ptr<broadcaster> all) override { clients = std::move(all); }

  std::string admit(const std::string& name_space, const boost::json::value&, const caller&) override {
    return name_space == "/" || name_space == "/custom" ? "" : "Invalid namespace";
  }

  void connected(const socket_ptr& x, const boost::json::value& auth) override {
    x->emit("auth", auth.is_null() ? "{}" : json_of(auth));
  }

  void received(const socket_ptr& x, const std::string& event, const boost::json::array& arguments,
                const std::vector<std::string>& attachments,
                const std::function<void(const content&)>& acknowledge) override {
    content same{text_of_arguments(arguments), attachments};
    if (x->name_space() != "/")
      return;
    if (event == "message")
      x->emit("message-back", same);
    else if (event == "message-with-ack" && acknowledge)
      acknowledge(same);
  }

  void disconnected(const socket_ptr&) override {}
  void stop() override { clients = nullptr; }

  std::shared_ptr<broadcaster> clients;
};

} // namespace overwatch::http::socketio
