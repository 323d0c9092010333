#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::monitors {

/// Adds up the sizes of the files below a directory, in as many steps as it takes: a large tree holds nobody up.
/// Symbolic links are not followed, other file systems not entered.
class tree_size {
public:
  /// Begins a new count unless one goes on.
  void begin(const std::string& directory);

  /// Counts until all is counted, or (between two directories) until `until`.
  void go_on(std::chrono::steady_clock::time_point until);

  bool counting() const { return !open_.empty(); }

  /// Bytes, of the newest count that came to its end.
  std::optional<uint64_t> bytes() const { return bytes_; }

private:
  void count_directory(const std::string& path);

  std::vector<std::string> open_; // directories that are still to be counted
  uint64_t device_ = 0;
  uint64_t counted_ = 0;
  std::optional<uint64_t> bytes_;
};

} // namespace overwatch::monitors
