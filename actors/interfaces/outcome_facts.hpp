#pragma once

#include "actors/interfaces/execution.hpp"
#include "actors/state/values/attempt_verdict.hpp"

namespace overwatch {

/// What an outcome means for `decide_attempt`. A pool that returns an attempt sets `started_at` if it called the
/// handler. Of any other attempt, nothing proves that it did not begin.
inline attempt_facts facts_of(const attempt_outcome& x, bool on_edge, rollback_status rollback) {
  attempt_facts facts;
  facts.kind = x.kind;
  facts.message = x.message;
  facts.excused = x.requeue;
  facts.may_have_begun = !x.requeue || x.started_at.has_value();
  facts.on_edge = on_edge;
  facts.retryable = x.retryable;
  facts.rollback_failed = rollback == rollback_status::failed;
  return facts;
}

} // namespace overwatch
