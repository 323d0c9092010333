#include "http/compat/socketio/engine_answers.hpp"

#include "http/json/json_text.hpp"

#include <array>

namespace overwatch::http::socketio {

namespace {

// Clients show them, and go by some.
constexpr std::array<std::string_view, 6> fault_messages{
  "Transport unknown", "Session ID unknown", "Bad handshake method",
  "Bad request",       "Forbidden",          "Unsupported protocol version"};

} // namespace

response refuse(fault x) {
  std::string body;
  auto code = static_cast<size_t>(x);
  object_writer{body}.integer("code", code).text("message", fault_messages[code]).close();
  return json_response(std::move(body), 400);
}

response text_answer(std::string text) {
  response out;
  out.body = std::move(text);
  out.content_type = "text/plain; charset=UTF-8";
  return out;
}

} // namespace overwatch::http::socketio
