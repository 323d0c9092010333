#pragma once

#include "actors/state/values/rate_bucket.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "actors/state/log/stored_table.hpp"

#include <map>
#include <unordered_map>

namespace overwatch {

/// What an operator or a handler has changed about a key.
struct limit_override {
  uint32_t limit = 0; ///< 0: each task's own numbers apply
  milliseconds per{0};
  bool paused = false;
  timestamp held_until{}; ///< in `partition_context::steady_now`
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_override& x) {
  return f(x.limit, x.per, x.paused, x.held_until);
}

/// How many tasks a limit lets start now: it counts the running attempts and recent starts of each key, and applies
/// overrides.
class limit_usage {
public:
  struct capacity {
    uint32_t free = 0;
    std::optional<timestamp> next{}; ///< if time alone frees some: when, by the cluster's clock
  };

  explicit limit_usage(partition_context& context) : context_{context} {}

  capacity capacity_of(const shared_limit& x);

  /// An attempt holds its names and concurrency keys from `hold` to `release`. `start` also takes its rates' tokens.
  /// `since` is by the cluster's clock, and must be the same after a restart.
  void start(const task_spec& spec);
  void hold(const task_spec& spec, timestamp since);
  void release(const task_spec& spec);

  /// The same for one lock that a task keeps between its attempts.
  void hold(const std::string& reason, const task_spec& spec, timestamp since) {
    hold(shared_limit{reason}, spec, since);
  }
  void release(const std::string& reason, const task_id& id) { release(shared_limit{reason}, id); }

  /// The time until a holder of the key reaches its `long_lock_hold_of`; not positive if one has. A free key counts as
  /// if it were taken now.
  std::chrono::microseconds until_long_hold(const std::string& reason) const;

  /// Forgets one start of a rate, at a time of the cluster's clock. False if the rate did not count it any more.
  bool return_start(const shared_limit& x, timestamp started_at);

  /// True if the running attempts that state this very number for the key use all of it. Never true for a rate.
  bool is_filled_by_its_own(const shared_limit& x) const;

  /// True if the holders of a name or key leave no room, even without `ignored` of them.
  bool is_full(const shared_limit& x, size_t ignored);

  /// True during either kind of pause.
  bool is_stopped(const std::string& reason);

  /// True until an operator resumes the limit. A hold is no pause.
  bool is_paused(const std::string& reason) const { return overrides_.peek(reason).value_or(limit_override{}).paused; }

  void change(const change_limit_request& x);
  void expire_rate(const std::string& key); ///< removes its bucket if that has expired

  /// Removes a hold that has ended, so that holds of many keys do not accumulate.
  void expire_hold(const std::string& reason);

  /// Sets the fields of the record that an override decides.
  void describe(const std::string& reason, limit_record& x) const;

private:
  struct holder {
    timestamp since;
    milliseconds long_after;
  };
  struct holders {
    std::map<task_id, holder> all;          // never empty
    std::map<uint32_t, uint32_t> by_number; // that they state
  };

  void hold(const shared_limit& x, const task_spec& spec, timestamp since);
  void release(const shared_limit& x, const task_id& id);
  rate_limit rate_of(const shared_limit& x);
  const limit_override* find_override(const std::string& reason);
  void store(const std::string& reason, const limit_override& x);

  partition_context& context_;
  std::unordered_map<std::string, holders> held_; // by reason
  std::string not_overridden_;                    // the last reason that had none: saves reading the store
  stored_table<rate_bucket> rates_{context_, keys::expiring(context_.partition, keys::expiring_kind::rate)};
  stored_table<limit_override> overrides_{context_, keys::limits(context_.partition, keys::limit_table::overrides)};
};

} // namespace overwatch
