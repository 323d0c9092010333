#include "actors/automation/removed_servers.hpp"

#include "actors/state/documents/node_document.hpp"
#include "messages/codec.hpp"

#include <utility>

namespace overwatch {

void removed_servers::load(const std::string& server, const std::string* document) {
  if (node_document x; document != nullptr && decode(*document, x) && x.removed)
    must_search_ = removed_.insert(server).second || must_search_;
  else
    removed_.erase(server);
}

// A rule still names a server until it has left the Raft group, and a task that ran there returns to the queue.
void removed_servers::applied(const applied_entry& entry) {
  for (const auto& x : entry.documents)
    if (x.kind == document_kind::node) {
      load(x.name, x.value.get());
      catch_up();
    }
  if (removed_.empty())
    return;
  for (const auto& change : entry.changes)
    if (is_stranded(*change.spec, change.state))
      cancel(*change.spec);
}

void removed_servers::catch_up() {
  if (!std::exchange(must_search_, false))
    return;
  for (const auto& rule : rules_) {
    list_request request;
    request.filter.statuses = {task_status::pending, task_status::queued, task_status::retrying};
    request.filter.origin = origin_kind::rule;
    request.filter.origin_id = rule;
    search(request);
  }
}

bool removed_servers::is_stranded(const task_spec& spec, const task_state& state) const {
  return spec.origin.kind == origin_kind::rule && rules_.contains(spec.origin.id) &&
         removed_.contains(spec.placement.node) && !is_terminal(state.status) && state.status != task_status::running;
}

void removed_servers::search(const list_request& request) {
  links_.list_tasks(request, [this, rest = request](const caf::expected<task_page>& page) mutable {
    if (!page) {
      must_search_ = true;
      return;
    }
    for (const auto& task : page->tasks)
      if (is_stranded(task.spec, task.state))
        cancel(task.spec);
    rest.before = page->next;
    if (rest.before)
      search(rest);
  });
}

void removed_servers::cancel(const task_spec& task) {
  links_.propose({cancel_command{task.id, "server " + task.placement.node + " was removed from the cluster"}},
                 [this](const document_changes::results& results) { must_search_ = must_search_ || !results; });
}

} // namespace overwatch
