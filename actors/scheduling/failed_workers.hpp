#pragma once

#include "actors/state/log/change.hpp"

#include <cstddef>
#include <map>
#include <span>
#include <string_view>
#include <vector>

namespace overwatch {

/// The attached workers on which the newest attempts of each unfinished task have failed, so that its next attempt can
/// avoid them. Only the leader's memory has them: after an election, a task may return to such a worker once.
class failed_workers {
public:
  using worker_hash = size_t;
  static worker_hash hash_of(std::string_view worker) { return std::hash<std::string_view>{}(worker); }

  /// An attempt that ends in any other way, and the end of the task, forget its failures.
  void follow(const task_change& x);

  /// The newest first. Valid until the next call of `follow`.
  std::span<const worker_hash> of(const task_id& id) const;

private:
  static constexpr size_t max_tasks = 100'000; // beyond it, the oldest one is forgotten
  static constexpr size_t max_workers = 8;     // of one task

  std::map<task_id, std::vector<worker_hash>> by_task_;
};

} // namespace overwatch
