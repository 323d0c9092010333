#include "actors/scheduling/scheduler.hpp"
#include "actors/state/documents/restore_setting.hpp"
#include "actors/state/values/format.hpp"
#include "messages/codec.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>

/// The part of the scheduler that knows for how long a node has been away, and holds nodes for their undos.
namespace overwatch {

// Only a leader sees a node leave. Once an undo waits for the node, the time is stored for the next leader.
node_presence scheduler_state::presence_of(const std::string& name) {
  const auto* node = fleet_.find_node(name);
  if (node != nullptr && node->work.is_removed)
    return node_presence::removed_server;
  if (node != nullptr && node->pools > 0)
    return node_presence::there;
  if (fleet_.is_removed(name))
    return node_presence::removed_edge;
  const auto left_at = node != nullptr ? node->work.left_at.value_or(lead_->began_at) : lead_->began_at;
  auto away_for = std::chrono::duration_cast<std::chrono::microseconds>(self_->clock().now() - left_at);
  const auto stored = settings_.find(away_setting(name));
  if (timestamp since; stored != settings_.end() && decoder{stored->second}(since)) {
    away_for = std::max<std::chrono::microseconds>(away_for, options_.clock() - since);
  } else if (options_.partition == control_partition && lead_->stored_absences.insert(name).second) {
    std::string value;
    encoder{value}(timestamp{options_.clock() - away_for});
    lead_->entries.add(setting_command{away_setting(name), std::move(value)});
  }
  return away_for >= options_.restore_limit ? node_presence::overdue : node_presence::away;
}

void scheduler_state::end_absence(const std::string& node) {
  if (options_.partition == control_partition &&
      lead_->stored_absences.erase(node) + settings_.erase(away_setting(node)) > 0)
    lead_->entries.add(setting_command{away_setting(node), {}});
}

// The other partitions learn through a setting whether the node has any hold for undos.
void scheduler_state::hold_node(const std::string& node, hold_cause cause, const task_id& owner, bool is_held) {
  auto& holds = fleet_.at(node).work.holds;
  const auto was_held = holds.awaits_undos();
  holds.set(cause, owner, is_held);
  if (options_.partition == control_partition && lead_->partitions > 1 && was_held != holds.awaits_undos())
    lead_->entries.add(setting_command{restoring_setting(node), was_held ? "" : "1"});
}

} // namespace overwatch
