#pragma once

#include "actors/health/checks/judged_resource.hpp"
#include "messages/message_type.hpp"

#include <memory>

namespace overwatch {

/// The state of the actor of a resource that a probe checks: its statuses, unconfirmed failures and missed checks.
class checked_resource : public judged_resource {
public:
  using judged_resource::judged_resource;

  /// The result of one check.
  struct order {
    probe_finding finding;
    std::shared_ptr<const limit_rules> rules;
    look_time at;
    uint32_t checks = 1;    ///< see `confirmation`
    bool hangs = false;     ///< the probe has not returned; `finding` has only a problem
    uint32_t successes = 1; ///< see `confirmation`
  };

  struct outcome {};

  outcome apply(const order& x) {
    if (x.hangs)
      miss(x.finding.problem, true, x.at, confirmation_of(*x.rules, x.checks, x.at.now));
    else
      take(x.finding, *x.rules, x.at, x.checks, x.successes);
    return {};
  }
};

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::checked_resource::order)
