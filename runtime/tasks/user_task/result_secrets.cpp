#include "runtime/tasks/user_task/result_secrets.hpp"

#include "config/text/address.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace overwatch {

namespace {

using namespace std::string_view_literals;

// `names_a_secret` would also match AUTHOR, DESIGN and KEYBOARD, so short signs must end a word, or be one.
constexpr std::array secret_name_parts{"password"sv, "passwd"sv, "passphrase"sv, "secret"sv, "credential"sv};
constexpr std::array secret_word_endings{"pass"sv,  "pw"sv,     "pwd"sv,  "key"sv,  "keys"sv,
                                         "token"sv, "tokens"sv, "auth"sv, "salt"sv, "creds"sv};
constexpr std::array secret_name_words{"authorization"sv, "bearer"sv,  "cookie"sv, "dsn"sv, "jwt"sv,       "pat"sv,
                                       "pepper"sv,        "private"sv, "pin"sv,    "psk"sv, "signature"sv, "webhook"sv};

// As the last word, these describe a secret without being one: AUTH_DRIVER, TOKEN_FILE.
constexpr std::array describing_name_words{"algorithm"sv, "dir"sv,    "domain"sv,   "driver"sv, "enabled"sv,
                                           "file"sv,      "host"sv,   "length"sv,   "method"sv, "mode"sv,
                                           "path"sv,      "prefix"sv, "provider"sv, "ttl"sv,    "type"sv};

bool is_secret_word(std::string_view word) {
  return std::ranges::any_of(secret_name_parts, [&](auto part) { return word.contains(part); }) ||
         std::ranges::any_of(secret_word_endings, [&](auto ending) { return word.ends_with(ending); }) ||
         std::ranges::contains(secret_name_words, word);
}

// `take_password` decodes once, so it returns the written form if each percent sign is escaped first.
std::string password_as_written(std::string_view url) {
  std::string escaped;
  for (const char c : url)
    escaped += c == '%' ? "%25"sv : std::string_view{&c, 1};
  return take_password(escaped);
}

// As in a URL's query, `Server=db;Password=a b` or `host=db password='a b'`.
void add_secret_parts(std::string_view text, std::vector<std::string>& secrets) {
  const auto ends = text.contains("://") ? "&#; "sv : text.contains(';') ? ";"sv : "& "sv;
  for (auto at = text.find('='); at != std::string_view::npos; at = text.find('=', at + 1)) {
    const auto before = text.substr(0, at);
    const auto rest = text.substr(at + 1);
    if (!suggests_secret(before.substr(before.find_last_of("?&;, =/") + 1)))
      continue;
    const auto is_quoted = rest.starts_with('\'') || rest.starts_with('"');
    secrets.emplace_back(is_quoted ? rest.substr(1, rest.find(rest.front(), 1) - 1)
                                   : rest.substr(0, rest.find_first_of(ends)));
  }
}

// The address of a webhook is its own credential. Empty if the last segment of the path does not look like one.
std::string_view token_in_path(std::string_view url) {
  constexpr size_t shortest_token = 12;
  const auto segments = strings::words<std::string_view>(url.substr(0, url.find_first_of("?#,; ")), "/");
  if (segments.size() < 3) // the scheme and the host come first
    return {};
  const auto last = segments.back();
  const auto has = [last](int (*is_kind)(int)) {
    return std::ranges::any_of(last, [is_kind](unsigned char c) { return is_kind(c) != 0; });
  };
  return last.size() >= shortest_token && has(::isalpha) && has(::isdigit) ? last : std::string_view{};
}

} // namespace

bool suggests_secret(std::string_view name) {
  const auto words = strings::words(strings::lower(name), "_-.0123456789");
  return std::ranges::any_of(words, is_secret_word) && !std::ranges::contains(describing_name_words, words.back());
}

std::vector<std::string> secrets_in_result(std::string_view name, const std::string& value, std::string_view result) {
  std::vector<std::string> secrets;
  if (suggests_secret(name) || (result.contains("://") && result.contains(':' + value + '@')))
    secrets.push_back(value);
  for (auto at = value.find("://"); at != std::string::npos; at = value.find("://", at + 1)) {
    auto url = value.substr(at);
    secrets.push_back(password_as_written(url));
    secrets.push_back(take_password(url));
  }
  for (const auto scheme : {"http://"sv, "https://"sv})
    for (auto at = value.find(scheme); at != std::string::npos; at = value.find(scheme, at + 1))
      secrets.emplace_back(token_in_path(std::string_view{value}.substr(at)));
  add_secret_parts(value, secrets);
  return secrets;
}

} // namespace overwatch
