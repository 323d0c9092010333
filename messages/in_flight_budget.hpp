#pragma once

#include "messages/error_code.hpp"
#include "messages/requests.hpp"

#include <cstddef>

namespace overwatch {

/// An amount of work that is not durable yet.
struct write_load {
  size_t tasks = 0;
  size_t bytes = 0;

  write_load operator+(const write_load& x) const { return {tasks + x.tasks, bytes + x.bytes}; }
  write_load operator-(const write_load& x) const { return {tasks - x.tasks, bytes - x.bytes}; }
  bool fits_into(const write_load& x) const { return tasks <= x.tasks && bytes <= x.bytes; }
};

/// The defaults of `tasks.max-in-flight-tasks` and `tasks.max-in-flight-mb`.
inline constexpr write_load default_in_flight_limit{100'000, size_t{256} << 20U};

/// The tasks of a submit, and the bytes of their payloads.
inline write_load load_of(const submit_request& x) {
  write_load result{x.tasks.size(), 0};
  for (const auto& task : x.tasks)
    result.bytes += task.payload ? task.payload->size() : 0;
  return result;
}

/// Whether a submit of this size is a batch. Batches yield to all other requests: in the in-flight limits, on the links
/// between servers, and on their way into the Raft log.
inline bool is_batch(const write_load& x) {
  constexpr write_load largest_small_request{99, size_t{1} << 20U};
  return x.tasks > 1 && !x.fits_into(largest_small_request);
}

/// Counts what is in flight, and decides whether more may follow. Not thread-safe.
///
/// Batches together get nine tenths of the limit, and the last tenth is always available to other requests. A batch of
/// any size is admitted if it is the only one, unless the other requests exceed their tenth.
class in_flight_budget {
public:
  struct claim {
    write_load load;
    bool is_batch = false;
  };

  explicit in_flight_budget(const write_load& limit = default_in_flight_limit)
    : limit_{limit}, reserve_{limit.tasks / reserve_divisor, limit.bytes / reserve_divisor} {}

  /// `ec::overloaded` if there is no room for `x` now.
  failure check(const claim& x) const {
    if (admits(x))
      return {};
    return {ec::overloaded, {}, "too many tasks are waiting to be written to disk; try again in a second"};
  }

  void take(const claim& x) { used_by(x) = used_by(x) + x.load; }
  void give_back(const claim& x) { used_by(x) = used_by(x) - x.load; }

private:
  static constexpr size_t reserve_divisor = 10;

  bool admits(const claim& x) const {
    const auto used = batches_ + others_;
    const auto fits = (used + x.load).fits_into(limit_);
    if (!x.is_batch)
      return fits || used.tasks == 0 || (others_ + x.load).fits_into(reserve_);
    if (batches_.tasks == 0 && others_.fits_into(reserve_))
      return true;
    return fits && (batches_ + x.load).fits_into(limit_ - reserve_);
  }

  write_load& used_by(const claim& x) { return x.is_batch ? batches_ : others_; }

  write_load limit_;
  write_load reserve_;
  write_load batches_;
  write_load others_;
};

} // namespace overwatch
