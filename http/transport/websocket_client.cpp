#include "http/transport/websocket_client.hpp"

#include <utility>

namespace overwatch::http {

namespace {

constexpr size_t max_unsent_pongs = 64 * 1024; // who pings and does not read gets no more of them

} // namespace

std::shared_ptr<websocket_client> websocket_client::accept(const client_ptr& client, std::string_view key, limits most,
                                                           listener x) {
  std::shared_ptr<websocket_client> self{new websocket_client{client, std::move(most), std::move(x)}};
  client->tell_end([self] { self->finish(); });
  client->upgrade("Upgrade: websocket\r\nSec-WebSocket-Accept: " + websocket_accept(key) + "\r\n",
                  [self](std::string_view bytes) { self->read(bytes); });
  return self;
}

void websocket_client::write(std::string frames, std::function<void()> taken) {
  if (!closing_)
    client_->write(std::move(frames), std::move(taken));
}

void websocket_client::close(uint16_t code, std::string_view reason) {
  if (std::exchange(closing_, true))
    return;
  client_->write(close_frame(code, reason), {});
  client_->remind(max_goodbye, [self = shared_from_this()] { self->client_->end({}); });
  finish();
}

void websocket_client::read(std::string_view bytes) {
  reader_.put(bytes);
  while (auto message = reader_.next())
    take(std::move(*message));
  bool has_room = room_->resize(held_, reader_.held());
  if (has_room && reader_.fault() == 0)
    return;
  if (closing_)
    client_->end({});
  else
    close(has_room ? reader_.fault() : websocket_end::try_later);
}

void websocket_client::take(websocket_message x) {
  if (x.kind == websocket_kind::close) {
    client_->end(std::exchange(closing_, true) ? std::string{} : close_frame(x.code));
    finish();
  } else if (closing_) {
    return; // nobody listens any more
  } else if (x.kind == websocket_kind::ping) {
    if (client_->unsent() > max_unsent_pongs)
      return;
    std::string pong;
    append_frame(pong, websocket_kind::pong, x.data);
    client_->write(std::move(pong), {});
  } else if (x.kind != websocket_kind::pong) {
    auto received = listener_.received; // it may end this
    received(x.kind == websocket_kind::text, std::move(x.data));
  }
}

void websocket_client::finish() {
  closing_ = true;
  auto gone = std::exchange(listener_, {});
  if (gone.ended)
    gone.ended();
}

} // namespace overwatch::http
