#pragma once

#include "messages/task.hpp"

#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// Bytes of output that an attempt keeps unless `tasks.output-limit-mb` is set.
inline constexpr uint64_t default_output_limit = 16ULL << 20;

/// An amount of output. A line counts as its message, its data and one byte for the line end.
struct output_size {
  uint64_t lines = 0;
  uint64_t bytes = 0;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, output_size& x) {
  return f(x.lines, x.bytes);
}

/// Consecutive log lines of one attempt: the unit in which output is replicated, stored and dropped.
struct output_chunk {
  /// Of `lines`, uncompressed: a chunk that has reached this size takes no more lines.
  static constexpr size_t full_bytes = 128 << 10;

  output_size start; ///< all that the attempt wrote before it, including what was dropped
  output_size size;
  timestamp first_time;
  timestamp last_time;
  bool compressed = false;
  std::string lines; ///< encoded; empty if they could not be stored

  output_size end() const { return {start.lines + size.lines, start.bytes + size.bytes}; }

  bool is_full() const { return compressed || lines.size() >= full_bytes; }

  /// Appends time, level, message and data of a line. The chunk must not be compressed.
  void add(const log_entry& line);

  /// Compresses `lines` with zstd, if that makes them smaller.
  void compress();

  /// The lines, without sequence number and attempt. Nothing if the chunk is damaged or has lost its lines.
  std::optional<std::vector<log_entry>> unpack() const;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, output_chunk& x) {
  return f(x.start, x.size, x.first_time, x.last_time, x.compressed, x.lines);
}

/// Whether output that begins at byte `offset` is kept once the attempt has written `total` bytes: the first and the
/// last half of `limit` are.
constexpr bool keeps_output(uint64_t offset, uint64_t total, uint64_t limit) {
  return offset < limit / 2 || total - offset <= limit / 2;
}

/// Output of one attempt that has not been sent to the Raft log yet. Adding never blocks and memory is bounded: the
/// buffer drops exactly the chunks that the state machine would not keep either. Not thread-safe.
class output_buffer {
public:
  /// `limit`: bytes that the attempt keeps, at least 1 MiB.
  explicit output_buffer(uint64_t limit) : limit_{limit} {}

  void add(const log_entry& line);

  /// Removes the oldest chunk and returns it, compressed only if it is full; nothing if the buffer is empty.
  std::optional<output_chunk> take();

  /// Bytes of output that wait.
  uint64_t pending_bytes() const { return pending_bytes_; }

  /// All that the attempt has written.
  const output_size& written() const { return written_; }

private:
  uint64_t limit_;
  output_size written_;
  uint64_t pending_bytes_ = 0;
  std::list<output_chunk> head_; // chunks that begin in the first half of the limit
  std::list<output_chunk> tail_;
};

} // namespace overwatch
