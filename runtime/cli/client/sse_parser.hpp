#pragma once

#include "messages/time.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch::cli {

struct sse_event {
  std::string id;   ///< the newest one, also when this event had none
  std::string name; ///< `event:`, empty when there was none
  std::string data; ///< lines joined by `\n`
};

/// Reads a stream of server-sent events piece by piece, cut anywhere.
class sse_parser {
public:
  static constexpr size_t max_event_bytes = 4 * 1024 * 1024;

  /// An event with more than `max_bytes` of data is dropped.
  explicit sse_parser(size_t max_bytes = max_event_bytes) : max_bytes_{max_bytes} {}

  /// Calls `on_event` for each event that is complete; false when that returned false: read no further.
  bool feed(std::string_view piece, const std::function<bool(const sse_event&)>& on_event);

  /// The `id:` of the newest complete event, also of one without data: where to continue.
  const std::string& last_id() const { return last_id_; }

  /// Whether an event has exceeded the limit.
  bool overflowed() const { return overflowed_ || too_long_; }

  /// How long to wait before coming back, as the other side wants it (`retry:`).
  std::optional<milliseconds> pause() const { return pause_; }

private:
  void take_line(std::string_view line);

  size_t max_bytes_;
  std::string line_;
  std::string last_id_;
  sse_event event_;
  std::optional<milliseconds> pause_;
  bool has_data_ = false;
  bool too_long_ = false; // the current event
  bool overflowed_ = false;
  bool after_return_ = false; // the last character was \r: a \n now belongs to it
};

} // namespace overwatch::cli
