#pragma once

#include "actors/state/log/change.hpp"
#include "messages/metric.hpp"

#include <map>
#include <string>

namespace overwatch {

inline constexpr const char* version_attempts_family = "overwatch_version_attempts_total";

/// Counts the completed and the failed attempts of each worker version. It keeps the versions that were used last.
class version_outcomes {
public:
  void observe(const task_change& x);
  metric_family family() const;

private:
  struct counts {
    uint64_t completed = 0;
    uint64_t failed = 0;
    uint64_t last_use = 0;
  };

  counts* counts_of(const std::string& worker);

  std::map<std::string, counts> versions_;
  std::string last_worker_;
  counts* last_counts_ = nullptr; // of that worker's version; null: it has none
  uint64_t uses_ = 0;
};

} // namespace overwatch
