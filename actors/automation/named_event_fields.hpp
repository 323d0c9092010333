#pragma once

#include "messages/rule.hpp"

namespace overwatch {

/// The fields of `event` that a rule's scripts ask for, among those that cost a read of the task or alert.
struct event_fields {
  bool place = false; ///< `node` and `monitor`
  bool payload = false;
  bool result = false;

  [[nodiscard]] bool any() const { return place || payload || result; }
};

/// A script asks for a field as `.payload` or `"payload"`. One that passes on the whole event also gets its `place`,
/// but no payload or result, which may be too large for a task.
event_fields named_event_fields(const rule_definition& x);

} // namespace overwatch
