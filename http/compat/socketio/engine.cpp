#include "http/compat/socketio/engine.hpp"

#include "http/compat/socketio/engine_answers.hpp"
#include "http/compat/socketio/random_id.hpp"

#include <utility>

namespace overwatch::http::socketio {

namespace {

constexpr std::string_view websocket_version = "13";

response refuse_websocket_version() {
  auto out = error_response(426, "invalid", "unsupported WebSocket version; use version 13");
  return out.header("Sec-WebSocket-Version", websocket_version).header("Upgrade", "websocket");
}

response refuse_crowd() {
  return error_response(503, "unavailable", "this node has too many clients or is shutting down; try again");
}

// It says the time with a fraction where others have letters, or nothing.
bool is_of_python(const query& x) { return x.text("t").find('.') != std::string::npos; }

} // namespace

response engine::get(const request& x) {
  auto transport = x.parameters.text("transport");
  bool is_websocket = transport == "websocket";
  if (!is_websocket && transport != "polling")
    return refuse(fault::unknown_transport);
  question asked{x.parameters.text("sid"), std::string{x.websocket_key}, {x.who, is_of_python(x.parameters)}};
  if (asked.sid.empty() && x.parameters.text("EIO") != "4")
    return refuse(fault::unsupported_protocol);
  if (is_websocket && !x.websocket_version.empty() && x.websocket_version != websocket_version)
    return refuse_websocket_version();
  if (is_websocket ? !is_websocket_key(x.websocket_key) : !x.websocket_key.empty())
    return refuse(fault::bad_request);
  response out;
  out.later = [this, asked = std::move(asked)](const client_ptr& client) { answer(client, asked); };
  return out;
}

response engine::post(const request& x) {
  if (x.parameters.text("transport") != "polling")
    return refuse(fault::unknown_transport);
  auto sid = x.parameters.text("sid");
  if (sid.empty())
    return refuse(fault::bad_method);
  if (x.body.size() > options_.max_payload)
    return error_response(413, "too_large",
                          "a message may have at most " + std::to_string(options_.max_payload) + " bytes (maxPayload)");
  response out;
  out.later = [this, sid, body = x.body](const client_ptr& client) {
    if (auto found = find(sid))
      found->push(client, body);
    else
      client->answer(refuse(fault::unknown_session));
  };
  return out;
}

void engine::answer(const client_ptr& client, const question& x) {
  if (x.sid.empty())
    open(client, x);
  else if (auto found = find(x.sid); !found)
    client->answer(refuse(fault::unknown_session));
  else if (x.websocket_key.empty())
    found->poll(client);
  else
    found->upgrade(client, x.websocket_key);
}

void engine::open(const client_ptr& client, const question& x) {
  if (stopped_ || sessions_.size() >= options_.max_sessions) {
    client->answer(refuse_crowd());
    return;
  }
  auto fresh = std::make_shared<session>(static_cast<session_owner&>(*this), random_id(), x.first);
  sessions_.emplace(fresh->id(), fresh);
  if (x.websocket_key.empty())
    fresh->open(client);
  else
    fresh->open_websocket(client, x.websocket_key);
}

// One whose time is up is gone, whether or not somebody has looked at the clock since.
session_ptr engine::find(const std::string& sid) {
  auto found = sessions_.find(sid);
  if (found == sessions_.end())
    return nullptr;
  auto out = found->second;
  out->look_at_clock();
  return out->is_closed() ? nullptr : out;
}

bool engine::is_authenticated(const std::string& sid) const {
  auto found = sessions_.find(sid);
  return found != sessions_.end() && found->second->is_authenticated();
}

void engine::flush_soon(const session_ptr& x) {
  unflushed_.push_back(x);
  if (unflushed_.size() > 1)
    return;
  thread_->post([this] {
    for (const auto& one : std::exchange(unflushed_, {}))
      one->flush();
  });
}

void engine::stop() {
  stopped_ = true;
  for (const auto& [sid, x] : std::exchange(sessions_, {}))
    x->close();
}

} // namespace overwatch::http::socketio
