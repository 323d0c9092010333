#pragma once

#include "config/settings/settings.hpp"
#include "runtime/monitoring/notify/alert_message.hpp"
#include "runtime/monitoring/notify/transfer.hpp"

#include <map>
#include <string>
#include <vector>

namespace overwatch {

/// Of a receiver's own words in `delivery::problem`.
inline constexpr size_t max_reason_bytes = 300;

/// What became of one try.
struct delivery {
  bool taken = false;
  bool again = false;                  ///< of a failure: it may go away by itself
  std::string answer;                  ///< of the receiver, as it came but for secrets; at most `max_answer_bytes`
  std::string problem;                 ///< a sentence with the receiver's reason; also when a part was refused
  milliseconds retry_after{0};         ///< the receiver asks for no request within this time
  std::vector<std::string> deferred{}; ///< of a mail that was taken: addresses to try again

  static delivery failed(std::string problem, bool again, std::string answer = {}) {
    return {false, again, std::move(answer), std::move(problem)};
  }
};

/// How who waits for a delivery can end it.
struct stop_signal {
  stop_check asked;
  int fd = -1; ///< becomes readable then; -1: only `asked` tells it
};

struct courier_options {
  std::map<std::string, receiver_settings> receivers;
  std::map<std::string, named_command> commands;
  std::string api;                         ///< address of this node's API and web UI; may be empty
  std::string node;                        ///< the configured name; may be empty
  std::shared_ptr<transfer_guard> guard{}; ///< of a managed receiver; then the courier is for one thread at a time
};

/// Brings messages to the receivers that the configuration names. Keeps nothing between two of them; any thread.
class courier {
public:
  explicit courier(courier_options options) : options_{std::move(options)} {}

  /// Tries once, and blocks for 20 s at most (a command: a minute).
  delivery deliver(alert_message x, const stop_signal& stop) const;

  /// Empty, or a sentence that says where a receiver is named.
  std::string why_unknown(const std::string& receiver) const;

  const courier_options& options() const { return options_; }

private:
  courier_options options_;
};

courier_options make_courier_options(const settings& config);

} // namespace overwatch
