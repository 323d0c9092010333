#pragma once

#include "actors/log/failure_counter.hpp"
#include "actors/log/task_search.hpp"
#include "messages/failure_groups.hpp"

#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace overwatch {

/// Groups the failed tasks of one partition in small steps: from the failure index if it can, or else by reading the
/// tasks. Then the task types take turns, so a flood of one type does not hide the others from a search that is stopped
/// early.
class failure_search {
public:
  /// `db` must outlive it.
  failure_search(const store_reader& db, partition_id partition, failures_request request);

  /// Reads a few tasks, or one page of a task's output. Returns false when there is nothing left to read.
  bool step();

  /// False until `failure_limits::min_examined` tasks are read, unless the search is for a text. Always false for a
  /// search in the index.
  bool may_stop() const;

  /// The groups so far. The search is of no use afterwards.
  failure_page take();

private:
  struct task_type_scan {
    std::string task_type;
    std::optional<task_search> tasks; // none: not begun
    bool held = false;                // of its held tasks instead of the failed ones
  };

  void read_tasks();
  void search_output();
  void add(const task_record& task);

  const store_reader* db_;
  partition_id partition_;
  failures_request request_;
  std::optional<failure_counter> counter_; // if set, it does all the work
  std::deque<task_type_scan> scans_;
  std::deque<task_record> unsearched_;             // only their output can still match the text
  uint64_t searched_lines_ = 0;                    // of the first of them
  uint64_t read_ = 0;                              // index entries, at most
  std::unordered_map<std::string, size_t> places_; // in `page_.groups`, by id
  failure_page page_;
};

} // namespace overwatch
