#include "actors/health/health_manager.hpp"

#include "actors/health/checks/node_labels.hpp"
#include "actors/state/values/format.hpp"
#include "config/text/monitor_home.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <utility>

/// Which server checks a path, a process or a loopback address when the monitor names no node.
namespace overwatch {

namespace {

bool needs_home_server(const monitor_definition& x) {
  return x.node.empty() && !has_node_labels(x) && is_machine_target(name_of(x.kind), x.target);
}

} // namespace

// The request has the server that the client asked. No change moves a monitor, whichever server it comes through.
void health_manager_state::choose_home(put_monitor_request& x) {
  auto& definition = x.definition;
  auto home = home_in(definition.options);
  const auto* before = book_->monitors().find(x.name);
  if (format_ < owed_undo_format || !needs_home_server(definition)) {
    home = {};
  } else if (before != nullptr && needs_home_server(*before)) {
    const auto stored = home_in(before->options);
    const auto is_same_check = before->kind == definition.kind && before->target == definition.target;
    if (stored.server.empty() ? is_same_check : removed_servers_.count(stored.server) == 0)
      home = stored;
  }
  set_home(definition.options, home);
}

// Only a server that is alone can be renamed, or restored under another name, and it is the first leader afterwards.
// So a home that was alone, and is neither a member nor removed, is a former name of this server.
void health_manager_state::follow_renaming() {
  if (std::exchange(follows_renaming_, true))
    return;
  const auto move_homes = [this](const group_status& group) {
    for (const auto& [name, entry] : book_->monitors().all()) {
      const auto home = home_in(entry.what.definition->options);
      const auto is_home = [&home](const group_member& x) { return x.node == home.server; };
      if (!home.was_alone || home.server == options_.node || removed_servers_.count(home.server) > 0 ||
          std::any_of(group.members.begin(), group.members.end(), is_home))
        continue;
      if (monitor_changes_->busy(name)) {
        follows_renaming_ = false;
        continue;
      }
      auto moved = std::make_shared<monitor_definition>(*entry.what.definition);
      set_home(moved->options, {options_.node, true});
      const monitor_document renamed{std::move(moved), entry.what.by, entry.what.created_at};
      monitor_changes_->propose(name, encode(renamed), {},
                                [this, monitor = name, renamed](const document_changes::results& x) {
                                  if (x)
                                    book_->monitor_changed(monitor, renamed, options_.clock());
                                  else
                                    follows_renaming_ = false;
                                });
    }
  };
  self_->request(replica_, options_.request_timeout, group_request{}).then(move_homes, [this](const caf::error&) {
    follows_renaming_ = false;
  });
}

} // namespace overwatch
