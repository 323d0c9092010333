#pragma once

#include "http/compat/socketio/engine.hpp"
#include "http/compat/socketio/hub.hpp"
#include "tests/socketio/echo_application.hpp"
#include "tests/socketio/played_client.hpp"
#include "tests/socketio/played_thread.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace overwatch::http::socketio {

/// Notes who came and went, and talks back.
class noted_application : public echo_application {
public:
  void connected(const socket_ptr& x, const boost::json::value& auth) override {
    came.push_back(x);
    if (greets)
      echo_application::connected(x, auth);
  }
  void disconnected(const socket_ptr& x) override { gone.push_back(x->id()); }

  std::vector<socket_ptr> came;
  std::vector<std::string> gone;
  bool greets = false;
};

using client = std::shared_ptr<played_client>;

/// The engine on a played thread, with played clients.
class socketio_fixture : public testing::Test {
protected:
  socketio_fixture() {
    options.ping_interval = milliseconds{300};
    options.ping_timeout = milliseconds{200};
    options.recovery = milliseconds{0};
  }

  ~socketio_fixture() override {
    if (!engine_)
      return;
    engine_->stop();
    hub_->stop();
    thread->settle();
    for (const auto& x : clients_)
      x->hang_up();
  }

  engine& served() {
    if (!engine_) {
      hub_ = std::make_shared<hub>(application, options, thread);
      engine_ = std::make_unique<engine>(options, thread, hub_);
      hub_->start();
    }
    return *engine_;
  }

  client send(const response& x) {
    auto out = clients_.emplace_back(std::make_shared<played_client>());
    if (x.later)
      x.later(out);
    else
      out->answered = x;
    thread->settle();
    return out;
  }

  client get(const std::string& parameters, std::string_view websocket_key = {}) {
    request x;
    error_list errors;
    x.parameters = query{parameters, errors};
    x.websocket_key = websocket_key;
    x.who = who;
    return send(served().get(x));
  }

  client post(const std::string& sid, const std::string& body) {
    request x;
    error_list errors;
    x.parameters = query{"EIO=4&transport=polling&sid=" + sid, errors};
    x.body = body;
    return send(served().post(x));
  }

  client poll(const std::string& sid) { return get("EIO=4&transport=polling&sid=" + sid); }

  client websocket(const std::string& more = {}) {
    return get("EIO=4&transport=websocket" + more, "dGhlIHNhbXBsZSBub25jZQ==");
  }

  /// A client that polls. Its session.
  std::string open() { return sid_of(get("EIO=4&transport=polling")->answered->body); }

  static std::string sid_of(const std::string& packet) {
    return std::string{boost::json::parse(packet.substr(packet.find('{'))).at("sid").as_string().c_str()};
  }

  /// A client with a WebSocket in the main namespace.
  client connect(const std::string& auth = {}, const std::string& more = {}) {
    auto out = websocket(more);
    out->heard();
    out->say("40" + auth);
    thread->settle();
    return out;
  }

  std::vector<std::string> hear(const client& x) {
    thread->settle();
    return x->heard();
  }

  engine_options options;
  std::shared_ptr<played_thread> thread = std::make_shared<played_thread>();
  std::shared_ptr<noted_application> application = std::make_shared<noted_application>();
  caller who;

private:
  std::vector<client> clients_;
  std::shared_ptr<hub> hub_;
  std::unique_ptr<engine> engine_;
};

} // namespace overwatch::http::socketio
