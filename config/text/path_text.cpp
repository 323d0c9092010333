#include "config/text/path_text.hpp"

#include "config/text/encoding.hpp"
#include "config/text/percent.hpp"

namespace overwatch {

namespace {

constexpr std::string_view scheme = "file:";

} // namespace

std::string path_to_text(const std::string& path) {
  if (is_utf8(path))
    return path;
  std::string result{scheme};
  if (path.front() == '/')
    result += "//";
  for (char c : path) {
    auto is_plain = c > ' ' && c < '\x7F' && c != '%';
    result += is_plain ? std::string{c} : percent_encode({&c, 1});
  }
  return result;
}

std::string path_from_text(const std::string& text) {
  if (text.compare(0, scheme.size(), scheme) != 0)
    return text;
  auto is_absolute = text.compare(scheme.size(), 3, "///") == 0;
  auto path = percent_decode(std::string_view{text}.substr(scheme.size() + (is_absolute ? 2 : 0)));
  return path && (is_absolute || !is_utf8(*path)) ? *path : text;
}

} // namespace overwatch
