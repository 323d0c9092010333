#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// WebSocket (RFC 6455) as a server speaks it, on plain values.
namespace overwatch::http {

enum class websocket_kind : uint8_t { continuation = 0, text = 1, binary = 2, close = 8, ping = 9, pong = 10 };

/// Why a WebSocket ends.
namespace websocket_end {
inline constexpr uint16_t normal = 1000;
inline constexpr uint16_t server_stops = 1001;
inline constexpr uint16_t protocol_error = 1002;
inline constexpr uint16_t no_reason = 1005; ///< is never sent
inline constexpr uint16_t not_utf8 = 1007;
inline constexpr uint16_t too_big = 1009;
inline constexpr uint16_t try_later = 1013;
} // namespace websocket_end

/// Whether a `Sec-WebSocket-Key` is one.
bool is_websocket_key(std::string_view key);

/// The `Sec-WebSocket-Accept` that answers it.
std::string websocket_accept(std::string_view key);

/// Appends one whole message as a server sends it.
void append_frame(std::string& out, websocket_kind kind, std::string_view data);

std::string close_frame(uint16_t code, std::string_view reason = {});

/// What a client said. Fragments are put together.
struct websocket_message {
  websocket_kind kind = websocket_kind::text; ///< never a continuation
  std::string data;                           ///< of `close`: the reason
  uint16_t code = 0;                          ///< of `close`
};

/// Reads messages from bytes as they come.
class websocket_reader {
public:
  explicit websocket_reader(size_t max_message) : max_message_{max_message} {}

  void set_max_message(size_t bytes) { max_message_ = bytes; }

  void put(std::string_view bytes) { buffer_ += bytes; }

  /// The next message. Nothing: it is not complete, or the client has broken the rules and `fault` says how.
  std::optional<websocket_message> next();

  /// Bytes of messages that are not complete.
  size_t held() const { return buffer_.size() - at_ + fragments_.size(); }

  /// The code to close with; 0: all is well.
  uint16_t fault() const { return fault_; }

private:
  struct head {
    websocket_kind kind = websocket_kind::text;
    bool last = false;
    size_t size = 0;      // of the head
    uint64_t content = 0; // bytes behind it
  };

  std::optional<head> read_head();
  bool is_allowed(const head& x) const;
  std::string take_content(const head& x);
  std::optional<websocket_message> finish(websocket_kind kind, std::string data);
  std::optional<websocket_message> fail(uint16_t code);

  size_t max_message_;
  std::string buffer_;
  size_t at_ = 0;         // of the buffer: what was read
  std::string fragments_; // of a message that is not complete
  websocket_kind fragments_kind_ = websocket_kind::continuation;
  uint16_t fault_ = 0;
};

} // namespace overwatch::http
