#pragma once

#include "actors/front/gateway_context.hpp"

namespace overwatch {

/// Answers for what is set for the whole cluster while it runs: live settings, and whether tasks start at all.
class setting_answers {
public:
  explicit setting_answers(gateway_context& gateway) : gateway_{gateway} {}

  answer<settings_reply> settings(settings_request x);

  /// Every partition is asked, because each cancels what it runs.
  answer<dispatch_reply> dispatch(dispatch_request x);

private:
  answer<done> check_unchanged(std::string fingerprint);
  settings_reply in_force(const scheduler_status& status) const;
  failure check(const std::string& key, const std::string& value) const;

  gateway_context& gateway_;
  uint64_t proposed_ = 0; // changes of the live configuration
};

} // namespace overwatch
