#pragma once

#include "actors/execution/attempt_name.hpp"
#include "actors/seams/handler.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace overwatch {

/// Decides which output of a pool's attempts is sent to the leader of one partition, and when.
///
/// One batch is in flight at a time and is sent again until it is acknowledged, so chunks commit in order and output
/// adds a bounded number of bytes to any log entry. Attempts take turns. A running attempt that has exceeded its limit
/// gets one chunk per `flood_interval`: whatever it writes in between would be dropped anyway, unless it ends.
///
/// Owned by a pool; not thread-safe.
class output_queue {
public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr uint64_t batch_bytes = 64 << 10; ///< of output; a batch ends with the chunk that reaches it
  static constexpr milliseconds flood_interval{500};

  /// The attempt has output. `ended`: `acknowledge` names it once all its output is stored.
  void add(const attempt_name& name, std::shared_ptr<attempt_report> report, bool ended);

  /// Like `add` for an attempt that ended before the node's restart, with its chunks that were not stored.
  void add_kept(const attempt_name& name, std::vector<output_command> chunks);

  /// Copies of an ended attempt's chunks that are not acknowledged, in order. The queue goes on sending them.
  std::vector<output_command> unstored(const attempt_name& name, uint64_t limit);

  /// True if chunks of the attempt are in flight, or may wait here.
  bool has(const attempt_name& name) const;

  /// The batch in flight, or else a new one; empty if there is nothing to send now. `limit`: see `output_command`.
  const std::vector<output_command>& batch(uint64_t limit, time_point now);

  /// The batch is stored. Returns the ended attempts that have no more output.
  std::vector<attempt_name> acknowledge();

  /// True if the next batch should not wait for the pool's next tick.
  bool has_backlog() const;

  bool empty() const { return streams_.empty(); }

private:
  struct stream {
    attempt_name name;
    std::shared_ptr<attempt_report> report;
    bool ended = false;
    bool floods = false; // has written more than it keeps
    time_point next_at{};
    uint64_t sent_lines = 0;
    std::deque<output_chunk> kept{}; // in front of the report's output

    std::optional<output_chunk> take();
  };
  using stream_key = std::pair<task_id, uint32_t>;

  static stream_key key_of(const attempt_name& name) { return {name.id, name.fence.attempt}; }

  std::list<stream> streams_; // in the order of their turns
  std::map<stream_key, std::list<stream>::iterator> positions_;
  std::vector<output_command> in_flight_;
};

} // namespace overwatch
