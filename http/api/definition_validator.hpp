#pragma once

#include "messages/alert.hpp"
#include "messages/gate.hpp"
#include "messages/monitor.hpp"
#include "messages/rule.hpp"
#include "messages/schedule.hpp"

#include <caf/expected.hpp>

#include <map>
#include <string>

namespace overwatch::http {

/// Validates a definition as the actor that owns it would, and returns the record that would be stored, or `invalid`
/// with the field. Stores nothing. Limits on the number of definitions and conflicts between monitors are not checked.
/// Thread-safe.
class definition_validator {
public:
  /// The cluster's live settings, which declare task types.
  using live_settings = std::map<std::string, std::string>;

  virtual ~definition_validator() = default;

  virtual caf::expected<schedule_record> validate(const put_schedule_request& x, const live_settings& live) const = 0;
  virtual caf::expected<monitor_record> validate(const put_monitor_request& x, const live_settings& live) const = 0;
  virtual caf::expected<silence_record> validate(const put_silence_request& x) const = 0;

  /// `stored`: the rule or gate of that name, or null.
  virtual caf::expected<rule_record> validate(const put_rule_request& x, const rule_record* stored,
                                              const live_settings& live) const = 0;
  virtual caf::expected<gate_record> validate(const set_gate_request& x, const gate_record* stored) const = 0;
};

} // namespace overwatch::http
