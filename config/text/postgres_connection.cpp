#include "config/text/postgres_connection.hpp"

#include "config/text/address.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr std::string_view conninfo_blanks = " \t\r\n\f\v";

// Of several passwords libpq uses the last one.
std::string take_all_passwords(std::string& uri) {
  std::string out;
  for (size_t size = std::string::npos; size != uri.size();) {
    size = uri.size();
    if (auto password = take_password(uri); !password.empty())
      out = std::move(password);
  }
  return out;
}

postgres_connection split_uri(std::string_view text) {
  // For libpq `#` is an ordinary character, and so is `?` before the `@`.
  const auto user_end = text.find_first_of("@/", text.find("://") + 3);
  const auto has_user = user_end != std::string_view::npos && text[user_end] == '@';
  postgres_connection out;
  for (size_t i = 0; i < text.size(); ++i)
    if (text[i] == '#' || (text[i] == '?' && has_user && i < user_end))
      out.target += text[i] == '#' ? "%23" : "%3F";
    else
      out.target += text[i];
  out.password = take_all_passwords(out.target);
  for (const auto* option : {"?sslpassword=", "&sslpassword="})
    for (auto at = out.target.find(option); at != std::string::npos; at = out.target.find(option))
      out.target.erase(at + 1, 3); // leaves `password=`
  out.ssl_password = take_all_passwords(out.target);
  return out;
}

void skip_conninfo_blanks(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(conninfo_blanks), text.size()));
}

// A value is quoted or ends at a blank; a backslash escapes the next character.
std::string take_conninfo_value(std::string_view& text) {
  const bool quoted = !text.empty() && text.front() == '\'';
  const auto ends = quoted ? std::string_view{"'"} : conninfo_blanks;
  std::string out;
  size_t i = quoted ? 1 : 0;
  for (; i < text.size() && !ends.contains(text[i]); ++i) {
    if (text[i] == '\\' && i + 1 < text.size())
      ++i;
    out += text[i];
  }
  text.remove_prefix(std::min(quoted ? i + 1 : i, text.size()));
  return out;
}

postgres_connection split_pairs(std::string_view text) {
  postgres_connection out;
  std::string* secret = nullptr; // that the newest pair has set
  for (skip_conninfo_blanks(text); !text.empty(); skip_conninfo_blanks(text)) {
    const auto start = text;
    const auto keyword = text.substr(0, std::min(text.find('='), text.find_first_of(conninfo_blanks)));
    text.remove_prefix(keyword.size());
    skip_conninfo_blanks(text);
    if (!text.empty() && text.front() == '=') {
      text.remove_prefix(1);
      skip_conninfo_blanks(text);
      auto value = take_conninfo_value(text);
      secret = keyword == "password" ? &out.password : keyword == "sslpassword" ? &out.ssl_password : nullptr;
      if (secret != nullptr)
        *secret = std::move(value);
    } else if (secret != nullptr) { // a password with blanks and no quotes, which libpq would repeat in its error
      secret->append(" ").append(keyword);
    }
    if (secret == nullptr)
      out.target.append(out.target.empty() ? "" : " ").append(start.substr(0, start.size() - text.size()));
  }
  return out;
}

} // namespace

postgres_connection split_postgres_secrets(std::string_view text) {
  auto out = text.find("://") < text.find('=') ? split_uri(text) : split_pairs(text);
  if (out.password.empty() && out.ssl_password.empty())
    out.target = text;
  return out;
}

} // namespace overwatch
