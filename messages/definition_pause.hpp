#pragma once

#include "messages/monitor.hpp"
#include "messages/rule.hpp"
#include "messages/schedule.hpp"

/// The pause of a schedule, a monitor or a rule. Saving the definition keeps it; see `guarded_name.hpp`.
namespace overwatch {

inline bool is_paused(const schedule_definition& x) { return x.paused; }
inline bool is_paused(const monitor_definition& x) { return x.paused; }
inline bool is_paused(const rule_definition& x) { return !x.enabled; }

inline void keep_pause(schedule_definition& x, const schedule_definition& stored) { x.paused |= stored.paused; }
inline void keep_pause(monitor_definition& x, const monitor_definition& stored) { x.paused |= stored.paused; }
inline void keep_pause(rule_definition& x, const rule_definition& stored) { x.enabled &= stored.enabled; }

/// A request that saves such a definition.
template <class Request>
concept saves_pause = requires(const Request& x) {
  is_paused(x.definition);
};

} // namespace overwatch
