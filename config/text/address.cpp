#include "config/text/address.hpp"

#include "config/text/digits.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <ranges>
#include <vector>

namespace overwatch {

namespace {

constexpr std::string_view address_mask = "***";

/// A part of an address.
struct span {
  size_t begin = 0;
  size_t end = 0;
};

// Where `user:password` stands, without the `@` behind it.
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

std::string_view text_at(std::string_view address, span x) { return address.substr(x.begin, x.end - x.begin); }

struct address_part {
  std::string_view name; ///< of a query parameter; empty for the credentials
  span value;
};

std::vector<address_part> query_parameters_of(std::string_view address, size_t from = 0) {
  std::vector<address_part> result;
  if (!address.contains("://"))
    return result;
  for (auto at = address.find('?', from); at != std::string_view::npos; at = address.find('&', at + 1)) {
    const auto end = std::min(address.find_first_of("&#", at + 1), address.size());
    if (const auto equals = address.find('=', at); equals < end)
      result.push_back({address.substr(at + 1, equals - at - 1), {equals + 1, end}});
  }
  return result;
}

// From left to right.
std::vector<address_part> secrets_of(std::string_view address) {
  const auto who = credentials_of(address);
  auto result = query_parameters_of(address, who ? who->end : 0);
  std::erase_if(result, [](const address_part& x) { return !names_a_secret(x.name); });
  if (who)
    result.insert(result.begin(), {{}, *who});
  return result;
}

// Nothing shows `user:***`, but people write it.
bool is_masked(std::string_view address, const address_part& x) {
  const auto text = text_at(address, x.value);
  return text == address_mask || (x.name.empty() && text.ends_with(":***"));
}

// The query of a PostgreSQL address can name another server than its authority.
std::string server_of(std::string_view address) {
  auto result = strings::lower(url_origin(without_secrets(address)));
  if (result.starts_with("postgres"))
    for (const auto& x : query_parameters_of(address))
      if (const auto name = without_percent_signs(x.name);
          name == "host" || name == "hostaddr" || name == "port" || name == "service")
        result += '&' + name + '=' + std::string{text_at(address, x.value)};
  return result;
}

} // namespace

bool names_a_secret(std::string_view text) {
  static constexpr std::array<std::string_view, 8> signs{"pass", "pwd",  "secret", "token",
                                                         "key",  "auth", "sig",    "credential"};
  const auto lower = strings::lower(text);
  return std::any_of(signs.begin(), signs.end(), [&lower](auto x) { return lower.find(x) != std::string::npos; });
}

std::string without_secrets(std::string_view address) {
  auto result = with_hidden_secrets(address);
  if (const auto who = credentials_of(address))
    result.erase(who->begin, address_mask.size() + 1);
  return result;
}

std::string with_hidden_secrets(std::string_view address) {
  std::string result{address};
  for (const auto& x : secrets_of(address) | std::views::reverse)
    result.replace(x.value.begin, x.value.end - x.value.begin, address_mask);
  return result;
}

bool has_hidden_secrets(std::string_view address) {
  return std::ranges::any_of(secrets_of(address), [address](const auto& x) { return is_masked(address, x); });
}

bool has_same_server(std::string_view x, std::string_view y) { return server_of(x) == server_of(y); }

std::optional<std::string> with_stored_secrets(std::string_view address, std::string_view stored) {
  std::multimap<std::string_view, std::string_view> unused; // a name that is repeated keeps its order
  for (const auto& x : secrets_of(stored))
    unused.emplace(x.name, text_at(stored, x.value));
  std::string result;
  size_t copied = 0;
  for (const auto& x : secrets_of(address)) {
    const auto found = unused.lower_bound(x.name);
    const auto secret =
      found != unused.end() && found->first == x.name ? unused.extract(found) : decltype(unused)::node_type{};
    if (!is_masked(address, x))
      continue;
    if (secret.empty() || text_at(address, x.value) != address_mask)
      return std::nullopt;
    result.append(text_at(address, {copied, x.value.begin})).append(secret.mapped());
    copied = x.value.end;
  }
  return result.append(address.substr(copied));
}

std::string_view login_of(std::string_view address) {
  return text_at(address, credentials_of(address).value_or(span{}));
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
