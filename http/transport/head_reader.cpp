#include "http/transport/head_reader.hpp"

#include "http/civetweb/civetweb_unit.h"
#include "http/transport/door_visitor.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace overwatch::http {

namespace {

constexpr size_t max_skipped_bytes = 4; // two empty lines before a request line

response malformed_head(std::string message, int status = 400) {
  return closed(error_response(status, "malformed", std::move(message)));
}

// RFC 9110, 5.6.2.
bool is_token_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         std::string_view{"!#$%&'*+.^_`|~"}.contains(c);
}

bool is_forbidden_in_head(char c) { return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == 0x7F; }

std::string_view without_whitespace(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

// Removes the first line and its line end from `text`.
std::string_view take_head_line(std::string_view& text) {
  auto line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  if (!line.empty() && line.back() == '\r')
    line.remove_suffix(1);
  return line;
}

// Removes `http://host:port` from a target in absolute form and returns `host:port`; empty for any other form.
std::string_view take_authority(std::string_view& target) {
  for (std::string_view scheme : {"http://", "https://"}) {
    if (!says(target.substr(0, scheme.size()), scheme))
      continue;
    auto authority = target.substr(scheme.size());
    authority = authority.substr(0, authority.find_first_of("/?"));
    if (authority.empty() || authority.contains('@'))
      return {};
    target.remove_prefix(scheme.size() + authority.size());
    return authority;
  }
  return {};
}

// The headers that handlers read, and that may be spread over several lines (RFC 9110, 5.3). Several traceparents
// become an invalid one, which is ignored.
constexpr std::array<std::string_view, 9> list_headers{"Accept",        "Accept-Encoding", "Content-Encoding",
                                                       "Cookie",        "Expect",          "If-Match",
                                                       "If-None-Match", "traceparent",     "tracestate"};

// Those that have one value.
constexpr std::array<std::string_view, 8> single_headers{"Authorization", "Content-Type", "Last-Event-ID",
                                                         "Mcp-Method",    "Mcp-Name",     "MCP-Protocol-Version",
                                                         "Origin",        "X-Api-Key"};

template <class Names>
bool has_header_name(const Names& names, std::string_view name) {
  return std::any_of(names.begin(), names.end(), [&](auto known) { return says(name, known); });
}

// The value of the first header with this name in a normalized head, as a view into it.
std::optional<std::string_view> earlier_header(std::string_view head, std::string_view name) {
  for (take_head_line(head); !head.empty();) {
    auto line = take_head_line(head);
    if (auto colon = line.find(':'); says(line.substr(0, colon), name))
      return line.substr(colon + 1);
  }
  return std::nullopt;
}

// Parameters, such as the charset of a media type, may differ.
bool is_same_value(std::string_view x, std::string_view y) {
  return x.substr(0, x.find(';')) == y.substr(0, y.find(';'));
}

} // namespace

size_t head_scanner::scan(std::string& received) {
  if (scanned_ == 0) {
    auto empty = std::min({received.find_first_not_of("\r\n"), received.size(), max_skipped_bytes - skipped_});
    received.erase(0, empty);
    skipped_ += empty;
  }
  size_t size = 0;
  for (; size == 0 && scanned_ < received.size(); ++scanned_) {
    auto c = received[scanned_];
    auto follows_line_end = [&](size_t distance) {
      return scanned_ < distance || received[scanned_ - distance] == '\n';
    };
    bool is_end = c == '\n' && (follows_line_end(1) || (received[scanned_ - 1] == '\r' && follows_line_end(2)));
    // Binary data, such as a TLS handshake, is refused without waiting for an empty line that may never come.
    if (is_end || scanned_ >= max_head_bytes || (c != '\n' && c != '\r' && is_forbidden_in_head(c)))
      size = scanned_ + 1;
  }
  if (size > 0)
    *this = {};
  return size;
}

parsed_head::parsed_head(std::string_view received, const connection_ends& ends) {
  ends.address.copy(info_.remote_addr, sizeof(info_.remote_addr) - 1);
  info_.server_port = ends.port;
  info_.is_ssl = ends.encrypted ? 1 : 0;
  error_ = parse(received);
}

std::optional<response> parsed_head::parse(std::string_view received) {
  const bool too_long = received.size() > max_head_bytes;
  auto refuse_length = [](int status) { return malformed_head("the request line and headers exceed 16 KiB", status); };
  if (too_long && !received.contains('\n'))
    return refuse_length(414);
  text_.reserve(received.size());
  std::string_view authority;
  if (auto error = add_request_line(take_head_line(received), authority))
    return error;
  // After a bad header the request line is still parsed: its path selects the error format.
  auto error = too_long ? std::optional{refuse_length(431)} : std::nullopt;
  for (auto line = take_head_line(received); !error && !line.empty(); line = take_head_line(received))
    error = add_header(line, authority);
  storage_ = text_.append("\r\n");
  if (civetweb_read_head(storage_.data(), static_cast<int>(storage_.size()), &info_) == 0)
    return malformed_head("the method is unknown, or the request target is not percent-encoded");
  return error ? error : fields().check();
}

std::optional<response> parsed_head::add_request_line(std::string_view line, std::string_view& authority) {
  line = without_whitespace(line);
  auto first = line.find(' ');
  auto last = line.rfind(' ');
  if (first == last || std::ranges::any_of(line, is_forbidden_in_head))
    return malformed_head("expected a request line such as GET /health HTTP/1.1");
  auto method = line.substr(0, first);
  auto target = without_whitespace(line.substr(first, last - first));
  auto version = line.substr(last + 1);
  if (version != "HTTP/1.1" && version != "HTTP/1.0")
    return malformed_head("the HTTP version must be HTTP/1.1 or HTTP/1.0", version.starts_with("HTTP/") ? 505 : 400);
  authority = take_authority(target);
  bool is_path = !target.empty() && target.front() == '/';
  if (target.contains(' ') || (!is_path && authority.empty() && !(target == "*" && method == "OPTIONS")))
    return malformed_head("the request target must be a percent-encoded path or an http(s) URL");
  text_.append(method).append(is_path || authority.empty() ? " " : " /").append(target);
  text_.append(" ").append(version).append("\r\n");
  return std::nullopt;
}

std::optional<response> parsed_head::add_header(std::string_view line, std::string_view& authority) {
  if (line.front() == ' ' || line.front() == '\t')
    return malformed_head("a header is folded over several lines; send it on one line");
  auto name = line.substr(0, line.find(':'));
  if (name.empty() || name.size() == line.size() || !std::ranges::all_of(name, is_token_character))
    return malformed_head("a header must be a name, directly followed by a colon, and a value");
  auto value = without_whitespace(line.substr(name.size() + 1));
  if (std::ranges::any_of(value, is_forbidden_in_head))
    return malformed_head("the header " + std::string{name} + " contains a control character");
  if (!authority.empty() && says(name, "Host")) // RFC 9112, 3.2.2
    value = std::exchange(authority, {});
  const auto is_list = has_header_name(list_headers, name);
  const auto earlier = is_list || has_header_name(single_headers, name) ? earlier_header(text_, name) : std::nullopt;
  if (earlier && !is_list && !is_same_value(*earlier, value))
    return malformed_head("the header " + std::string{name} + " is given twice with different values; send it once");
  auto at = text_.size();
  if (earlier && is_list) {
    at = static_cast<size_t>(earlier->data() + earlier->size() - text_.data());
    const auto* separator = says(name, "Cookie") ? "; " : ",";
    text_.insert(at, (earlier->empty() || value.empty() ? "" : separator) + std::string{value});
  } else {
    text_.append(name).append(":").append(value).append("\r\n");
  }
  std::replace(text_.begin() + static_cast<std::ptrdiff_t>(at), text_.end(), '\t', ' '); // for CivetWeb
  return std::nullopt;
}

} // namespace overwatch::http
