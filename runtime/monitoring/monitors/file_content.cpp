#include "runtime/monitoring/monitors/file_content.hpp"

#include "config/fs/owned_fd.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <tuple>
#include <utility>

namespace overwatch::monitors {

namespace {

constexpr size_t content_block_bytes = 256 * 1024;
constexpr size_t least_tail_bytes = 256;
constexpr time_t file_time_tolerance_s = 2; // file systems round times

template <class Consume>
content_progress read_file_blocks(int fd, off_t& offset, std::chrono::steady_clock::time_point deadline,
                                  Consume consume) {
  std::string block(content_block_bytes, '\0');
  for (auto is_first = true;; is_first = false) {
    const auto size = ::pread(fd, block.data(), block.size(), offset);
    if (size <= 0)
      return {size < 0 ? errno : 0, size == 0};
    if (!is_first && std::chrono::steady_clock::now() >= deadline)
      return {};
    offset += size;
    consume(std::string_view{block.data(), static_cast<size_t>(size)});
  }
}

auto version_of_file(const struct stat& x) {
  return std::tuple{x.st_dev, x.st_ino, x.st_size, x.st_ctim.tv_sec, x.st_ctim.tv_nsec};
}

// Up to `size` bytes that end at `end`.
std::string file_bytes_before(int fd, off_t end, size_t size) {
  std::string result(std::min(size, static_cast<size_t>(end)), '\0');
  const auto got = ::pread(fd, result.data(), result.size(), end - static_cast<off_t>(result.size()));
  result.resize(static_cast<size_t>(std::max<ssize_t>(got, 0)));
  return result;
}

} // namespace

content_progress file_checksum::read(int fd, const struct stat& status,
                                     std::chrono::steady_clock::time_point deadline) {
  auto is_recent = false; // then a further write might not change the status
  if (!status_ || version_of_file(*status_) != version_of_file(status)) {
    if (!context_ || EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) != 1)
      return {ENOMEM};
    status_ = status;
    offset_ = 0;
    digest_.clear();
    is_recent = status.st_ctime + file_time_tolerance_s >= std::time(nullptr);
  }
  if (!digest_.empty())
    return {0, true};
  const auto progress = read_file_blocks(fd, offset_, deadline, [this](std::string_view bytes) {
    EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
  });
  if (progress.is_complete) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::array<unsigned char, 32> sum{};
    EVP_DigestFinal_ex(context_.get(), sum.data(), nullptr);
    for (const auto byte : sum)
      digest_.append({digits[byte / 16], digits[byte % 16]});
  }
  if (is_recent || status.st_size == 0) // files in /proc have no size, and change without a new status
    status_.reset();
  return progress;
}

content_progress appended_text_search::read(const std::string& path, int fd, const struct stat& status,
                                            std::chrono::steady_clock::time_point deadline) {
  if (std::exchange(skips_, false)) {
    offset_ = status.st_size;
    tail_ = file_bytes_before(fd, offset_, tail_bytes());
  } else if (inode_ && (*inode_ != status.st_ino || !continues(fd))) {
    if (const auto rest = read_rotated(path, deadline); !rest.is_complete && rest.error == 0)
      return rest;
    if (!continues(fd)) { // else an editor has replaced the file with a longer copy
      offset_ = 0;
      tail_.clear();
    }
  }
  inode_ = status.st_ino;
  return read_on(fd, deadline);
}

bool appended_text_search::take_match() { return std::exchange(has_match_, false); }

size_t appended_text_search::tail_bytes() const { return std::max(least_tail_bytes, text_.size()); }

bool appended_text_search::continues(int fd) const { return file_bytes_before(fd, offset_, tail_.size()) == tail_; }

content_progress appended_text_search::read_on(int fd, std::chrono::steady_clock::time_point deadline) {
  return read_file_blocks(fd, offset_, deadline, [this](std::string_view bytes) {
    const auto from = tail_.size() - std::min(tail_.size(), text_.size() - 1);
    tail_.append(bytes);
    has_match_ = has_match_ || tail_.find(text_, from) != std::string::npos;
    tail_ = tail_.substr(tail_.size() - std::min(tail_.size(), tail_bytes()));
  });
}

// The last lines before a rotation are in a file beside it: the renamed one, or logrotate's copy.
content_progress appended_text_search::read_rotated(const std::string& path,
                                                    std::chrono::steady_clock::time_point deadline) {
  const std::filesystem::path file{path};
  const auto stem = (file.parent_path() / file.stem()).string();
  std::error_code error;
  for (std::filesystem::directory_iterator entry{file.parent_path(), error}, end; entry != end;
       entry.increment(error)) {
    const auto& name = entry->path().native();
    struct stat status {};
    if (name == path || !name.starts_with(stem) || ::lstat(name.c_str(), &status) != 0 || !S_ISREG(status.st_mode) ||
        (status.st_ino != inode_ && (name != path + ".1" || tail_.empty())))
      continue;
    if (const owned_fd fd{::open(name.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW)};
        fd && continues(fd.get()))
      return read_on(fd.get(), deadline);
  }
  return {0, true};
}

} // namespace overwatch::monitors
