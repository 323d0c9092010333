#include "config/text/text_file.hpp"

#include "config/text/encoding.hpp"

#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

namespace overwatch {

namespace {

constexpr size_t max_secret_file_bytes = size_t{64} * 1024;

constexpr std::array<std::string_view, 7> whitespace_characters{" ",        "\t",           "\r",          "\n",
                                                                "\xC2\xA0", "\xE2\x80\x8B", "\xEF\xBB\xBF"};

} // namespace

file_text read_file_bytes(const std::string& path, size_t max_bytes) {
  std::string bytes(max_bytes + 1, '\0');
  errno = 0;
  std::ifstream in{path, std::ios::binary};
  if (in)
    in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (!in.is_open() || in.bad())
    return {{}, "cannot be read: " + std::generic_category().message(errno == 0 ? EIO : errno)};
  bytes.resize(static_cast<size_t>(in.gcount()));
  if (bytes.size() > max_bytes)
    return {{}, "has more than " + std::to_string(max_bytes) + " bytes"};
  return {std::move(bytes), {}};
}

file_text read_text_file(const std::string& path, size_t max_bytes) {
  auto file = read_file_bytes(path, max_bytes);
  if (auto error = text_error(file.text); !error.empty())
    return {{}, std::move(error)};
  file.text = std::string{without_mark(file.text)};
  normalize_line_endings(file.text);
  return file;
}

file_text read_secret_file(const std::string& path) {
  auto file = read_text_file(path, max_secret_file_bytes);
  if (!file.error.empty())
    return file;
  const auto content = trim_whitespace(file.text);
  if (content.empty())
    return {{}, "is empty"};
  return {std::string{trim_whitespace(content.substr(0, content.find('\n')))}, {}};
}

std::string quoted_secret_path(const std::string& path) {
  std::error_code ignored;
  const bool is_path = path.starts_with('/') || path.starts_with('.') || std::filesystem::exists(path, ignored);
  return is_path ? '"' + path + '"' : "(not shown: it may be the secret instead of a file name)";
}

void normalize_line_endings(std::string& text) {
  size_t size = 0;
  char previous = '\0';
  for (const char c : text) {
    if (c != '\n' || previous != '\r')
      text[size++] = c == '\r' ? '\n' : c;
    previous = c;
  }
  text.resize(size);
}

std::string_view trim_whitespace(std::string_view text) {
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const auto blank : whitespace_characters) {
      if (text.starts_with(blank))
        text.remove_prefix(blank.size());
      if (text.size() >= blank.size() && text.substr(text.size() - blank.size()) == blank)
        text.remove_suffix(blank.size());
    }
  }
  return text;
}

} // namespace overwatch
