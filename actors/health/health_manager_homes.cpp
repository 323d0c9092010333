#include "actors/health/health_manager.hpp"

#include "actors/health/checks/node_labels.hpp"
#include "actors/state/values/format.hpp"
#include "config/monitors/monitor_home.hpp"
#include "messages/codec.hpp"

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
  if (!needs_home_server(definition)) {
    home = {};
  } else if (before != nullptr && needs_home_server(*before)) {
    const auto stored = home_in(before->options);
    const auto is_same_check = before->kind == definition.kind && before->target == definition.target;
    if (stored.server.empty() ? is_same_check : !book_->homes().is_home_gone(stored.server))
      home = stored;
  }
  if (members_.contains(home.server))
    home.was_alone = members_.size() == 1;
  set_home(definition.options, home);
}

// No applied entry announces a change of the members. A home that is chosen later is a member, so the monitors are
// visited only after such a change.
void health_manager_state::ask_for_members() {
  if (std::exchange(asks_for_members_, true))
    return;
  self_->request(replica_, options_.request_timeout, group_request{})
    .then(
      [this](const group_status& group) {
        asks_for_members_ = false;
        std::set<std::string> members;
        for (const auto& x : group.members)
          members.insert(x.node);
        if (std::exchange(members_, members) != members || !has_reviewed_homes_)
          review_homes();
      },
      [this](const caf::error&) { asks_for_members_ = false; }); // the next pass asks again
}

// Only a server that is alone can be renamed, and it is the first leader afterwards. So a home that was alone, and is
// neither a member nor removed, is a former name of this server.
void health_manager_state::review_homes() {
  has_reviewed_homes_ = true;
  std::set<std::string> absent;
  for (const auto& [name, entry] : book_->monitors().all()) {
    const auto home = home_in(entry.what.definition->options);
    if (home.server.empty())
      continue;
    const auto is_member = home.server == options_.node || members_.contains(home.server);
    const monitor_home wanted{is_member ? home.server : options_.node, members_.size() == 1};
    if (!is_member && (!home.was_alone || book_->homes().is_removed(home.server)))
      absent.insert(home.server);
    else if (wanted.server != home.server || wanted.was_alone != home.was_alone)
      store_home(name, wanted);
  }
  book_->homes().set_absent(std::move(absent));
}

void health_manager_state::store_home(const std::string& name, const monitor_home& home) {
  if (monitor_changes_->busy(name)) {
    has_reviewed_homes_ = false;
    return;
  }
  auto document = book_->monitors().all().at(name).what;
  auto definition = std::make_shared<monitor_definition>(*document.definition);
  set_home(definition->options, home);
  document.definition = std::move(definition);
  monitor_changes_->propose(name, encode(document), {}, [this, name, document](const document_changes::results& x) {
    if (x)
      book_->monitor_changed(name, document, options_.clock());
    else
      has_reviewed_homes_ = false;
  });
}

} // namespace overwatch
