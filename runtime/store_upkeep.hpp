#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <thread>

namespace overwatch {

class rocks_store;

struct store_upkeep_options {
  uint64_t min_free_bytes = 0;                    ///< below it, the node refuses new tasks
  uint64_t output_budget_bytes = 0;               ///< of all task output in the store
  std::function<void()> free_other_files = [] {}; ///< is called first when the disk gets low; may block
};

/// Keeps a node's store within its disk: it frees large values, enforces the output budget, and reclaims space when
/// the disk gets low or a compaction lacks room. It has a thread of its own, because it must work when no task can
/// start and no leader exists.
class store_upkeep {
public:
  /// Starts the thread. `db` must outlive this object. The destructor waits until the file that is being rewritten is
  /// complete.
  store_upkeep(rocks_store& db, const store_upkeep_options& options);
  store_upkeep(store_upkeep&&) = delete;

private:
  void run(const std::stop_token& stop);
  void enforce_budget();
  bool has_compaction_failed(); // since the previous call
  bool free_space();            // returns whether the store has shrunk
  bool drop_output(uint64_t bytes, const char* reason);

  rocks_store& db_;
  store_upkeep_options options_;
  std::optional<uint64_t> measured_at_; // `written_bytes` when the output was last measured
  uint64_t failed_compactions_ = 0;
  bool lacks_room_ = false; // for compactions, in the previous round
  std::function<bool()> stop_;
  std::jthread thread_;
};

} // namespace overwatch
