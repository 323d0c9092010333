#include "messages/worker_identity.hpp"

#include "messages/worker.hpp"

#include <algorithm>
#include <charconv>
#include <format>

/// The marker is `~<name>~<host>~<version>[~<declarations>]`. Nodes of 0.8.0 find the other parts of an id by ':', '.',
/// '-' and 'k', and an id is a part of URLs, so all bytes but the other letters and the digits are written as '_' and
/// two hexadecimal digits. A default name begins with the host, which is then written as `_n` and its length.
namespace overwatch {

namespace {

constexpr char identity_separator = '~';
constexpr char identity_escape = '_';
constexpr std::string_view host_in_name = "_n";
constexpr std::string_view address_process = " pid ";
constexpr std::string_view address_version = ", version ";

bool is_letter_or_digit(char x) { return (x >= '0' && x <= '9') || (x >= 'a' && x <= 'z') || (x >= 'A' && x <= 'Z'); }

std::string escaped_for_id(std::string_view text) {
  std::string result;
  for (const auto x : text)
    if (is_letter_or_digit(x) && x != 'k')
      result += x;
    else
      result += std::format("{}{:02x}", identity_escape, static_cast<unsigned char>(x));
  return result;
}

size_t leading_number(std::string_view digits, int base) {
  size_t result = 0;
  std::from_chars(digits.begin(), digits.end(), result, base);
  return result;
}

std::string unescaped_from_id(std::string_view text) {
  constexpr size_t digits = 2;
  constexpr int hexadecimal = 16;
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != identity_escape) {
      result += text[i];
      continue;
    }
    result += static_cast<char>(leading_number(text.substr(i + 1, digits), hexadecimal));
    i += digits;
  }
  return result;
}

// Removes the next field, with the separator in front of it.
std::string_view take_identity_field(std::string_view& rest) {
  if (rest.empty())
    return {};
  const auto end = std::min(rest.find(identity_separator, 1), rest.size());
  const auto field = rest.substr(1, end - 1);
  rest.remove_prefix(end);
  return field;
}

} // namespace

bool is_worker_version(std::string_view x) {
  const auto is_allowed = [](char y) { return is_letter_or_digit(y) || std::string_view{"._+-"}.contains(y); };
  return !x.empty() && x.size() <= worker_limits::version_bytes && is_letter_or_digit(x.front()) &&
         std::ranges::all_of(x, is_allowed);
}

std::string identity_marker(const worker_identity& x) {
  const auto host = !x.host.empty() && x.name.starts_with(x.host) ? std::format("{}{}", host_in_name, x.host.size())
                                                                  : escaped_for_id(x.host);
  const auto declarations = x.declarations.empty() ? "" : identity_separator + escaped_for_id(x.declarations);
  return std::format("{0}{1}{0}{2}{0}{3}{4}", identity_separator, escaped_for_id(x.name), host,
                     escaped_for_id(x.version), declarations);
}

worker_identity identity_of(std::string_view worker) {
  constexpr int decimal = 10;
  if (!failover_terms_of(worker))
    return {};
  auto rest = worker.substr(worker.rfind(':'));
  rest = rest.substr(0, rest.find_first_of("k-"));
  take_identity_field(rest); // the random part
  worker_identity result;
  result.name = unescaped_from_id(take_identity_field(rest));
  const auto host = take_identity_field(rest);
  result.host = host.starts_with(host_in_name)
                  ? result.name.substr(0, leading_number(host.substr(host_in_name.size()), decimal))
                  : unescaped_from_id(host);
  result.version = unescaped_from_id(take_identity_field(rest));
  result.declarations = unescaped_from_id(take_identity_field(rest));
  return result;
}

std::string describe_worker(std::string_view worker) {
  auto [text, host, version, declarations] = identity_of(worker);
  if (!host.empty())
    text += " on " + host;
  if (!version.empty())
    text += std::string{address_version} + version;
  return text;
}

std::string program_address(const std::string& host, long process, const std::string& version) {
  return std::format("{}{}{}{}{}", host, address_process, process, version.empty() ? "" : address_version, version);
}

worker_identity identity_in_address(std::string_view address) {
  worker_identity result;
  if (const auto found = address.find(address_version); found != std::string_view::npos)
    if (const auto version = address.substr(found + address_version.size()); is_worker_version(version))
      result.version = version;
  result.host = address.substr(0, address.find(address_process));
  return result;
}

} // namespace overwatch
