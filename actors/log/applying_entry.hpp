#pragma once

#include "messages/task_id.hpp"

#include <cstdint>

namespace overwatch {

/// Marks the current thread as applying a log entry while it lives. If the process crashes on this thread or an
/// exception passes, standard error names the entry and the command that recovers without it. Every replica applies
/// the same entry, so such a crash repeats on all of them and at every restart.
class applying_entry {
public:
  applying_entry(partition_id partition, uint64_t index);
  ~applying_entry();
  applying_entry(const applying_entry&) = delete;
  applying_entry(applying_entry&&) = delete;
  applying_entry& operator=(const applying_entry&) = delete;
  applying_entry& operator=(applying_entry&&) = delete;

  /// Writes the report. It is safe in a signal handler.
  void report() const;

private:
  partition_id partition_;
  uint64_t index_;
  int exceptions_;
  const applying_entry* outer_; // applying one entry can commit the next
};

} // namespace overwatch
