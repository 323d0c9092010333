#pragma once

#include "config/fs/owned_fd.hpp"
#include "messages/time.hpp"

#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http {

/// Who did what, as JSON lines in a file of this node: one for each request that changed something, and for those that
/// the door refused. Thread-safe; a line is written by the thread that adds it, without a sync.
class audit_log {
public:
  /// A file of this size becomes `FILE.1`, and the one that was `FILE.1` goes.
  static constexpr size_t max_file_bytes = 16u * 1024 * 1024;

  struct entry {
    timestamp time;
    std::string_view key;  ///< empty: none
    std::string_view role; ///< empty: a stranger
    std::string_view address;
    std::string_view method;
    std::string_view path; ///< without the query
    int status = 0;
    std::string_view details{}; ///< a JSON object; empty: none
  };

  /// Makes the directory of `file`, which only its owner can read; empty: nothing is kept.
  explicit audit_log(std::string file, size_t max_bytes = max_file_bytes);

  /// False when it cannot be written.
  bool add(const entry& x);

  /// The last `count` lines at most, the newest first.
  std::vector<std::string> newest(size_t count) const;

private:
  bool open();
  bool write(std::string_view text);

  const std::string file_;
  const size_t max_bytes_;
  std::mutex mutex_;
  owned_fd descriptor_;
  size_t size_ = 0;
};

} // namespace overwatch::http
