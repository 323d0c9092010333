#include "runtime/tasks/user_task/result_secrets.hpp"

#include "config/text/address.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <array>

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
  return secrets;
}

} // namespace overwatch
