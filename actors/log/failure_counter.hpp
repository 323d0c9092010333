#pragma once

#include "actors/seams/store.hpp"
#include "actors/state/search/failure_index.hpp"
#include "messages/failure_groups.hpp"

#include <memory>
#include <string>
#include <vector>

namespace overwatch {

/// Groups the failed tasks of one partition from the failure index, in small steps. It reads one task per group.
class failure_counter {
public:
  /// True if the index is complete and the request filters only by task type, creation time, group and being held.
  static bool can_answer(const store_reader& db, partition_id partition, const failures_request& request);

  /// `db` must outlive it.
  failure_counter(const store_reader& db, partition_id partition, failures_request request);

  /// Returns false when the page is ready.
  bool step();

  /// With more than `failure_limits::groups` groups, the page has the largest ones.
  failure_page take();

private:
  void read_keys();
  void count(const indexed_failure& failure);
  void keep_largest();
  void describe(failure_group group);

  const store_reader* db_;
  partition_id partition_;
  failures_request request_;
  bool only_held_;
  std::vector<std::string> prefixes_; // of the group ids that remain to be read
  std::unique_ptr<store_cursor> cursor_;
  uint64_t read_ = 0;                  // keys
  std::vector<failure_group> counted_; // still without type, pattern and example
  failure_page page_;
};

} // namespace overwatch
