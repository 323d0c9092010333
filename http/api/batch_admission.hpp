#pragma once

#include "messages/in_flight_budget.hpp"

#include <caf/expected.hpp>

#include <memory>
#include <mutex>

namespace overwatch::http {

/// Counts requests with many tasks against the in-flight limits before they are parsed, because a parsed task takes up
/// to 40 times the memory of its text. Thread-safe.
class batch_admission : public std::enable_shared_from_this<batch_admission> {
public:
  /// The request counts until the last copy of its permit is destroyed.
  using permit = std::shared_ptr<void>;

  explicit batch_admission(const write_load& limit) : budget_{limit} {}

  /// `ec::overloaded` if there is no room for the request.
  caf::expected<permit> enter(const write_load& load) {
    const in_flight_budget::claim wanted{load, is_batch(load)};
    {
      const std::scoped_lock lock{mutex_};
      if (auto refusal = budget_.check(wanted))
        return make_error(refusal);
      budget_.take(wanted);
    }
    const auto leave = [self = shared_from_this(), wanted](void* /*nothing*/) {
      const std::scoped_lock lock{self->mutex_};
      self->budget_.give_back(wanted);
    };
    return permit{nullptr, leave};
  }

private:
  std::mutex mutex_;
  in_flight_budget budget_;
};

} // namespace overwatch::http
