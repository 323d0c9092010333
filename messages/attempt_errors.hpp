#pragma once

#include "messages/time.hpp"

#include <optional>
#include <stdexcept>
#include <string>

/// Exceptions that end an attempt of an attached worker, or of any handler that uses `durable_steps`.
namespace overwatch {

/// Thrown by a handler: the attempt failed. Another exception does the same, with its text.
class attempt_failed : public std::runtime_error {
public:
  explicit attempt_failed(const std::string& message, bool retryable = true)
    : std::runtime_error{message}, retryable_{retryable} {}

  /// The next attempt, if one is left, starts after `retry_after` (0 to 30 days) instead of the task's backoff. Nodes
  /// before protocol 6 use the backoff.
  attempt_failed(const std::string& message, milliseconds retry_after)
    : std::runtime_error{message}, retryable_{true}, retry_after_{retry_after} {}

  bool retryable() const { return retryable_; }
  std::optional<milliseconds> retry_after() const { return retry_after_; }

private:
  bool retryable_;
  std::optional<milliseconds> retry_after_;
};

/// Thrown by a handler to return the task to the queue. The attempt counts as neither failure nor loss; on nodes before
/// protocol 6 it is lost. Any exception after a stop with the reason `shutdown` has the same effect.
class attempt_released : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

} // namespace overwatch
