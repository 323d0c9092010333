#pragma once

#include "http/transport/response.hpp"

#include <string>

/// What Engine.IO answers over HTTP.
namespace overwatch::http::socketio {

/// In the numbers of Engine.IO.
enum class fault : uint8_t {
  unknown_transport = 0,
  unknown_session = 1,
  bad_method = 2,
  bad_request = 3,
  forbidden = 4,
  unsupported_protocol = 5
};

/// 400 with `{"code": ..., "message": ...}`.
response refuse(fault x);

response text_answer(std::string text);

} // namespace overwatch::http::socketio
