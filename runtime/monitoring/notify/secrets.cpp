#include "runtime/monitoring/notify/secrets.hpp"

#include "config/settings/url_host.hpp"
#include "config/text/address.hpp"
#include "config/text/percent.hpp"
#include "config/text/strings.hpp"
#include "config/text/text_file.hpp"

#include <sodium.h>

#include <algorithm>
#include <cctype>

namespace overwatch {

namespace {

constexpr size_t shortest_hidden = 8; // of the parts of a URL: `hook` is no secret
constexpr std::string_view cover = "***";

void hide(std::string& text, std::string_view secret) {
  if (secret.empty())
    return;
  for (auto at = text.find(secret); at != std::string::npos; at = text.find(secret, at + cover.size()))
    text.replace(at, secret.size(), cover);
}

// No check has seen the URL from a file, and libcurl sends a request even if it lacks a scheme.
std::string with_explicit_scheme(const std::string& url) { return url.contains("://") ? url : "http://" + url; }

// Any part of an Apprise URL may be a token, even its host.
void add_apprise_secrets(receiver_secrets& x) {
  constexpr size_t shortest_token = 4;
  if (auto error = apprise_url_error(x.url); x.problem.empty() && !error.empty())
    x.problem = "the URL " + error;
  if (!x.problem.empty())
    return;
  for (const auto& parameter : strings::words(x.url.substr(x.url.find("://")), "?&"))
    for (auto& part : strings::words(parameter.substr(parameter.front() == ':' ? 0 : parameter.find('=') + 1), "/:@,"))
      if (part.size() >= shortest_token) {
        x.others.push_back(percent_decode(part).value_or(part));
        x.others.push_back(std::move(part));
      }
}

// A server that repeats the header Authorization reveals the password in Base64. The URL may have a login too.
void add_login_secrets(const std::string& user, receiver_secrets& x) {
  auto address = with_explicit_scheme(x.url);
  const auto written = login_of(address);
  const std::string user_in_url{written.substr(0, written.find(':'))};
  const auto password_in_url = written.contains(':') ? take_password(address) : "";
  x.others.push_back(password_in_url);
  for (const auto& login :
       {user + ':' + x.password, percent_decode(user_in_url).value_or(user_in_url) + ':' + password_in_url}) {
    if (login == ":")
      continue;
    std::string encoded(sodium_base64_ENCODED_LEN(login.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
    x.others.emplace_back(sodium_bin2base64(encoded.data(), encoded.size(),
                                            reinterpret_cast<const unsigned char*>(login.data()), login.size(),
                                            sodium_base64_VARIANT_ORIGINAL));
  }
}

void add_header_secrets(const std::map<std::string, std::string>& headers, receiver_secrets& x) {
  constexpr size_t shortest_value = 4; // `1` or `yes` would mask parts of every response
  for (const auto& [name, value] : headers) {
    if (strings::lower(name) == "content-type" || value.size() < shortest_value)
      continue;
    x.others.push_back(value);
    for (auto& word : strings::words(value, " =,;\""))
      if (word.size() >= shortest_hidden)
        x.others.push_back(std::move(word));
  }
}

} // namespace

std::string read_secret(const std::string& direct, const std::string& file, std::string& problem) {
  if (file.empty())
    return direct;
  auto secret = read_secret_file(file);
  if (!secret.error.empty())
    problem = "the configured file " + quoted_secret_path(file) + " " + secret.error;
  return std::move(secret.text);
}

receiver_secrets read_secrets(const receiver_settings& x) {
  receiver_secrets result;
  result.url = read_secret(x.url, x.url_file, result.problem);
  // Discord's default version is deprecated, and the unit of its pauses has changed over time.
  if (const auto at = result.url.find("/api/webhooks/"); x.kind == "discord" && at != std::string::npos)
    result.url.insert(result.url.find("/webhooks/", at), "/v10");
  if (x.kind == "ntfy") {
    auto end = result.url.substr(0, result.url.find('?')).find_last_not_of('/') + 1;
    auto begin = result.url.rfind('/', end - 1) + 1;
    result.topic = result.url.substr(begin, end - begin);
    if (result.problem.empty() && begin <= url_origin(result.url).size())
      result.problem = "the URL has no topic; use the form https://ntfy.sh/TOPIC";
  }
  result.token = read_secret(x.token, x.token_file, result.problem);
  if (x.kind == "telegram") {
    if (result.url.empty())
      result.url = "https://api.telegram.org";
    auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == ':' || c == '-' || c == '_'; };
    if (const auto& token = result.token; // it becomes a part of the URL
        result.problem.empty() &&
        (token.find(':') == std::string::npos || !std::all_of(token.begin(), token.end(), is_allowed)))
      result.problem = "the token is not that of a Telegram bot, which has the form 123456:ABC-def";
  }
  result.password = read_secret(x.password, x.password_file, result.problem);
  if (x.kind == "apprise")
    add_apprise_secrets(result);
  else
    add_login_secrets(x.user, result);
  add_header_secrets(x.headers, result);
  std::sort(result.others.begin(), result.others.end(), // one may contain another
            [](const auto& a, const auto& b) { return a.size() > b.size(); });
  return result;
}

std::string receiver_secrets::hidden_in(std::string text) const {
  hide(text, token);
  hide(text, percent_encode(token)); // as a form has it
  hide(text, password);
  hide(text, url);
  for (const auto& secret : others)
    hide(text, secret);
  if (!topic.empty())
    hide(text, '"' + topic + '"'); // as the server repeats it, however short it is
  const auto address = with_explicit_scheme(url);
  auto rest = std::string_view{address}.substr(url_origin(address).size());
  if (rest.size() >= shortest_hidden)
    hide(text, rest);
  while (!rest.empty()) {
    auto part = rest.substr(0, rest.find_first_of("/?&="));
    if (part.size() >= shortest_hidden)
      hide(text, part);
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  }
  return text;
}

} // namespace overwatch
