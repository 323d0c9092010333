#include "config/text/script.hpp"

#include "config/text/encoding.hpp"

#include <array>
#include <filesystem>
#include <fstream>
#include <string_view>

namespace overwatch {

namespace {

constexpr size_t first_line_bytes = 512; // the kernel reads 256 of them

std::string front_of(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) // a pipe would wait for its writer
    return {};
  std::array<char, first_line_bytes> buffer{};
  std::ifstream in{path, std::ios::binary};
  in.read(buffer.data(), buffer.size());
  return {buffer.data(), static_cast<size_t>(in.gcount())};
}

bool names_interpreter(std::string_view text) { return text.substr(0, 2) == "#!"; }

} // namespace

std::string script_fault(const std::string& path) {
  auto text = front_of(path);
  auto shown = '"' + path + '"';
  auto end = text.find('\n');
  if (!text.empty() && character_size(text) == 0) // the rest of a script is its interpreter's business
    return shown + ' ' + text_error(text);
  if (!names_interpreter(text))
    return names_interpreter(without_mark(text))
             ? shown + " begins with a byte order mark, which hides its first line: save it as UTF-8 without one"
             : std::string{};
  if (end == std::string::npos || text[end - 1] != '\r')
    return {};
  return "the first line of " + shown +
         " ends in a carriage return (a Windows line ending), which becomes part of the " +
         "interpreter's name: `sed -i 's/\\r$//' " + shown + "` removes them";
}

} // namespace overwatch
