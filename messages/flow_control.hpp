#pragma once

#include "messages/envelope.hpp"
#include "messages/task.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Limits that tasks share, how an operator changes them, and conflicts over a unique key.
namespace overwatch {

// -- fields of a task --------------------------------------------------------

/// A task has at most this many concurrency keys, and as many rate keys.
inline constexpr size_t max_limits_of_a_kind = 4;

/// The limits after `task_spec::concurrency` and `task_spec::rate`, which must be set. A start takes all or none.
inline constexpr further_field<std::vector<concurrency_limit>> more_concurrency{90};
inline constexpr further_field<std::vector<rate_limit>> more_rates{91};

/// What a submit does when another task holds its unique key.
enum class conflict_policy : uint8_t {
  keep,    ///< returns the holder
  replace, ///< cancels a holder that has not started, and waits for the end of one that has
  cancel,  ///< cancels the holder, and waits for its end
};
inline constexpr std::array<std::string_view, 3> conflict_policy_names{"keep", "replace", "cancel"};
inline std::string_view name_of(conflict_policy x) { return conflict_policy_names[static_cast<size_t>(x)]; }

struct conflict_rule {
  conflict_policy policy = conflict_policy::keep;
  /// 0 to 30 days. Replacements move `scheduled_at` at most this far past the submit of the first replaced task.
  std::optional<milliseconds> max_delay{};
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, conflict_rule& x) {
  return f(x.policy, x.max_delay);
}

inline constexpr further_field<conflict_rule> on_conflict{92};

/// Set by the node on a task that took its unique key from another one.
struct key_succession {
  task_id after;           ///< the task that has to end first; nil: none
  timestamp first_created; ///< of the oldest task that was replaced before it started
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, key_succession& x) {
  return f(x.after, x.first_created);
}

inline constexpr further_field<key_succession> succession_of_key{93};

/// All concurrency limits of a task.
inline std::vector<concurrency_limit> concurrency_limits_of(const task_spec& x) {
  auto result = x.further.get(more_concurrency).value_or(std::vector<concurrency_limit>{});
  if (!x.concurrency.key.empty())
    result.insert(result.begin(), x.concurrency);
  return result;
}

/// All rate limits of a task.
inline std::vector<rate_limit> rate_limits_of(const task_spec& x) {
  auto result = x.further.get(more_rates).value_or(std::vector<rate_limit>{});
  if (!x.rate.key.empty())
    result.insert(result.begin(), x.rate);
  return result;
}

// -- requests ----------------------------------------------------------------

/// Each kind has its own names.
enum class limit_kind : uint8_t { concurrency, exclusive, rate };
inline constexpr std::array<std::string_view, 3> limit_kind_names{"concurrency", "exclusive", "rate"};
inline std::string_view name_of(limit_kind x) { return limit_kind_names[static_cast<size_t>(x)]; }

/// A number that tasks state for a key, and how many of them there are.
struct stated_limit {
  uint32_t limit = 1;
  milliseconds per{0}; ///< of a rate
  uint64_t waiting = 0;
  uint64_t running = 0;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, stated_limit& x) {
  return in_envelope(f, {}, x.limit, x.per, x.waiting, x.running);
}

inline constexpr size_t max_stated_limits = 16;

/// A key that has waiting or running tasks, or was changed by `change_limit_request`.
struct limit_record {
  limit_kind kind = limit_kind::concurrency;
  std::string key;
  uint32_t limit = 0;  ///< of the override, or else the highest that a task states; 0: unknown
  milliseconds per{0}; ///< of a rate
  bool overridden = false;
  bool paused = false;
  std::optional<timestamp> held_until{};
  uint64_t waiting = 0; ///< queued tasks, whatever they wait for
  uint64_t running = 0;
  std::vector<stated_limit> stated{}; ///< the lowest `max_stated_limits`, ascending
  /// Of a lock, by priority: the task that starts next, or nil. Only a request with the `limit` 1 gets them.
  std::vector<task_id> in_front{};
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_record& x) {
  return in_envelope(f, {3}, x.kind, x.key, x.limit, x.per, x.overridden, x.paused, x.held_until, x.waiting, x.running,
                     x.stated, x.in_front);
}

inline constexpr uint32_t max_listed_limits = 1'000;

/// The keys whose name, `KIND:KEY`, starts with `prefix` and sorts after `after`, in order.
struct limits_request {
  static constexpr bool only_reads = true;
  std::string prefix;
  std::string after{};
  uint32_t limit = 100; ///< 1 to `max_listed_limits`
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limits_request& x) {
  return in_envelope(f, {}, x.prefix, x.after, x.limit);
}

struct limit_page {
  std::vector<limit_record> limits;
  bool more = false;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_page& x) {
  return in_envelope(f, {}, x.limits, x.more);
}

/// Changes a key for all its tasks, including those that wait. Running attempts finish. The key need not be in use.
/// What is not set stays as it is. The reply has the key's record. Fails with `invalid` for a value that is out of
/// range.
struct change_limit_request {
  limit_kind kind = limit_kind::concurrency;
  std::string key;
  bool reset = false;                 ///< first removes the override, the pause and the hold
  std::optional<uint32_t> limit{};    ///< replaces the tasks' own; at least 1. Not for an exclusive name.
  std::optional<milliseconds> per{};  ///< 1 ms to 30 days; required with the `limit` of a rate
  std::optional<bool> paused{};       ///< `false` also ends a hold
  std::optional<milliseconds> hold{}; ///< no task starts for this long, 1 ms to 30 days; never shortens a hold
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, change_limit_request& x) {
  return in_envelope(f, {}, x.kind, x.key, x.reset, x.limit, x.per, x.paused, x.hold);
}

} // namespace overwatch
