#pragma once

#include "actors/seams/store.hpp"
#include "actors/state/search/task_outline.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace overwatch {

/// Finds tasks by their outlines, from the newest id to the oldest.
class outline_search {
public:
  /// Tasks with ids before `before`. Those whose ids tell when they were created have to be in [first, last), too.
  /// `db` must outlive it.
  outline_search(const store_reader& db, partition_id partition, outline_pattern wanted, task_id first, task_id last,
                 task_id before);

  /// Reads a block of outlines, a fraction of a millisecond. False: there was no need to, `newest` is right.
  bool read_on();

  /// None: there are no more.
  std::optional<task_id> newest() const;

  void pass_newest();
  void pass_newer_than(const task_id& id);

  /// From this id on, all were passed.
  task_id reached() const;

private:
  void open();
  void look_at_next();
  void leave_out_old_ones();
  void pop();
  task_id end_of_unread() const;

  const store_reader& db_;
  partition_id partition_;
  outline_pattern wanted_;
  task_id first_;
  task_id last_;
  task_id before_;
  std::unique_ptr<store_cursor> without_time_;
  std::unique_ptr<store_cursor> by_time_;
  std::vector<task_id> found_; // a heap
  task_id kept_from_;          // older ones are left out, because there were too many; nil: none
};

} // namespace overwatch
