#pragma once

#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace overwatch {

/// The events that a rule has not evaluated.
struct rule_backlog {
  uint64_t waiting = 0;
  uint64_t lost = 0; ///< since the rule was last saved
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rule_backlog& x) {
  return in_envelope(f, {}, x.waiting, x.lost);
}

struct rule_backlogs_request {
  static constexpr bool only_reads = true;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rule_backlogs_request& /*x*/) {
  return in_envelope(f, {});
}

struct rule_backlogs_reply {
  std::map<std::string, rule_backlog> rules; ///< the enabled rules that name events
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rule_backlogs_reply& x) {
  return in_envelope(f, {}, x.rules);
}

} // namespace overwatch
