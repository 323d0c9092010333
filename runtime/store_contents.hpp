#pragma once

#include "actors/seams/store.hpp"

#include <chrono>
#include <future>
#include <mutex>
#include <string>

/// What users have put into a node's store, as opposed to what every node stores by itself.
namespace overwatch {

/// Returns a phrase such as "about 3,000 tasks, 2 schedules", or an empty string if the store holds nothing of a
/// user's. What cannot be read counts as a user's. It covers the part of the Raft log that is not applied yet. Blocks.
std::string describe_user_data(const store& db);

/// A recent result of `describe_user_data`, for callers that must not block. Thread-safe. `db` must outlive it.
class store_contents {
public:
  explicit store_contents(const store& db) : db_{db} {}

  /// Returns the latest description, which is empty only until the first one is ready. Starts a new one in the
  /// background if the latest is some seconds old.
  std::string describe();

private:
  const store& db_;
  std::mutex mutex_; // guards what follows
  std::string latest_;
  std::chrono::steady_clock::time_point due_;
  std::future<std::string> next_;
};

} // namespace overwatch
