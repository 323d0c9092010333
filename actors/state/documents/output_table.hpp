#pragma once

#include "actors/state/log/command.hpp"
#include "actors/state/log/stored_table.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace overwatch {

/// Where the stored output of one attempt begins and ends.
struct attempt_output {
  /// The first of some consecutive chunks, which are dropped together.
  struct group {
    uint64_t line = 0;   ///< its number within the attempt
    uint64_t offset = 0; ///< bytes before it
  };

  uint32_t attempt = 0;
  bool from_start = true;      ///< false: its first lines were written before `output_format`
  uint64_t last_line = 0;      ///< number of the newest stored line
  output_size written;         ///< up to the end of the newest chunk, including what was dropped
  std::vector<uint64_t> first; ///< line numbers of its first chunks, at most `output_table::listed_chunks`
  std::vector<group> tail;     ///< behind the first half of the limit
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, attempt_output::group& x) {
  return f(x.line, x.offset);
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, attempt_output& x) {
  return f(x.attempt, x.from_start, x.last_line, x.written, x.first, x.tail);
}

/// The attempts of a task that have stored output.
struct output_index {
  std::vector<attempt_output> attempts;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, output_index& x) {
  return f(x.attempts);
}

/// The output of a partition's tasks: chunks under the sequence number of their first line, and an index per task.
/// Numbers the lines, and bounds what an attempt and a task keep. Part of a partition's state, with the same rules.
class output_table {
public:
  /// An attempt with fewer chunks is erased key by key: range tombstones slow down every read of the store.
  static constexpr size_t listed_chunks = 16;
  static constexpr uint32_t stepped_attempts = 1'000;

  explicit output_table(partition_context& context) : context_{context} {}

  /// Stores the chunk, unless it is stored already or its attempt is not among the newest `keys::logged_attempts`.
  /// A task with steps has an attempt for each wait, so it keeps `stepped_attempts` while they fit in the same bytes.
  void add(const output_command& x, uint32_t newest_attempt, bool has_steps = false);

  /// Appends lines that no pool has written, such as those of an imported task.
  void add(const task_id& id, const std::vector<log_entry>& lines, bool has_steps = false);

  /// Erases all output of a task.
  void erase(const task_id& id);

private:
  std::string key_of(const task_id& id, uint32_t attempt, uint64_t line) const;
  void append(const output_command& x, attempt_output& to);
  void trim(const task_id& id, attempt_output& x, uint64_t limit);
  void erase(const task_id& id, const attempt_output& x);

  partition_context& context_;
  stored_table<output_index> indexes_{context_, keys::prefix(context_.partition, 'L')};
};

} // namespace overwatch
