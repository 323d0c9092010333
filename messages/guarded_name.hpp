#pragma once

#include "messages/alert.hpp"
#include "messages/codec.hpp"
#include "messages/fnv1a.hpp"
#include "messages/gate.hpp"
#include "messages/monitor.hpp"
#include "messages/requests.hpp"
#include "messages/rule.hpp"
#include "messages/schedule.hpp"

#include <optional>
#include <string>
#include <string_view>

/// Compare-and-set for the requests that put or remove a schedule, rule, gate, monitor or silence.
///
/// Released requests cannot grow, so the expected fingerprint is appended to their `name`. No valid name contains the
/// separator, so a leader of an earlier release refuses the request and never ignores the condition.
namespace overwatch {

/// The `field` of the `ec::conflict` that reports another fingerprint.
inline constexpr std::string_view precondition_field = "precondition";

/// Not UTF-8, so it cannot come from a URL.
inline constexpr std::string_view guard_separator = "/\xFF";

/// The 64-bit FNV-1a hash of a definition, in decimal. Never empty.
template <class Definition>
std::string fingerprint_of(const Definition& x) {
  return std::to_string(fnv1a{}.add(encode(x)).value());
}

/// Of a record, only what a request can set counts. Runs, readings and history do not.
inline std::string fingerprint_of(const schedule_record& x) { return fingerprint_of(x.definition); }
inline std::string fingerprint_of(const rule_record& x) { return fingerprint_of(x.definition); }
inline std::string fingerprint_of(const monitor_record& x) { return fingerprint_of(x.definition); }
inline std::string fingerprint_of(const silence_record& x) { return fingerprint_of(x.what); }
inline std::string fingerprint_of(const gate_record& x) {
  const bool is_closed_by_hand = x.definition.kind == gate_kind::manual && !x.open;
  return fingerprint_of(x.definition) + (is_closed_by_hand ? "1" : "0");
}

/// True for the settings that `PUT /config` changes. Declared and paused task types and drains are not among them.
inline bool is_live_configuration(std::string_view key) {
  return key == "max_concurrent_tasks" || key == "generation_interval" || key == "retention" || key == "log.level" ||
         key.starts_with("slots.");
}

/// A `settings_request` applies only to settings with this fingerprint if it has it under the key `guard_separator`.
inline std::string fingerprint_of(const settings_reply& x) {
  settings_request covered;
  for (const auto& setting : x.values)
    if (is_live_configuration(setting.first))
      covered.set.insert(setting);
  return fingerprint_of(covered);
}

/// `name` for a request that applies only to a definition with this fingerprint. Empty: only if there is none.
inline std::string with_guard(std::string name, std::string_view fingerprint) {
  name.append(guard_separator).append(fingerprint);
  return name;
}

/// A put without a condition cannot end the pause of a schedule, monitor or rule, because a struct cannot tell that
/// from omitting it. The gateway passes such a request on with this in place of a fingerprint.
inline constexpr std::string_view keeps_pause_guard = "pause";

/// The condition of a request. Its owner checks it when no other change of the definition is in progress.
class definition_guard {
public:
  /// Removes the condition, if any, from `name`.
  static definition_guard take_from(std::string& name) {
    definition_guard result;
    if (const auto at = name.find(guard_separator); at != std::string::npos) {
      result.expected_ = name.substr(at + guard_separator.size());
      name.resize(at);
    }
    return result;
  }

  bool keeps_pause() const { return expected_ == keeps_pause_guard; }

  /// `current`: a pointer or an optional; empty if there is no such definition.
  template <class Nullable>
  [[nodiscard]] failure check(const Nullable& current) const {
    if (!expected_ || keeps_pause() || *expected_ == (current ? fingerprint_of(*current) : std::string{}))
      return {};
    return {ec::conflict, std::string{precondition_field}, "the definition changed while the request was in progress"};
  }

private:
  std::optional<std::string> expected_;
};

} // namespace overwatch
