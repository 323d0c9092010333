#pragma once

#include "messages/task.hpp"

#include <string>
#include <vector>

namespace overwatch {

/// The lines for a task's log about the KV keys that its restore removes or overwrites, so that their values can be
/// recovered like displaced files. It bounds their number, and the bytes of their values.
class displaced_keys {
public:
  static constexpr size_t max_keys = 10'000;
  static constexpr size_t max_value_bytes = 1 << 20; ///< of all together

  displaced_keys(timestamp time, uint32_t attempt) : time_{time}, attempt_{attempt} {}

  void add(const std::string& key, const std::string& value, bool is_removed);
  std::vector<log_entry> take_lines();

private:
  timestamp time_;
  uint32_t attempt_;
  std::vector<log_entry> lines_;
  size_t value_bytes_ = 0;
  size_t unnamed_ = 0;
};

} // namespace overwatch
