#pragma once

#include "actors/seams/store.hpp"
#include "messages/requests.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

/// Brings a reverse cursor to `key` or before it. Most of what is looked for lies close together: a walk is several
/// times cheaper than a look-up for each.
void walk_down(store_cursor& cursor, std::string_view key);

/// Finds the tasks whose ids do not tell their creation time and that may be within the times of a filter, by
/// descending id. It misses none, and may return others.
///
/// A list is sorted by id, so the index by time helps only once it has been read for the whole period. That is quick
/// for a short period. For a long one, most tasks match, and the index by id fills a page sooner. The search therefore
/// answers from the index by id, reads a little of the other with each answer, and changes over when that is complete.
class odd_id_search {
public:
  /// `db` must outlive it.
  odd_id_search(const store_reader& db, partition_id partition, const task_filter& filter);

  /// True if there is nothing more to find.
  bool empty() const { return by_id_ ? !by_id_->valid() : in_period_.empty(); }

  /// The highest id that is not above `id`, which must not rise from one call to the next.
  std::optional<task_id> up_to(const task_id& id);

private:
  void read_by_time();

  partition_id partition_;
  std::unique_ptr<store_cursor> by_id_;   // null: `in_period_` is complete and sorted
  std::unique_ptr<store_cursor> by_time_; // null: that index is of no further use
  std::vector<task_id> in_period_;
};

} // namespace overwatch
