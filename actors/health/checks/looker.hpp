#pragma once

#include "actors/seams/probe.hpp"
#include "messages/message_type.hpp"

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace overwatch {

struct look_result {
  std::shared_ptr<probe> what; ///< with which it was looked
  std::vector<probe_finding> findings;
  std::string fault;     ///< the probe itself failed; empty: it did not
  bool is_early = false; ///< see `early_findings`; the final result follows
};

/// The thread of this number is free again.
struct look_ended {
  size_t thread = 0;
};

using look_listener = caf::typed_actor<caf::reacts_to<look_result>>;
using look_keeper = caf::typed_actor<caf::reacts_to<look_ended>>;

struct look_order {
  std::shared_ptr<probe> what;
  milliseconds limit{0};
  look_listener listener;
  milliseconds interval{0}; ///< of the monitor; 0: the listener takes no early findings
};

/// Looks through probes, which may block, on a thread of its own.
using looker_actor = caf::typed_actor<caf::reacts_to<look_order>>;

/// `number` is that of its thread, `owner` is told after each look.
looker_actor::behavior_type looker(looker_actor::pointer self, size_t number, look_keeper owner);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::look_result)
OVERWATCH_LOCAL_MESSAGE(overwatch::look_ended)
OVERWATCH_LOCAL_MESSAGE(overwatch::look_order)
