#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace overwatch::mcp {

/// Finds the top-level members of a JSON-RPC message without parsing it, in constant memory. This identifies a message
/// that is too large or is not valid JSON, wherever its `id` stands.
class envelope {
public:
  /// The next piece of the message, cut anywhere.
  void feed(std::string_view piece);

  /// The text of the `id` member; empty when there is none.
  std::string_view id() const { return id_; }

  bool has_method() const { return has_method_; }

  /// Whether it has `result`, or both `jsonrpc` and `error`. A JSON log line may have `error`, too.
  bool is_response() const { return !has_method_ && (has_result_ || (has_version_ && has_error_)); }

private:
  static constexpr size_t max_token_bytes = 256;

  void take(char c);
  void begin_value();

  size_t depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
  bool in_id_ = false;
  std::string token_; // the current top-level name or value, without blanks outside strings
  std::string id_;
  bool has_version_ = false;
  bool has_method_ = false;
  bool has_result_ = false;
  bool has_error_ = false;
};

} // namespace overwatch::mcp
