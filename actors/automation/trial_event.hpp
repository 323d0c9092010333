#pragma once

#include "messages/event.hpp"
#include "messages/requests.hpp"

#include <caf/expected.hpp>

#include <functional>
#include <optional>
#include <string>
#include <vector>

/// Finds the event with which a rule that has `on` is tested.
namespace overwatch {

struct trial_event_query {
  std::string rule; ///< events of its own tasks do not trigger it
  std::vector<event_kind> kinds;
  std::optional<task_id> task; ///< none: an event of any task, or of none
};

/// Both read from this node, and call back later.
struct trial_event_sources {
  std::function<void(event_request, std::function<void(caf::expected<event_batch>)>)> read_history;
  std::function<void(partition_id, const task_id&, std::function<void(caf::expected<task_record>)>)> read_task;
};

using trial_event_taker = std::function<void(caf::expected<std::optional<event>>)>;

/// Passes the newest matching event of the node's history to `done`. If the history has none of a given task, the event
/// of that task's end or creation is derived from its record. Fails with `not_found` if there is no such task.
void find_trial_event(trial_event_sources from, trial_event_query query, trial_event_taker done);

/// Names the event of a test, or says that there is none.
std::string describe_trial_event(const trial_event_query& query, const std::optional<event>& found);

} // namespace overwatch
