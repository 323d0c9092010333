#pragma once

#include "actors/state/log/partition_context.hpp"
#include "messages/type_health.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace overwatch {

/// The recent outcomes, held and unsettled tasks, and skipped undos of each task type in a partition, from
/// `held_format` on. A type whose tasks succeed has no row, so it causes no writes. All rows are in memory.
class type_health_table {
public:
  explicit type_health_table(partition_context& context);

  /// A task has completed, or has failed or become held.
  void add_outcome(const std::string& task_type, bool failed);
  void count_held(const std::string& task_type, int step);
  void add_skipped_undo(const std::string& task_type, const task_id& task);
  void add_unsettled(const std::string& task_type, const task_id& task);

  type_health_reply all() const;

private:
  // Times are steady; see `partition_context::steady_now`.
  struct row {
    uint32_t outcomes = 0; // one bit for each, the newest lowest; 1: failed
    uint64_t held = 0;
    std::optional<timestamp> failed_at;
    std::optional<timestamp> undo_skipped_at;
    task_id undo_skipped_in;
    std::optional<timestamp> unsettled_at;
    task_id unsettled_in;

    template <class Inspector>
    friend Inspector::result_type inspect(Inspector& f, row& x) {
      if (!Inspector::writes_state && !x.unsettled_at) // the bytes that older replicas store
        return f(x.outcomes, x.held, x.failed_at, x.undo_skipped_at, x.undo_skipped_in);
      return f(x.outcomes, x.held, x.failed_at, x.undo_skipped_at, x.undo_skipped_in, x.unsettled_at, x.unsettled_in);
    }
  };

  void store(const std::string& task_type);

  partition_context& context_;
  std::map<std::string, row> rows_;
};

} // namespace overwatch
