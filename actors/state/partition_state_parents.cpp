#include "actors/state/keys.hpp"
#include "actors/state/partition_state.hpp"
#include "actors/state/task_codec.hpp"

#include <algorithm>
#include <set>

/// Parents and children. What became of a parent in another partition is not known here: it counts as unfinished until
/// a command says how it ended, which the scheduler proposes once that partition has said so.
namespace overwatch {

namespace {

constexpr size_t max_results_bytes = 64 * task_limits::result_bytes; // of all parents: one message carries them

std::string no_such_parent(const task_id& id) {
  return "there is no task " + to_string(id) + ": submit it first, or submit both as a workflow";
}

// Where the result of a parent that was asked for elsewhere is kept for a child.
std::string result_name(const task_id& child, const task_id& parent) {
  std::string name;
  keys::append_id(name, child);
  keys::append_id(name, parent);
  return name;
}

} // namespace

failure partition_state::check_parents(const task_spec& spec) {
  for (size_t i = 0; i < spec.depends_on.size(); ++i)
    if (const auto& id = spec.depends_on[i]; !is_remote(id) && !lookup(id))
      return {ec::invalid, "/depends_on/" + std::to_string(i), no_such_parent(id)};
  return {};
}

// The watcher depends on the other task, or is its parent or child in another partition.
void partition_state::watch(const task_id& other, const task_id& watcher, applied_entry& out) {
  children_[other].push_back(watcher);
  changed_edges_.push_back({other, watcher});
  if (!is_remote(other))
    return;
  remote_parents_.insert(other);
  out.watched.push_back(other);
}

// A remote task that nobody watches is not asked for.
void partition_state::stop_watching(const task_id& other, const task_id& watcher, applied_entry& out) {
  auto watched = children_.find(other);
  if (watched == children_.end())
    return;
  auto& watchers = watched->second;
  auto gone = std::remove(watchers.begin(), watchers.end(), watcher);
  if (gone == watchers.end())
    return;
  watchers.erase(gone, watchers.end());
  changed_edges_.push_back({other, watcher, true});
  if (!watchers.empty())
    return;
  children_.erase(watched);
  remote_parents_.erase(other);
  out.forsaken_parents.push_back(other);
}

// Lets a new task wait for its unfinished parents. Returns one that ended in a way that it does not allow, or nil.
task_id partition_state::join_parents(entry& x, applied_entry& out) {
  const auto& spec = *x.spec;
  auto broken = task_id{};
  const std::set<task_id> parents{spec.depends_on.begin(), spec.depends_on.end()}; // it may name one several times
  for (const auto& id : parents) {
    auto remote = is_remote(id);
    auto status = remote ? task_status::pending : lookup(id)->state.status;
    if (!is_terminal(status)) {
      ++x.state.parents_left;
      watch(id, spec.id, out);
    } else if (status != task_status::completed && spec.on_dependency_failure != dependency_policy::run) {
      broken = id;
    }
  }
  if (format_ >= kept_parents_format)
    needed_parents_.add_child(spec);
  return broken;
}

// Children from before `kept_parents_format` that still wait for a parent.
void partition_state::count_waiting_children() {
  if (format_ < kept_parents_format)
    return;
  for (const auto& [parent, children] : children_)
    for (const auto& id : children)
      if (const auto* child = child_waiting_for(parent, id))
        needed_parents_.add_child(*child->spec);
}

failure partition_state::check_not_needed(const entry& x) {
  if (format_ < kept_parents_format)
    return {};
  const auto& spec = *x.spec;
  auto subject = "task " + to_string(spec.id);
  if (const auto* workflow = workflow_of(spec.workflow); workflow && !workflow->record.finished_at)
    return {ec::conflict, "/id",
            subject + " is part of the unfinished workflow " + to_string(spec.workflow) +
              ": delete it after the workflow has ended, or cancel the workflow"};
  if (needed_parents_.children_of(spec.id) > 0)
    return {ec::conflict, "/id",
            subject + " has a result that unfinished tasks depend on: delete it after they have ended, or cancel them"};
  return {};
}

void partition_state::exclude_needed(std::vector<task_id>& ids) {
  if (ids.empty())
    return;
  std::unordered_set<task_id> members;
  for (const auto& [id, x] : workflows_)
    if (!x.record.finished_at)
      for (const auto& member : x.record.tasks)
        members.insert(member.id);
  auto is_needed = [&](const auto& id) { return members.count(id) > 0 || needed_parents_.children_of(id) > 0; };
  ids.erase(std::remove_if(ids.begin(), ids.end(), is_needed), ids.end());
}

// Nobody waits for this parent any more.
std::vector<task_id> partition_state::take_children(const task_id& parent) {
  auto found = children_.find(parent);
  if (found == children_.end())
    return {};
  auto children = std::move(found->second);
  children_.erase(found);
  remote_parents_.erase(parent);
  changed_edges_.push_back({parent, {}, true});
  std::sort(children.begin(), children.end()); // as a replica that read them from its store has them
  children.erase(std::unique(children.begin(), children.end()), children.end());
  return children;
}

// Null when it does not wait: it has ended, or is another task that has the id of a removed one.
partition_state::entry* partition_state::child_waiting_for(const task_id& parent, const task_id& child) {
  auto* x = lookup(child);
  if (!x || is_terminal(x->state.status) || x->state.parents_left == 0)
    return nullptr;
  const auto& parents = x->spec->depends_on;
  return std::find(parents.begin(), parents.end(), parent) == parents.end() ? nullptr : x;
}

void partition_state::settle_parent_of(entry& x, const task_id& parent, task_status status, applied_entry& out) {
  auto policy = status == task_status::completed ? dependency_policy::run : x.spec->on_dependency_failure;
  auto why = "task " + to_string(parent) + " that it depends on did not complete";
  if (policy == dependency_policy::cancel) {
    cancel(x, why, out);
  } else if (policy == dependency_policy::fail) {
    fail(x, violation::dependency, std::move(why), out);
  } else {
    touch(x);
    if (--x.state.parents_left > 0)
      return;
    set_waits(x, {});
    if (!x.state.due)
      admit_and_say(x, x.state.status, out);
  }
}

void partition_state::settle_children(const task_id& parent, task_status status, applied_entry& out) {
  for (const auto& id : take_children(parent))
    if (auto* child = child_waiting_for(parent, id))
      settle_parent_of(*child, parent, status, out);
    else
      observe_end(id, parent, out);
}

std::vector<parent_result> partition_state::results_of_parents(const task_spec& spec) {
  std::vector<parent_result> result;
  for (const auto& id : spec.depends_on)
    if (const auto* kept = is_remote(id) ? remote_results_.find(result_name(spec.id, id)) : nullptr)
      result.push_back(*kept);
    else if (const auto* parent = lookup(id)) // also one that is here although its id names another partition
      result.push_back({parent->spec->name, id, parent->state.status, result_of(*parent)});
  size_t bytes = 0;
  for (auto& parent : result) {
    bytes += parent.result ? parent.result->size() : 0;
    if (bytes > max_results_bytes)
      parent.result = nullptr;
  }
  return result;
}

// -- of other partitions -------------------------------------------------------

command_result partition_state::run(const parents_ended_command& x, applied_entry& out) {
  for (const auto& parent : x.ended) {
    if (!is_remote(parent.id) || !is_terminal(parent.status))
      continue;
    for (const auto& id : take_children(parent.id)) {
      auto* child = child_waiting_for(parent.id, id);
      observe_end(id, parent.id, out, &parent);
      if (!child || is_terminal(child->state.status))
        continue;
      settle_parent_of(*child, parent.id, parent.status, out);
      if (is_terminal(child->state.status))
        continue;
      remote_results_.put(result_name(id, parent.id), parent);
      dirty_bytes_ += parent.result ? parent.result->size() : 0;
    }
  }
  for (const auto& parent : x.missing)
    for (const auto& id : is_remote(parent) ? take_children(parent) : std::vector<task_id>{})
      if (auto* child = child_waiting_for(parent, id))
        fail(*child, violation::dependency, no_such_parent(parent), out);
      else
        observe_end(id, parent, out);
  return {};
}

// A task that has ended does not need the results of its parents any more, and waits for none of them. Those of this
// partition forget their children when they end.
void partition_state::forget_parents(const task_spec& spec, applied_entry& out) {
  needed_parents_.remove_child(spec);
  for (const auto& id : spec.depends_on) {
    if (!is_remote(id))
      continue;
    remote_results_.erase(result_name(spec.id, id));
    stop_watching(id, spec.id, out);
  }
}

std::vector<task_id> partition_state::remote_parents(const task_id& after, size_t limit) const {
  std::vector<task_id> ids;
  for (auto i = remote_parents_.upper_bound(after); i != remote_parents_.end() && ids.size() < limit; ++i)
    ids.push_back(*i);
  return ids;
}

std::vector<submit_receipt> partition_state::receipts(const std::vector<task_id>& ids) const {
  std::vector<submit_receipt> result;
  for (const auto& id : ids) {
    task_state state;
    if (auto known = tasks_.find(id); known != tasks_.end()) {
      if (known->second.removed)
        continue;
      state.status = known->second.state.status;
    } else if (auto record = base_.get(key_space::state, keys::state(partition_, id))) {
      decode_state(*record, state);
    } else {
      continue;
    }
    result.push_back({id, state.status, true, {}});
  }
  return result;
}

statuses_reply partition_state::statuses(const std::vector<task_id>& ids) const {
  statuses_reply reply;
  size_t bytes = 0;
  for (size_t i = 0; i < std::min(ids.size(), max_statuses) && bytes < max_statuses_bytes; ++i) {
    task_spec spec;
    task_state state;
    std::shared_ptr<const std::string> result;
    if (auto known = tasks_.find(ids[i]); known != tasks_.end() && !known->second.removed) {
      spec.name = known->second.spec->name;
      state.status = known->second.state.status;
      result = is_terminal(state.status) ? result_of(known->second) : nullptr;
    } else if (known == tasks_.end() && read_task(base_, partition_, ids[i], spec, state, nullptr)) {
      if (auto stored =
            is_terminal(state.status) ? base_.get(key_space::state, keys::result(partition_, ids[i])) : std::nullopt)
        result = std::make_shared<const std::string>(std::move(*stored));
    } else {
      reply.missing.push_back(ids[i]);
      continue;
    }
    if (!is_terminal(state.status))
      continue;
    if (result && result->empty())
      result = nullptr;
    bytes += result ? result->size() : 0;
    reply.ended.push_back({std::move(spec.name), ids[i], state.status, std::move(result)});
  }
  return reply;
}

} // namespace overwatch
