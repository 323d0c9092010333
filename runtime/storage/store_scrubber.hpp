#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

namespace overwatch {

class rocks_store;

struct store_scrubber_options {
  uint64_t bytes_per_second = 8ULL << 20;
  std::chrono::milliseconds shortest_pause{20'000};                ///< before the first pass, and between two
  std::chrono::milliseconds longest_pause{std::chrono::hours{24}}; ///< between two passes
  unsigned pause_factor = 100;                                     ///< a pause is this many times as long as the pass
  /// Called on the scrubber's thread when it finds another damaged file.
  std::function<void(const std::string& file, const std::string& reason)> on_damage = [](auto&&...) {};
};

/// Reads the SST files of an open store slowly and repeatedly, and compares their blocks with their checksums. It
/// finds damage in data that nobody reads, while other copies still exist. It has a thread of its own.
///
/// A finding is stored in the data directory, so it outlasts a restart. It ends when the file is intact or gone.
class store_scrubber {
public:
  /// Starts the thread. `db` must outlive this object.
  store_scrubber(rocks_store& db, store_scrubber_options options);
  store_scrubber(store_scrubber&&) = delete;

  /// A damaged file relative to the data directory, or an empty string. Thread-safe; it does not wait for the disk.
  std::string damaged_file() const;

private:
  void run(std::stop_token stop);
  void scrub();
  bool check(const std::string& file); // returns whether it is damaged
  void record(const std::string& file);

  rocks_store& db_;
  const store_scrubber_options options_;
  const std::string record_path_;
  mutable std::mutex mutex_; // guards the next one
  std::string damaged_file_;
  std::stop_token stop_; // only for the thread
  std::jthread thread_;
};

} // namespace overwatch
