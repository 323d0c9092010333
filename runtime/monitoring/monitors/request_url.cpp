#include "runtime/monitoring/monitors/request_url.hpp"

#include "config/text/percent.hpp"
#include "config/url/url.hpp"

#include <algorithm>
#include <ranges>

namespace overwatch::monitors {

namespace {

// What https://url.spec.whatwg.org/#percent-encoded-bytes escapes in each part, besides spaces, control characters and
// non-ASCII bytes. A colon in the credentials stays: libcurl splits them at the first.
constexpr std::string_view escaped_in_credentials = "\"<>^`{};=@[\\]|";
constexpr std::string_view escaped_in_path = "\"<>^`{}";
constexpr std::string_view escaped_in_query = "\"<>'";

bool is_space_or_control(char c) { return static_cast<unsigned char>(c) <= ' '; }

std::string escape_url_part(std::string_view part, std::string_view escaped) {
  std::string result;
  for (const char c : part)
    if (is_space_or_control(c) || static_cast<unsigned char>(c) > '~' || escaped.contains(c))
      result += percent_encode({&c, 1});
    else
      result += c;
  return result;
}

/// Removes the first `size` bytes of `text`, or all if it has fewer, and returns them.
std::string_view take_url_part(std::string_view& text, size_t size) {
  const auto part = text.substr(0, size);
  text.remove_prefix(part.size());
  return part;
}

} // namespace

std::optional<std::string> request_url(std::string_view target) {
  std::string typed{target.begin(), std::ranges::find_if_not(std::views::reverse(target), is_space_or_control).base()};
  std::erase_if(typed, [](char c) { return c == '\t' || c == '\n' || c == '\r'; });
  auto rest = std::string_view{typed}.substr(0, typed.find('#')); // a request has no fragment
  std::string url{take_url_part(rest, rest.find("//") + 2)};
  auto authority = take_url_part(rest, rest.find_first_of("/?"));
  if (const auto at = authority.rfind('@'); at != std::string_view::npos)
    url += escape_url_part(take_url_part(authority, at + 1).substr(0, at), escaped_in_credentials) + '@';
  url += authority; // libcurl converts an international host name
  url += escape_url_part(take_url_part(rest, rest.find('?')), escaped_in_path);
  url += escape_url_part(rest, escaped_in_query);
  if (std::ranges::any_of(authority, is_space_or_control) || parse_url(url).host.empty())
    return std::nullopt;
  return url;
}

} // namespace overwatch::monitors
