#pragma once

#include "messages/rule.hpp"

#include <optional>

namespace overwatch {

/// How far a rule has read its events. It means the same on every node.
struct rule_cursor {
  event_position position;   ///< the rule has evaluated its events up to here
  event_position counted_to; ///< the end of the events when `waiting` was counted
  uint64_t waiting = 0;      ///< its events between the two positions; a node that has fewer has lost the others
  uint64_t lost = 0;         ///< since the rule was last saved

  /// The rule has evaluated the first of its waiting events.
  void pass(const event_cursor& evaluated) {
    position.advance(evaluated);
    if (--waiting == 0)
      position = counted_to;
  }
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rule_cursor& x) {
  return f(x.position, x.counted_to, x.waiting, x.lost);
}

/// A stored rule. Releases before 0.6.0 read and write only the record.
struct rule_document {
  rule_record record;
  std::optional<rule_cursor> cursor{}; ///< none: the rule reads no events, or begins with the next one
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, rule_document& x) {
  inspect(f, x.record); // not nested, because older records lack their last fields
  return f(x.cursor);
}

inline bool reads_events(const rule_definition& x) { return x.enabled && !x.on.empty(); }

} // namespace overwatch
