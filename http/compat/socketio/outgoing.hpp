#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http::socketio {

/// A message that is ready to be sent: made once, for all who get it.
class outgoing {
public:
  /// `text` begins with the type of its packet in Engine.IO; empty: there are only attachments. Each of those travels
  /// as a message of its own.
  explicit outgoing(std::string_view text, std::vector<std::string> attachments = {});

  /// As frames of a WebSocket.
  const std::string& frames() const { return frames_; }

  /// Adds it to the answer to a poll.
  void append_to(std::string& payload) const;

  size_t size() const { return frames_.size(); }

private:
  std::string frames_;
  size_t text_end_; // of the frames: the text is in front of it
  size_t text_size_;
  std::vector<std::string> attachments_;
};

using outgoing_ptr = std::shared_ptr<const outgoing>;

/// Between the packets of a payload.
inline constexpr char packet_separator = '\x1e';

} // namespace overwatch::http::socketio
