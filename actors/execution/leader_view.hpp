#pragma once

#include "actors/interfaces/actors.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

namespace overwatch {

/// What a pool knows about the leader of one partition: its protocol features, its newest message, and when the next
/// offer and lease renewal are due. Owned by a pool; not thread-safe.
class leader_view {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using any_offer = std::variant<pool_offer, subsystem_offer, worker_offer, bounded_offer>;

  /// The leader has changed. A new one renews all leases at once; without one, they last until they expire.
  void change(const leader_in_sight& x, bool has_leader, time_point now) {
    knows_subsystems_ = x.knows_subsystems;
    takes_output_ = x.takes_output;
    knows_failover_ = x.knows_failover;
    knows_concurrency_ = x.knows_concurrency;
    if (has_leader) {
      allows_starts_ = x.allows_starts;
      renew_at_ = now;
    }
  }
  bool allows_starts() const { return allows_starts_; }
  bool takes_output() const { return takes_output_; }

  /// False for a message that is a duplicate, or was overtaken by a later one.
  bool accept(const message_mark& mark) { return std::exchange(heard_, std::max(heard_, mark)) < mark; }

  /// The offer in a form that the leader can read. If that form cannot carry the restrictions, it asks for no work.
  any_offer offer(pool_offer x, const std::vector<std::string>& subsystems, const worker_capacity& capacity,
                  time_point repeat_at) {
    repeat_at_ = repeat_at;
    x.heard = heard_;
    if (capacity.concurrency > 0 && knows_concurrency_) // under an older leader, the sessions alone enforce it
      return bounded_offer{{{std::move(x), subsystems}, capacity}, capacity.concurrency};
    if (!capacity.empty() && knows_failover_)
      return worker_offer{{std::move(x), subsystems}, capacity};
    x.live = x.live && capacity.empty() && (subsystems.empty() || knows_subsystems_);
    if (!subsystems.empty() && knows_subsystems_)
      return subsystem_offer{std::move(x), subsystems};
    return x;
  }
  void stop_offering() { repeat_at_.reset(); }
  std::optional<time_point> repeat_at() const { return repeat_at_; }

  /// The length of the leases that the leader grants.
  void set_lease(milliseconds length) { lease_ = length; }

  /// All leases were requested. If there are `any`, the next renewal is due after `interval` or a quarter of a lease.
  void renewed(bool any, time_point now, milliseconds interval) {
    renew_at_ = any ? std::optional<time_point>{now + std::min(interval, lease_ / 4)} : std::nullopt;
  }
  std::optional<time_point> renew_at() const { return renew_at_; }

private:
  bool knows_subsystems_ = true;
  bool allows_starts_ = true;
  bool takes_output_ = true;
  bool knows_failover_ = true;
  bool knows_concurrency_ = true;
  message_mark heard_;
  milliseconds lease_{4'000};
  std::optional<time_point> repeat_at_;
  std::optional<time_point> renew_at_;
};

} // namespace overwatch
