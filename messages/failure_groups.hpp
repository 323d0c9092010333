#pragma once

#include "messages/requests.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Failed tasks, grouped by task type, kind of error and normalized message.
namespace overwatch {

namespace failure_limits {
inline constexpr size_t groups = 1'000;            ///< per partition
inline constexpr size_t listed_tasks = 20;         ///< per group
inline constexpr size_t trend_hours = 24;          ///< entries of `failure_group::trend`
inline constexpr size_t pattern_bytes = 200;       ///< of a normalized message
inline constexpr size_t text_bytes = 256;          ///< of `failures_request::text`
inline constexpr uint64_t min_examined = 2000;     ///< per partition and without `text`, however long that takes
inline constexpr uint64_t max_counted = 5'000'000; ///< per partition, from its index
inline constexpr milliseconds scan_time{20'000};
} // namespace failure_limits

inline constexpr size_t failure_group_id_bytes = 20;

/// Groups the failed tasks that have not recovered. A request that filters only by task type, creation time and group
/// is answered from an index, whatever `scan_time` is. Otherwise each partition reads its task types in turn, newest
/// tasks first, until `scan_time` has passed. Fails with `invalid` for a value out of range, and with `overloaded`
/// while too many such requests run.
struct failures_request {
  static constexpr bool only_reads = true;
  task_filter filter;          ///< its statuses are ignored
  std::string text;            ///< part of the error message, the name or the output, ignoring ASCII case; empty: any
  std::string group;           ///< only the group with this id; empty: all
  timestamp time;              ///< the end of the trend's last hour
  milliseconds scan_time{120}; ///< 0 to `failure_limits::scan_time`
  consistency level = consistency::current;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, failures_request& x) {
  return with_released_filter(f, x.filter, x.text, x.group, x.time, x.scan_time, x.level);
}

struct failed_task {
  task_id id;
  timestamp time; ///< when it failed
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, failed_task& x) {
  return f(x.id, x.time);
}

struct failure_group {
  std::string id;
  std::string task_type;
  violation kind = violation::none;
  std::string pattern;
  uint64_t count = 0;
  uint64_t retrying = 0; ///< of `count`: those with an unfinished retry
  timestamp first_seen;
  std::vector<uint64_t> trend;     ///< failures per hour, oldest first
  std::vector<failed_task> newest; ///< newest first; never empty. The first is the example
  std::string example_name;
  std::string example_message;
  task_id example_workflow; ///< nil: none
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, failure_group& x) {
  return f(x.id, x.task_type, x.kind, x.pattern, x.count, x.retrying, x.first_seen, x.trend, x.newest, x.example_name,
           x.example_message, x.example_workflow);
}

struct failure_page {
  std::vector<failure_group> groups; ///< in no particular order
  uint64_t examined = 0;             ///< failed tasks that matched the filter and were read
  bool complete = true;              ///< false: the time or the groups ran out, so the counts are lower bounds
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, failure_page& x) {
  return f(x.groups, x.examined, x.complete);
}

/// One line of `message`, with `<*>` for what varies between occurrences: words with digits, mail addresses, paths and
/// quoted values. Status codes and the names of commands stay. The failure index stores ids that depend on it.
std::string error_pattern(std::string_view message);

/// 20 hexadecimal digits. Clients store them, so the function does not change.
std::string failure_group_id(std::string_view task_type, violation kind, std::string_view pattern);

bool is_failure_group_id(std::string_view text);

/// The digits with which the ids of all groups of a task type begin.
std::string failure_group_prefix(std::string_view task_type);

/// False if no task of this type can be in the group.
bool may_be_in_group(std::string_view task_type, std::string_view group);

/// For a failed task: false once a retry has completed, or has failed in its place.
bool is_open_failure(const task_spec& spec);

bool has_unfinished_retry(const task_spec& spec);

/// Counts a task that failed at `time`. The group's trend ends at `end`.
void count_failure(failure_group& group, timestamp time, bool retrying, timestamp end);

/// Takes the type, kind, pattern and example of a group from one of its tasks.
void set_example(failure_group& group, const task_record& task);

/// Adds the groups of another partition.
void add_failures(failure_page& all, failure_page&& one);

/// Inserts a task into `failure_group::newest`. True if it is the new example.
bool add_newest(failure_group& group, const failed_task& task);

} // namespace overwatch
