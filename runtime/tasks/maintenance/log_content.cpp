#include "runtime/tasks/maintenance/log_content.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <vector>

namespace overwatch::maintenance {

namespace {

constexpr size_t searched_bytes = 64 * 1024; // at once
constexpr uint64_t longest_log_line = 1024 * 1024;

} // namespace

uint64_t start_of(int file, uint64_t size) {
  auto data = ::lseek(file, 0, SEEK_DATA);
  if (data < 0 && errno == ENXIO)
    return size;
  std::vector<char> block(searched_bytes);
  for (auto at = std::max<off_t>(data, 0);;) {
    auto got = ::pread(file, block.data(), block.size(), at);
    if (got <= 0)
      return got == 0 ? size : static_cast<uint64_t>(at);
    auto end = block.begin() + got;
    auto first = std::find_if(block.begin(), end, [](char c) { return c != '\0'; });
    at += first - block.begin();
    if (first != end)
      return static_cast<uint64_t>(at);
  }
}

uint64_t content_of(int file, uint64_t start, uint64_t size, uint64_t enough) {
  uint64_t result = 0;
  for (auto at = start; at < size && result < enough;) {
    auto data = ::lseek(file, static_cast<off_t>(at), SEEK_DATA);
    if (data < 0)
      return errno == ENXIO ? result : size - start; // no more, or a file system that does not tell
    auto hole = ::lseek(file, data, SEEK_HOLE);
    at = hole < 0 ? size : std::min(size, static_cast<uint64_t>(hole));
    result += at - static_cast<uint64_t>(data);
  }
  return result;
}

std::optional<uint64_t> end_of_lines(int file, uint64_t start) {
  struct stat st {};
  if (::fstat(file, &st) != 0)
    return std::nullopt;
  if (static_cast<uint64_t>(st.st_size) <= start)
    return start;
  // A write becomes visible page by page, so its first half can look like a last line without a newline. The writer
  // holds the inode lock until it is done, and a chown that changes nothing waits for that lock.
  if (::fchown(file, static_cast<uid_t>(-1), static_cast<gid_t>(-1)) != 0)
    errno = 0;
  if (::fstat(file, &st) != 0)
    return std::nullopt;
  const auto size = std::max(start, static_cast<uint64_t>(st.st_size));
  std::vector<char> block(searched_bytes);
  for (auto at = size; at > start && size - at < longest_log_line;) {
    const auto wanted = std::min<uint64_t>(block.size(), at - start);
    at -= wanted;
    const auto got = ::pread(file, block.data(), wanted, static_cast<off_t>(at));
    if (got < 0)
      return std::nullopt;
    const auto newline = std::string_view{block.data(), static_cast<size_t>(got)}.rfind('\n');
    if (newline != std::string_view::npos)
      return at + newline + 1;
  }
  return size;
}

} // namespace overwatch::maintenance
