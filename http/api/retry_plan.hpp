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
};

std::string to_string(const retry_cursor& x);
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

  /// `most`: the tasks that one request handles.
  retry_plan(size_t most, const std::optional<retry_cursor>& cursor) : most_{most}, cursor_{cursor} {}

  /// A task that is not `selected` can still supersede those that are.
  void add(const task_spec& spec, bool selected = true);

  /// Whether it has seen more tasks or unique keys than one request can put in order.
  bool is_overfull() const;

  /// Call it once. `force` keeps the tasks that were already retried. The retries of all requests together start evenly
  /// over `spread`.
  batch take(bool force, milliseconds spread);

private:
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
