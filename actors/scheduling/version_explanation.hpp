#pragma once

#include "actors/scheduling/fleet.hpp"
#include "messages/requests.hpp"

#include <optional>

/// What `why` reports about pins, retired versions and drained workers.
namespace overwatch {

/// For a task that can run on no pool: the reply, if one of those three is the cause.
std::optional<why_reply> explain_excluded_workers(const task_record& record, const fleet& nodes);

/// Adds the pin of a task that is held, or that waits while its version has no worker, and the way to remove it.
void name_pin(const task_record& record, const fleet& nodes, why_reply& reply);

} // namespace overwatch
