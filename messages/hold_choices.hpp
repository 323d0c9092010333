#pragma once

#include "messages/further_fields.hpp"
#include "messages/task_id.hpp"

#include <cstdint>

/// What a held task waits for an operator to decide, and what follows from the decision. Only the state machine sets
/// these fields.
namespace overwatch {

struct signal_hold {
  uint32_t attempt = 0;   ///< that has refused the signal
  uint32_t number = 0;    ///< of the signal's record
  bool is_forced = false; ///< the signal is set aside if the handler refuses it again
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, signal_hold& x) {
  return f(x.attempt, x.number, x.is_forced);
}

/// Of a task that was held for a signal which does not fit its type.
inline constexpr further_field<signal_hold> unfit_signal{200};

/// Of a task that was held for a changed child. True: it was then retried with `fresh`, so each changed child that
/// would hold it starts afresh. True also in the submission of its child to another partition.
inline constexpr further_field<bool> restarts_children{201};

/// The attempt whose obstacle was removed while it ran. When it ends, the task is queued for a replay at once.
inline constexpr further_field<uint32_t> outdated_attempt{202};

/// The attempts that do not count as starts of a command: those before the task was last held and resumed, and later
/// ones that no handler had begun.
inline constexpr further_field<uint32_t> uncounted_attempts{203};

/// Of a child that did not complete, and of such descendants: the retry of its parent whose map no longer has it. It is
/// no open failure, and bulk retries skip it.
inline constexpr further_field<task_id> dropped_by{204};

} // namespace overwatch
