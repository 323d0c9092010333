#pragma once

#include "runtime/tasks/mcp/envelope.hpp"
#include "runtime/tasks/mcp/link.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Messages of JSON-RPC as text and back.
namespace overwatch::mcp {

inline constexpr size_t longest_message = 16u * 1024 * 1024;

/// With the parameter `_meta.progressToken`, which is the id, so that the server tells of progress.
std::string request_text(int64_t id, std::string_view method, json::object parameters);

std::string notification_text(std::string_view method, json::object parameters);

inline constexpr int64_t parse_error_code = -32700;

/// Why a message above `longest_message` is not read.
std::string too_large_text();

reply unreadable_reply(std::string problem);

/// What a server sent. Exactly one of `answer`, `method` and `response` is set.
struct incoming {
  std::optional<reply> answer;
  std::optional<int64_t> answered; ///< the id of the request that `answer` is for; none: the server named none
  std::string method;              ///< of a notification, with `parameters`
  json::object parameters;
  std::string response; ///< to a request of the server's own: send it back
};

/// Collects one message, or one batch of them, from pieces. Keeps at most `longest_message` bytes.
class message_reader {
public:
  void feed(std::string_view piece);

  /// The messages in what was fed; none when it is not JSON-RPC. A response that cannot be parsed is returned as
  /// `reply::fate::unreadable`. The reader is empty afterwards.
  std::vector<incoming> finish();

  /// Why the text of the last `finish` could not be parsed; empty when it could.
  const std::string& problem() const { return problem_; }

private:
  std::string text_;
  bool too_large_ = false;
  envelope envelope_;
  std::string problem_;
};

/// Which request a notification of progress is about.
std::optional<int64_t> progress_of(const incoming& x);

} // namespace overwatch::mcp
