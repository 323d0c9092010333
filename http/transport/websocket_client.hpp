#pragma once

#include "http/transport/byte_room.hpp"
#include "http/transport/waiting_client.hpp"
#include "http/transport/websocket.hpp"
#include "messages/time.hpp"

#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace overwatch::http {

/// A client that speaks WebSocket. Answers its pings, and ends as RFC 6455 says. Of the thread of connections.
class websocket_client : public std::enable_shared_from_this<websocket_client> {
public:
  /// For the client to say goodbye, too.
  static constexpr milliseconds max_goodbye{1'000};

  struct listener {
    std::function<void(bool is_text, std::string data)> received;
    std::function<void()> ended; ///< by whomever; called once, and nothing after it
  };

  struct limits {
    size_t max_message = 0;          ///< bytes; who sends more is disconnected
    std::shared_ptr<byte_room> room; ///< for messages of all clients that are not complete yet
  };

  /// Answers a request with this `Sec-WebSocket-Key`.
  static std::shared_ptr<websocket_client> accept(const client_ptr& client, std::string_view key, limits most,
                                                  listener x);
  ~websocket_client() { room_->resize(held_, 0); }

  /// Sends frames that are ready. `taken`: time for more.
  void write(std::string frames, std::function<void()> taken);

  void close(uint16_t code, std::string_view reason = {});

  void set_max_message(size_t bytes) { reader_.set_max_message(bytes); }

private:
  websocket_client(client_ptr client, limits most, listener x)
    : client_{std::move(client)}, room_{std::move(most.room)}, reader_{most.max_message}, listener_{std::move(x)} {}

  void read(std::string_view bytes);
  void take(websocket_message x);
  void finish();

  const client_ptr client_;
  const std::shared_ptr<byte_room> room_;
  size_t held_ = 0; // of the room
  websocket_reader reader_;
  listener listener_;
  bool closing_ = false; // we have said goodbye
};

} // namespace overwatch::http
