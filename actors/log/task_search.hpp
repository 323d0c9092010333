#pragma once

#include "actors/seams/store.hpp"
#include "messages/requests.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

class outline_search;
class wait_filter;

/// The types of the tasks that are stored.
std::vector<std::string> indexed_types(const store_reader& db, partition_id partition);

/// One search for the tasks that a filter allows, from the newest to the oldest. It goes on in turns, so that who does
/// it can do other things in between. What is written after it began may or may not show. Where the filter goes by
/// names, tags or the like, only tasks are read whose outlines fit.
class task_search {
public:
  /// `db` must outlive it.
  task_search(const store_reader& db, partition_id partition, list_request what);
  ~task_search();
  task_search(task_search&&) noexcept;

  /// Looks at so many more tasks. True when the page is complete.
  bool look_at(size_t tasks);

  /// What was found since the last call, with the place to go on at when it is not complete.
  task_page take() { return {std::exchange(page_.tasks, {}), page_.next, page_.cut_short}; }

private:
  class ids;     // from newest to oldest, over all ranges that can hold what the filter wants
  class records; // of one kind, by descending ids

  bool read(const task_id& id, task_record& record);
  void look_at(const task_id& id);
  bool has_searched_text(const task_record& x) const;
  std::optional<task_id> next_id();
  bool look_at_all(size_t tasks);
  bool look_at_outlined(size_t tasks);

  static constexpr size_t max_large_payload_bytes = size_t{8} << 20U; // see `list_request::payload_starts`

  const store_reader* db_;
  partition_id partition_;
  list_request what_;
  size_t large_payload_bytes_ = 0;
  std::unique_ptr<wait_filter> waits_;           // none: the filter has no such condition
  std::optional<std::vector<task_id>> at_gates_; // if set, the only candidates, in ascending order
  std::unique_ptr<outline_search> outlines_;     // none: there is nothing to find by them
  std::unique_ptr<ids> ids_;                     // none: that of the outlines are enough
  std::unique_ptr<records> states_;
  std::unique_ptr<records> specs_;
  task_page page_;
};

} // namespace overwatch
