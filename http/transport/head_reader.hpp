#pragma once

#include "http/transport/request_head.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace overwatch::http {

class client_socket;

/// The two ends of a connection.
struct connection_ends {
  std::string address; ///< of the client
  uint16_t port = 0;   ///< of the server
  bool encrypted = false;
  std::shared_ptr<client_socket> socket{}; ///< shared with the connection's requests
};

/// Finds the end of a request's headers in bytes that arrive in pieces. Reads each byte once.
class head_scanner {
public:
  /// Removes empty lines before the request line from `received`, which may only grow between calls. Returns how many
  /// bytes to give to `parsed_head`, or 0 if more are needed. Starts over after a result other than 0.
  size_t scan(std::string& received);

private:
  size_t scanned_ = 0;
  size_t skipped_ = 0;
};

/// A request line and its headers, validated (RFC 9112) and parsed by CivetWeb. Every request passes through here.
class parsed_head {
public:
  parsed_head(std::string_view received, const connection_ends& ends);
  parsed_head(const parsed_head&) = delete;
  parsed_head& operator=(const parsed_head&) = delete;

  /// The response to a malformed head: 400, 414, 417, 431 or 505. `fields` may then be incomplete.
  const std::optional<response>& error() const { return error_; }

  request_head fields() const { return request_head{info_}; }

  /// The normalized head: CRLF line ends, a target in origin form, no tabs and no whitespace around values.
  const std::string& text() const { return text_; }

private:
  std::optional<response> parse(std::string_view received);
  std::optional<response> add_request_line(std::string_view line, std::string_view& authority);
  std::optional<response> add_header(std::string_view line, std::string_view& authority);

  std::string text_;
  std::string storage_; // a copy of `text_`, which `info_` points into
  mg_request_info info_{};
  std::optional<response> error_;
};

} // namespace overwatch::http
