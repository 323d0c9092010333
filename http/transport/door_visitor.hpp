#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct mg_request_info;

namespace overwatch::http {

class client_socket;

/// What a request says about who sends it. The door judges by this alone.
struct visitor {
  std::string_view method;
  std::string_view path;
  std::string_view address;              ///< of the other end of the connection
  std::shared_ptr<client_socket> socket; ///< likewise; `read_visitor` does not set it
  uint16_t port = 0;                     ///< of ours
  bool encrypted = false;

  std::string_view host;
  std::string_view origin;
  std::string_view fetch_site;        ///< Sec-Fetch-*: browsers say it, and pages cannot change it
  std::string_view fetch_mode;        ///< likewise
  std::string_view fetch_destination; ///< likewise
  std::string_view asked_method;      ///< of a preflight: Access-Control-Request-Method

  std::string_view authorization;
  std::string_view api_key;
  std::string_view cookies;
  std::string_view request_id; ///< X-Request-ID: comes back with the answer

  bool forwarded = false;              ///< has a header that proxies add
  std::string forwarded_for;           ///< all lines of X-Forwarded-For: a proxy may add one of its own
  std::string_view forwarded_host;     ///< a list, too: each proxy may add what it was asked for
  std::string_view forwarded_protocol; ///< likewise
};

/// Views into `x`, which must live on.
visitor read_visitor(const mg_request_info& x, std::string_view path);

/// `a` and `b` of `a, b`.
std::vector<std::string_view> entries_of(std::string_view list);

/// Whether a header's value is this word, in whatever letters.
bool says(std::string_view value, std::string_view word);

/// The value of a cookie; empty: it was not sent.
std::string_view find_cookie(std::string_view cookies, std::string_view name);

/// The secret that the headers have: `Authorization: Bearer SECRET`, else `x-api-key`.
std::string_view secret_of(const visitor& x);

} // namespace overwatch::http
