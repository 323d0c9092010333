#pragma once

#include "runtime/cli/render/console.hpp"

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace overwatch::cli {

/// A task that the node was shown.
struct shown_task {
  uint64_t number = 0;    ///< among all of the files
  std::string place;      ///< where it stands, for people
  uint64_t log_lines = 0; ///< that the files have for it, apart from its own record
};

/// What the node said of tasks that are imported, or would be.
class import_report {
public:
  /// `log_lines`: all that the files have apart from the records of their tasks.
  explicit import_report(uint64_t log_lines) : lines_without_task_{log_lines} {}

  /// `answer`: of one request, with `tasks`. The numbers of those that lack a task on which they depend go into
  /// `orphans`, and do not count yet; null: they are refused as others are.
  void add(const boost::json::value& answer, const std::vector<shown_task>& tasks, std::set<uint64_t>* orphans);

  uint64_t tasks() const { return tasks_; }
  uint64_t fresh() const { return fresh_; } ///< that were not here before
  uint64_t refused() const { return refused_; }

  /// A row for each system, then what was refused and which log lines are skipped.
  void print(const console& console) const;
  void print_refusals(const console& console) const;

  boost::json::value to_json() const;

private:
  struct counts {
    uint64_t tasks = 0;
    uint64_t known = 0;
    std::map<std::string, uint64_t> statuses; ///< of the others
  };
  struct refusal {
    std::string place;
    std::string reason;
  };

  std::map<std::string, counts> systems_;
  std::vector<refusal> refusals_; ///< the first ones
  uint64_t tasks_ = 0;
  uint64_t fresh_ = 0;
  uint64_t refused_ = 0;
  uint64_t lines_without_task_;
  uint64_t lines_of_existing_ = 0;
  uint64_t lines_over_limit_ = 0;
};

} // namespace overwatch::cli
