#pragma once

#include "http/api/retries.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace overwatch::http {

/// Where the next request of a bulk retry continues. Clients treat its text as opaque.
struct retry_cursor {
  original_position after;
  timestamp created_to;                  ///< later tasks were not there at the first request
  std::chrono::microseconds delay{0};    ///< of the next retry
  std::chrono::microseconds interval{0}; ///< between two retries
  task_id last{};                        ///< the task at `after`; not in the long form of the text
};

/// The API promises that a cursor is a UUID, so without `spread` it names the last handled task. The bits are inverted:
/// a node that retries from the newest task to the oldest then starts over, instead of skipping the newer tasks.
inline task_id inverted(const task_id& x) { return {~x.high, ~x.low}; }

std::string to_string(const retry_cursor& x);

/// Reads the long form, which a retry with `spread` has.
std::optional<retry_cursor> parse_retry_cursor(std::string_view text);

/// Chooses the tasks that one request of a bulk retry handles: the oldest ones after its cursor, in their original
/// order, and of each unique key only the newest. Tasks are listed newest first, so it has to see all of them.
class retry_plan {
public:
  struct batch {
    std::vector<bulk_task> tasks; ///< to retry, oldest first, with their delays
    uint64_t matched = 0;
    uint64_t skipped = 0;    ///< of `matched`: already retried
    uint64_t superseded = 0; ///< of `matched`: a newer task has their unique key
    std::optional<retry_cursor> next;
  };

  /// `usual`: the tasks that one request handles. Each request reads all matching tasks, so it handles a fifth of them
  /// if that is more. It never holds more than `most`.
  retry_plan(size_t usual, size_t most, const std::optional<retry_cursor>& cursor)
    : usual_{usual}, most_{most}, cursor_{cursor} {}

  /// A task that is not `selected` can still supersede those that are.
  void add(const task_spec& spec, bool selected = true);

  /// Whether it has seen more unique keys than one request can keep in memory.
  bool is_overfull() const;

  /// Call it once. `force` keeps the tasks that were already retried. The retries of all requests together start evenly
  /// over `spread`.
  batch take(bool force, milliseconds spread);

private:
  void keep_oldest(size_t count);

  size_t usual_;
  size_t most_;
  std::optional<retry_cursor> cursor_;
  std::multimap<original_position, bulk_task> oldest_;
  std::unordered_map<std::string, original_position> newest_; // by unique key
  size_t key_bytes_ = 0;
  uint64_t seen_ = 0;
  uint64_t left_for_later_ = 0;
  timestamp newest_creation_;
};

} // namespace overwatch::http
