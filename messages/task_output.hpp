#pragma once

#include "messages/task.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// The `data` of a log entry whose line continues in the next entry. An entry holds at most
/// `task_limits::message_bytes`; longer lines are split.
inline constexpr std::string_view continued_line = R"({"continued":true})";

/// Reads one page of a task's log. Fails with `not_found` if there is no such task, and with `invalid` for a limit out
/// of range.
struct output_request {
  static constexpr bool only_reads = true;
  static constexpr uint32_t max_limit = 10'000;

  task_id id;
  uint64_t after = 0;     ///< only entries with a higher sequence number
  uint32_t limit = 100;   ///< entries, 1 to `max_limit`; a page of long lines ends earlier, at about 2 MiB
  bool oldest = true;     ///< true: the oldest entries after `after`; false: the newest
  std::string contains{}; ///< with `oldest`: only entries whose message contains this, ignoring ASCII case
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, output_request& x) {
  return f(x.id, x.after, x.limit, x.oldest, x.contains);
}

struct output_page {
  std::vector<log_entry> entries; ///< oldest first
  uint64_t next = 0;              ///< the `after` of the next request
  /// The page left entries out: newer ones with `oldest`, otherwise older ones. A search examines a bounded amount of
  /// output per request, so its page can be empty and still have more.
  bool more = false;
  /// Attempts whose output is not in the Raft log from its first line: it is, or may be, on the node that ran them.
  /// In a router's reply, only those whose node could not be reached; an entry says so in their place.
  std::vector<uint32_t> missing_attempts{};
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, output_page& x) {
  return f(x.entries, x.next, x.more, x.missing_attempts);
}

} // namespace overwatch
