#pragma once

#include "http/transport/response.hpp"

#include <civetweb.h>

#include <optional>
#include <string_view>

namespace overwatch::http {

/// The maximum size of a request line and its headers together.
inline constexpr size_t max_head_bytes = 16 * 1024;

/// What a request says before its body, as CivetWeb has read it. Views into `x`, which must live on.
class request_head {
public:
  explicit request_head(const mg_request_info& x) : info_{&x} {}

  const mg_request_info& info() const { return *info_; }
  std::string_view method() const;
  std::string_view path() const; ///< as sent, not decoded
  std::string_view query_text() const;
  std::string_view header(const char* name) const; ///< empty when absent
  bool asks_for(std::string_view protocol) const;  ///< whether it wants to speak another one than HTTP
  bool has_body() const;
  bool keeps_alive() const;      ///< whether further requests may follow on its connection
  bool expects_continue() const; ///< whether the client waits for `100 Continue` before it sends the body

  /// Refuses what two readers could understand differently: lengths that are no numbers, doubled or beside
  /// chunks, no or two hosts, more headers than CivetWeb keeps.
  std::optional<response> check() const;

private:
  bool lists(const char* name, std::string_view token) const;

  const mg_request_info* info_;
};

} // namespace overwatch::http
