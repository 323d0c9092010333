#pragma once

#include <openssl/evp.h>
#include <sys/stat.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

/// Reads the content of a regular file across the checks of a monitor. Each call reads at least one block, and stops at
/// its deadline; the next call continues there. The calls block, and an object is not thread-safe.
namespace overwatch::monitors {

struct content_progress {
  int error = 0;            ///< the `errno` of a failed read
  bool is_complete = false; ///< the end of the file was reached
};

/// The SHA-256 of a file. It is computed again when the file's status changes.
class file_checksum {
public:
  content_progress read(int fd, const struct stat& status, std::chrono::steady_clock::time_point deadline);

  /// In lower-case hexadecimal, after a complete read.
  const std::string& digest() const { return digest_; }

private:
  std::optional<struct stat> status_; // of the file that is being read; none: start again
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
  off_t offset_ = 0;
  std::string digest_;
};

/// Searches what is appended to a file for a text, and follows the file through a rotation.
class appended_text_search {
public:
  /// `text` is not empty. Without `from_start`, the first read skips what the file already has.
  appended_text_search(std::string text, bool from_start) : text_{std::move(text)}, skips_{!from_start} {}

  content_progress read(const std::string& path, int fd, const struct stat& status,
                        std::chrono::steady_clock::time_point deadline);

  /// True if the text has appeared since the previous call.
  bool take_match();

private:
  size_t tail_bytes() const;
  bool continues(int fd) const;
  content_progress read_on(int fd, std::chrono::steady_clock::time_point deadline);
  content_progress read_rotated(const std::string& path, std::chrono::steady_clock::time_point deadline);

  std::string text_;
  bool skips_;
  std::optional<ino_t> inode_;
  off_t offset_ = 0;
  std::string tail_; // the bytes before `offset_`, which identify the file and may begin a match
  bool has_match_ = false;
};

} // namespace overwatch::monitors
