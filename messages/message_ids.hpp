#pragma once

#include "messages/steps.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

/// The message ids that senders give their signals, so that a repeated send delivers once.
namespace overwatch {

std::string random_message_id();

/// What the sends of a step have in common if they have the same receiver, name and data. A message id is this digest,
/// a dot and the number of the send among them, so that a step which runs again repeats its ids in any order.
std::string digest_of_send(std::string_view step_key, const signal_request& x);

/// One try of a step or an undo. While it exists, `new_message_id` derives the ids of its thread from the step's key.
/// Instances nest, and are destroyed on the thread that has created them.
class step_sends {
public:
  explicit step_sends(std::string step_key);
  ~step_sends();
  step_sends(const step_sends&) = delete;
  step_sends& operator=(const step_sends&) = delete;

  /// Thread-safe. Outside a step, the id is random.
  static std::string new_message_id(const signal_request& x);

private:
  std::string key_;
  std::map<std::string, uint32_t> counts_; // by digest
  step_sends* outer_;
};

} // namespace overwatch
