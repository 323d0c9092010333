#include "http/compat/socketio/outgoing.hpp"

#include "http/json/base64.hpp"
#include "http/transport/websocket.hpp"

namespace overwatch::http::socketio {

outgoing::outgoing(std::string_view text, std::vector<std::string> attachments)
  : text_size_{text.size()}, attachments_{std::move(attachments)} {
  if (!text.empty())
    append_frame(frames_, websocket_kind::text, text);
  text_end_ = frames_.size();
  for (const auto& x : attachments_)
    append_frame(frames_, websocket_kind::binary, x);
}

void outgoing::append_to(std::string& payload) const {
  auto separate = [&payload] {
    if (!payload.empty())
      payload += packet_separator;
  };
  if (text_size_ > 0) {
    separate();
    payload.append(frames_, text_end_ - text_size_, text_size_);
  }
  for (const auto& x : attachments_) {
    separate();
    payload.append("b").append(to_base64(x));
  }
}

} // namespace overwatch::http::socketio
