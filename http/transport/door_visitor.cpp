#include "http/transport/door_visitor.hpp"

#include "config/text/strings.hpp"

#include <civetweb.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace overwatch::http {

namespace {

struct known_header {
  const char* name;
  std::string_view visitor::*place;
};

constexpr std::array<known_header, 12> known_headers{{
  {"Host", &visitor::host},
  {"Origin", &visitor::origin},
  {"Sec-Fetch-Site", &visitor::fetch_site},
  {"Sec-Fetch-Mode", &visitor::fetch_mode},
  {"Sec-Fetch-Dest", &visitor::fetch_destination},
  {"Access-Control-Request-Method", &visitor::asked_method},
  {"Authorization", &visitor::authorization},
  {"X-Api-Key", &visitor::api_key},
  {"Cookie", &visitor::cookies},
  {"X-Request-ID", &visitor::request_id},
  {"X-Forwarded-Host", &visitor::forwarded_host},
  {"X-Forwarded-Proto", &visitor::forwarded_protocol},
}};

constexpr std::string_view forwarded_prefix = "X-Forwarded-";

bool is_named(const char* header, const char* name) { return mg_strcasecmp(header, name) == 0; }

bool says_forwarded(const char* header) {
  return mg_strncasecmp(header, forwarded_prefix.data(), forwarded_prefix.size()) == 0 ||
         is_named(header, "Forwarded") || is_named(header, "X-Real-IP") || is_named(header, "Via");
}

} // namespace

visitor read_visitor(const mg_request_info& x, std::string_view path) {
  visitor out;
  if (x.request_method != nullptr)
    out.method = x.request_method;
  out.path = path;
  out.address = x.remote_addr;
  out.port = static_cast<uint16_t>(x.server_port);
  out.encrypted = x.is_ssl != 0;
  for (int i = 0; i < x.num_headers; ++i) {
    const auto& [name, value] = x.http_headers[i];
    if (is_named(name, "X-Forwarded-For"))
      out.forwarded_for.append(out.forwarded_for.empty() ? "" : ",").append(value);
    out.forwarded = out.forwarded || says_forwarded(name);
    for (const auto& known : known_headers)
      if (is_named(name, known.name))
        out.*known.place = value;
  }
  return out;
}

bool says(std::string_view value, std::string_view word) {
  return value.size() == word.size() && strings::lower(value) == strings::lower(word);
}

std::vector<std::string_view> entries_of(std::string_view list) {
  std::vector<std::string_view> out;
  while (!list.empty()) {
    auto end = std::min(list.find(','), list.size());
    auto one = list.substr(0, end);
    one.remove_prefix(std::min(one.find_first_not_of(' '), one.size()));
    out.push_back(one.substr(0, one.find_last_not_of(' ') + 1));
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return out;
}

std::string_view find_cookie(std::string_view cookies, std::string_view name) {
  while (!cookies.empty()) {
    auto end = cookies.find(';');
    auto one = cookies.substr(0, end);
    one.remove_prefix(std::min(one.find_first_not_of(' '), one.size()));
    if (one.size() > name.size() && one[name.size()] == '=' && one.substr(0, name.size()) == name)
      return one.substr(name.size() + 1);
    cookies.remove_prefix(end == std::string_view::npos ? cookies.size() : end + 1);
  }
  return {};
}

std::string_view secret_of(const visitor& x) {
  constexpr std::string_view scheme = "Bearer ";
  if (x.authorization.size() > scheme.size() && says(x.authorization.substr(0, scheme.size()), scheme)) {
    auto secret = x.authorization.substr(scheme.size());
    secret.remove_prefix(std::min(secret.find_first_not_of(' '), secret.size()));
    return secret;
  }
  return x.api_key;
}

} // namespace overwatch::http
