#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace overwatch {

/// Shows the progress of a pass over stored tasks, in the node log and to `list_long_work`, while the object exists.
///
/// The list is one table for the process, because the actor that does the work may be unable to respond. Work that
/// takes less than `shown_after` is not shown. One thread at a time may use an object.
class long_work {
public:
  using clock = std::chrono::steady_clock;
  enum class effect : uint8_t { in_background, blocks_requests };
  static constexpr std::chrono::seconds shown_after{1};

  /// `what` completes the sentence "The node is ...". `most_tasks` is an upper bound.
  long_work(std::string what, uint64_t most_tasks, effect kind, clock::time_point now = clock::now());
  long_work(const long_work&) = delete;
  long_work(long_work&&) = delete;
  long_work& operator=(const long_work&) = delete;
  long_work& operator=(long_work&&) = delete;
  ~long_work();

  /// Counts further tasks as done, and writes a log line at most every 10 s.
  void advance(uint64_t tasks, clock::time_point now = clock::now());

  /// Logs the end, if any progress was logged.
  void finish() const;

private:
  friend std::vector<std::string> list_long_work(effect kind, clock::duration min_age);

  std::string what_;
  uint64_t most_tasks_;
  effect kind_;
  clock::time_point began_at_;
  clock::time_point next_line_;
  uint64_t done_ = 0;     // written under the table's mutex
  clock::duration age_{}; // at the last `advance`; written under that mutex
};

/// One phrase for each work of this kind, such as "indexing partition 0: 20 of at most 90 tasks". It omits work that
/// was younger than `min_age` at its last `advance`. Thread-safe, and takes no lock while there is no work.
std::vector<std::string> list_long_work(long_work::effect kind,
                                        long_work::clock::duration min_age = long_work::shown_after);

} // namespace overwatch
