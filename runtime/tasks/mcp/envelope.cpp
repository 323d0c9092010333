#include "runtime/tasks/mcp/envelope.hpp"

#include <utility>

namespace overwatch::mcp {

void envelope::feed(std::string_view piece) {
  for (const char c : piece)
    take(c);
}

void envelope::take(char c) {
  if (in_string_) {
    in_string_ = escaped_ || c != '"';
    escaped_ = !escaped_ && c == '\\';
  } else if (c == '{' || (c == '[' && depth_ > 0)) { // the messages of a batch count as top-level
    ++depth_;
    return;
  } else if (depth_ == 0 || c == ' ' || c == '\t' || c == '\r' || c == '\n') {
    return;
  } else if (c == '}' || c == ']' || c == ',') {
    if (depth_ == 1) {
      if (std::exchange(in_id_, false))
        id_ = token_;
      token_.clear();
    }
    depth_ -= c == ',' ? 0 : 1;
    return;
  } else if (c == ':' && depth_ == 1) {
    begin_value();
    return;
  } else {
    in_string_ = c == '"';
  }
  if (depth_ == 1 && token_.size() < max_token_bytes)
    token_ += c;
}

void envelope::begin_value() {
  in_id_ = token_ == "\"id\"";
  has_version_ = has_version_ || token_ == "\"jsonrpc\"";
  has_method_ = has_method_ || token_ == "\"method\"";
  has_result_ = has_result_ || token_ == "\"result\"";
  has_error_ = has_error_ || token_ == "\"error\"";
  token_.clear();
}

} // namespace overwatch::mcp
