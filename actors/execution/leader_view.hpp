#pragma once

#include "actors/interfaces/actors.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

namespace overwatch {

/// What a pool knows about the leader of one partition: its newest message, and when the next offer and lease renewal
/// are due. Owned by a pool; not thread-safe.
class leader_view {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using any_offer = std::variant<pool_offer, subsystem_offer, worker_offer, bounded_offer>;

  /// Another scheduler leads, and has to renew all leases at once.
  void take_new_leader(time_point now) {
    renew_at_ = now;
    departure_ = departure::not_asked;
  }

  /// False for a message that is a duplicate, or was overtaken by a later one.
  bool accept(const message_mark& mark) { return std::exchange(heard_, std::max(heard_, mark)) < mark; }

  /// The offer as the smallest message that carries its restrictions.
  any_offer offer(pool_offer x, const std::vector<std::string>& subsystems, const worker_capacity& capacity,
                  time_point repeat_at) {
    repeat_at_ = repeat_at;
    x.heard = heard_;
    if (capacity.concurrency > 0)
      return bounded_offer{{{std::move(x), subsystems}, capacity}, capacity.concurrency};
    if (!capacity.empty())
      return worker_offer{{std::move(x), subsystems}, capacity};
    if (!subsystems.empty())
      return subsystem_offer{std::move(x), subsystems};
    return x;
  }
  void stop_offering() { repeat_at_.reset(); }
  std::optional<time_point> repeat_at() const { return repeat_at_; }

  /// True once for each leader. The pool must then send a `departure_request`.
  bool ask_for_departure() {
    const auto asks = departure_ == departure::not_asked;
    departure_ = asks ? departure::unconfirmed : departure_;
    return asks;
  }
  void confirm_departure() { departure_ = departure::confirmed; }
  bool has_confirmed_departure() const { return departure_ == departure::confirmed; }

  /// The length of the leases that the leader grants.
  void set_lease(milliseconds length) { lease_ = length; }

  /// All leases were requested. If there are `any`, the next renewal is due after `interval` or a quarter of a lease.
  void renewed(bool any, time_point now, milliseconds interval) {
    renew_at_ = any ? std::optional<time_point>{now + std::min(interval, lease_ / 4)} : std::nullopt;
  }
  std::optional<time_point> renew_at() const { return renew_at_; }

private:
  enum class departure : uint8_t { not_asked, unconfirmed, confirmed };

  departure departure_ = departure::not_asked;
  message_mark heard_;
  milliseconds lease_{4'000};
  std::optional<time_point> repeat_at_;
  std::optional<time_point> renew_at_;
};

} // namespace overwatch
