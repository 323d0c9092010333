#pragma once

#include "actors/events/unread_events.hpp"
#include "actors/execution/kept_outcomes.hpp"

#include <cstdint>
#include <string>

/// The files in a data directory that exist only from a graceful stop until the next start. All functions block, and
/// log a failure; the effect is then that of a crash. `cluster` is the id of the node's cluster.
///
/// Taking a file deletes it. The result is empty if there is none, or if it is from another cluster.
namespace overwatch {

/// `node.rule-events` has the events that rules have not evaluated.
void save_rule_events(const std::string& data_dir, uint64_t cluster, const unread_events& x);
unread_events take_rule_events(const std::string& data_dir, uint64_t cluster);

/// `node.outcomes` has the outcomes that no leader has confirmed.
void save_outcomes(const std::string& data_dir, uint64_t cluster, const kept_outcomes& x);
kept_outcomes take_outcomes(const std::string& data_dir, uint64_t cluster);

} // namespace overwatch
