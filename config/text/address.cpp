#include "config/text/address.hpp"

#include "config/text/digits.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <array>
#include <optional>

namespace overwatch {

namespace {

/// Where `user:password` stands, without the `@` behind it.
struct span {
  size_t begin = 0;
  size_t end = 0;
};

std::optional<span> credentials_of(std::string_view address) {
  auto scheme = address.find("://");
  if (scheme == std::string_view::npos)
    return std::nullopt;
  auto begin = scheme + 3;
  auto authority = address.substr(begin, std::min(address.find_first_of("/?#", begin), address.size()) - begin);
  auto at = authority.rfind('@');
  if (auto colon = authority.find(':');
      at == std::string_view::npos && colon != std::string_view::npos &&
      authority.find_first_not_of("0123456789", colon + 1) != std::string_view::npos && authority.front() != '[')
    at = address.substr(begin).rfind('@'); // no port: a password with a slash that should have been %2F
  return at == std::string_view::npos ? std::nullopt : std::optional{span{begin, begin + at}};
}

std::string without_percent_signs(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto has_code = text[i] == '%' && i + 2 < text.size();
    const auto code = has_code ? strings::parse_number<uint8_t>(text.substr(i + 1, 2), 16) : std::nullopt;
    result.push_back(code ? static_cast<char>(*code) : text[i]);
    i += code ? 2 : 0;
  }
  return result;
}

void hide_secret_values(std::string& address) {
  if (address.find("://") == std::string::npos)
    return;
  for (auto at = address.find('?'); at != std::string::npos; at = address.find('&', at + 1)) {
    auto end = std::min(address.find_first_of("&#", at + 1), address.size());
    auto equals = address.find('=', at);
    if (equals < end && names_a_secret(std::string_view{address}.substr(at + 1, equals - at - 1)))
      address.replace(equals + 1, end - equals - 1, "***");
  }
}

} // namespace

bool names_a_secret(std::string_view text) {
  static constexpr std::array<std::string_view, 8> signs{"pass", "pwd",  "secret", "token",
                                                         "key",  "auth", "sig",    "credential"};
  const auto lower = strings::lower(text);
  return std::any_of(signs.begin(), signs.end(), [&lower](auto x) { return lower.find(x) != std::string::npos; });
}

std::string without_secrets(std::string_view address) {
  std::string result{address};
  if (auto who = credentials_of(address))
    result.erase(who->begin, who->end + 1 - who->begin);
  hide_secret_values(result);
  return result;
}

std::string with_hidden_secrets(std::string_view address) {
  std::string result{address};
  if (auto who = credentials_of(address))
    result.replace(who->begin, who->end - who->begin, "***");
  hide_secret_values(result);
  return result;
}

std::string take_password(std::string& address) {
  if (auto who = credentials_of(address)) {
    if (auto colon = address.find(':', who->begin); colon < who->end) {
      auto result = without_percent_signs(std::string_view{address}.substr(colon + 1, who->end - colon - 1));
      address.erase(colon, who->end - colon);
      return result;
    }
  }
  constexpr std::string_view option = "password=";
  for (auto at = address.find(option); at != std::string::npos; at = address.find(option, at + 1)) {
    if (at == 0 || (address[at - 1] != '?' && address[at - 1] != '&'))
      continue;
    auto value = at + option.size();
    auto end = std::min(address.find('&', at), address.size());
    auto result = without_percent_signs(std::string_view{address}.substr(value, end - value));
    if (end < address.size())
      address.erase(at, end + 1 - at);
    else
      address.erase(at - 1);
    return result;
  }
  return {};
}

std::string url_origin(const std::string& url) {
  const auto scheme = url.find("://");
  return scheme == std::string::npos ? url : url.substr(0, url.find_first_of("/?#", scheme + 3));
}

} // namespace overwatch
