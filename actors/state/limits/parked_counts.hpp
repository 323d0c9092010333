#pragma once

#include "actors/seams/store.hpp"
#include "messages/task_id.hpp"

#include <cstdint>
#include <string>
#include <unordered_map>
#include <unordered_set>

namespace overwatch {

/// How many tasks are parked for each reason. Counted while they come and go and stored with them, so that a start does
/// not walk over all of them.
class parked_counts {
public:
  /// `count_anew`: the store was written by a program that does not keep these numbers.
  parked_counts(const store_reader& base, partition_id partition, bool count_anew);

  void add(const std::string& reason);
  void remove(const std::string& reason); ///< one that is not known is none to be counted
  bool has(const std::string& reason) const { return counts_.count(reason) > 0; }

  /// With its number of tasks, which is never 0.
  const std::unordered_map<std::string, uint64_t>& all() const { return counts_; }

  void flush(write_batch& batch);

private:
  void count(const store_reader& base);

  partition_id partition_;
  bool counted_anew_;
  std::unordered_map<std::string, uint64_t> counts_;
  std::unordered_set<std::string> changed_;
};

} // namespace overwatch
