#pragma once

#include "actors/events/unread_events.hpp"

#include <cstdint>
#include <string>

/// The file `node.rule-events` in a data directory. From a graceful stop until the next start, it keeps the events that
/// rules have not evaluated. Both functions block, and log a failure: the rules then count these events as lost.
namespace overwatch {

/// `cluster` is the id of the cluster whose Raft log the events come from.
void save_rule_events(const std::string& data_dir, uint64_t cluster, const unread_events& x);

/// Reads and deletes the file. The result is empty if there is none, or if it is from another cluster.
unread_events take_rule_events(const std::string& data_dir, uint64_t cluster);

} // namespace overwatch
