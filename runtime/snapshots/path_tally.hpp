#pragma once

#include "messages/front_bytes.hpp"

#include <cstddef>
#include <string>

namespace overwatch::snapshots {

/// Counts paths for a message, and remembers the first few.
class path_tally {
public:
  static constexpr size_t max_named = 3;
  static constexpr size_t max_path_bytes = 200;

  void add(const std::string& path) {
    if (++count_ > max_named)
      return;
    names_ += count_ > 1 ? ", '" : "'";
    names_ += front_bytes(path, max_path_bytes);
    names_ += path.size() > max_path_bytes ? "...'" : "'";
  }

  bool empty() const { return count_ == 0; }

  /// As in "5 files ('a', 'b', 'c', ...)".
  std::string describe(const std::string& singular, const std::string& plural) const {
    return std::to_string(count_) + ' ' + (count_ == 1 ? singular : plural) + " (" + names_ +
           (count_ > max_named ? ", ...)" : ")");
  }

private:
  size_t count_ = 0;
  std::string names_;
};

} // namespace overwatch::snapshots
