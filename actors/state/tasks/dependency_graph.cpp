#include "actors/state/tasks/dependency_graph.hpp"

#include "actors/state/values/keys.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr size_t max_results_bytes = 64 * task_limits::result_bytes; // of all parents: one message carries them

std::string sliced_parents_prefix(partition_id partition) { return keys::prefix(partition, 'Z'); }

// Each replica then has the same ones, also after a restart.
void sort_watchers(std::vector<task_id>& x) {
  if (!std::ranges::is_sorted(x))
    std::ranges::sort(x);
  x.erase(std::ranges::unique(x).begin(), x.end());
}

} // namespace

std::string no_such_parent(const task_id& id) {
  return "there is no task " + to_string(id) + ": submit it first, or submit both as a workflow";
}

dependency_graph::dependency_graph(partition_context& context, task_table& tasks) : context_{context}, tasks_{tasks} {
  auto first = keys::prefix(context_.partition, 'd');
  for (auto i = context_.base.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next()) {
    auto parent = keys::read_id(i->key().substr(first.size()));
    children_[parent].push_back(keys::id_of(i->key()));
    if (context_.is_remote(parent))
      remote_parents_.insert(parent);
  }
  first = sliced_parents_prefix(context_.partition);
  for (auto i = context_.base.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next())
    sliced_[keys::id_of(i->key())] = static_cast<task_status>(i->value().at(0));
}

failure dependency_graph::check_parents(const task_spec& spec) {
  for (size_t i = 0; i < spec.depends_on.size(); ++i)
    if (const auto& id = spec.depends_on[i]; !context_.is_remote(id) && !tasks_.lookup(id))
      return {ec::invalid, "/depends_on/" + std::to_string(i), no_such_parent(id)};
  return {};
}

task_id dependency_graph::join_parents(task_entry& x, applied_entry& out) {
  const auto& spec = *x.spec;
  auto broken = task_id{};
  const std::set<task_id> parents{spec.depends_on.begin(), spec.depends_on.end()}; // it may name one several times
  for (const auto& id : parents) {
    auto remote = context_.is_remote(id);
    auto status = remote ? task_status::pending : tasks_.lookup(id)->state.status;
    if (!is_terminal(status)) {
      ++x.state.parents_left;
      watch(id, spec.id, out);
    } else if (status != task_status::completed && spec.on_dependency_failure != dependency_policy::run) {
      broken = id;
    }
  }
  if (context_.format >= kept_parents_format)
    count_child(spec, true);
  return broken;
}

void dependency_graph::forget_parents(const task_spec& spec, applied_entry& out) {
  count_child(spec, false);
  for (const auto& id : spec.depends_on) {
    if (!context_.is_remote(id))
      continue;
    remote_results_.erase(row_name(spec.id) + row_name(id));
    stop_watching(id, spec.id, out);
  }
}

void dependency_graph::watch(const task_id& other, const task_id& watcher, applied_entry& out) {
  children_[other].push_back(watcher);
  changed_edges_.push_back({other, watcher});
  if (!context_.is_remote(other))
    return;
  remote_parents_.insert(other);
  out.watched.push_back(other);
}

void dependency_graph::stop_watching(const task_id& other, const task_id& watcher, applied_entry& out) {
  auto watched = children_.find(other);
  if (watched == children_.end())
    return;
  auto& watchers = watched->second;
  if (std::erase(watchers, watcher) == 0)
    return;
  changed_edges_.push_back({other, watcher, true});
  if (!watchers.empty())
    return;
  children_.erase(watched);
  remote_parents_.erase(other);
  out.forsaken_parents.push_back(other);
}

std::vector<task_id> dependency_graph::take_children(const task_id& parent) {
  auto found = children_.find(parent);
  if (found == children_.end())
    return {};
  auto children = std::move(found->second);
  children_.erase(found);
  remote_parents_.erase(parent);
  changed_edges_.push_back({parent, {}, true});
  sort_watchers(children);
  return children;
}

dependency_graph::slice dependency_graph::take_first_slice(const task_id& parent, task_status outcome) {
  const auto found = children_.find(parent);
  if (found == children_.end())
    return {parent, outcome};
  sort_watchers(found->second);
  if (context_.format < slices_format || found->second.size() <= watchers_per_slice)
    return {parent, outcome, take_children(parent)};
  sliced_[parent] = outcome;
  context_.unwritten.put(key_space::state, sliced_parents_prefix(context_.partition) + row_name(parent),
                         std::string(1, static_cast<char>(outcome)));
  return {parent, outcome};
}

std::optional<dependency_graph::slice> dependency_graph::take_next_slice() {
  if (sliced_.empty())
    return std::nullopt;
  const auto [parent, outcome] = *sliced_.begin();
  const auto found = children_.find(parent);
  if (found != children_.end())
    sort_watchers(found->second);
  if (found == children_.end() || found->second.size() <= watchers_per_slice) {
    sliced_.erase(parent);
    context_.unwritten.erase(key_space::state, sliced_parents_prefix(context_.partition) + row_name(parent));
    return slice{parent, outcome, take_children(parent)};
  }
  auto& rest = found->second;
  const auto end = rest.begin() + watchers_per_slice;
  slice result{parent, outcome, {rest.begin(), end}};
  rest.erase(rest.begin(), end);
  for (const auto& id : result.watchers)
    changed_edges_.push_back({parent, id, true});
  return result;
}

task_entry* dependency_graph::child_waiting_for(const task_id& parent, const task_id& child) {
  auto* x = tasks_.lookup(child);
  if (!x || is_terminal(x->state.status) || x->state.parents_left == 0)
    return nullptr;
  const auto& parents = x->spec->depends_on;
  return std::ranges::find(parents, parent) == parents.end() ? nullptr : x;
}

void dependency_graph::replace_parent(task_entry& child, const task_id& parent, const task_id& next) {
  count_child(*child.spec, false);
  auto& parents = tasks_.edit_spec(child).depends_on;
  std::ranges::replace(parents, parent, next);
  count_child(*child.spec, true);
}

void dependency_graph::keep_result(const task_id& child, const parent_result& parent) {
  remote_results_.put(row_name(child) + row_name(parent.id), parent);
  context_.dirty_bytes += parent.result ? parent.result->size() : 0;
}

std::vector<parent_result> dependency_graph::results_of_parents(const task_spec& spec) {
  std::vector<parent_result> result;
  for (const auto& id : spec.depends_on)
    if (const auto* kept = context_.is_remote(id) ? remote_results_.find(row_name(spec.id) + row_name(id)) : nullptr)
      result.push_back(*kept);
    else if (const auto* parent = tasks_.lookup(id)) // it may be here although its id names another partition
      result.push_back({parent->spec->name, id, parent->state.status, tasks_.result_of(*parent)});
  size_t bytes = 0;
  for (auto& parent : result) {
    bytes += parent.result ? parent.result->size() : 0;
    if (bytes > max_results_bytes)
      parent.result = nullptr;
  }
  return result;
}

// Adds a task to the counts of its parents, or removes it. Idempotent.
void dependency_graph::count_child(const task_spec& child, bool unfinished) {
  if (child.depends_on.empty() || (needed_parents_.find('c' + row_name(child.id)) != nullptr) == unfinished)
    return;
  if (unfinished)
    needed_parents_.put('c' + row_name(child.id), {});
  else
    needed_parents_.erase('c' + row_name(child.id));
  for (const auto& parent : child.depends_on)
    if (auto count = children_of(parent); unfinished || count > 1)
      needed_parents_.put('p' + row_name(parent), {unfinished ? count + 1 : count - 1});
    else
      needed_parents_.erase('p' + row_name(parent));
}

uint64_t dependency_graph::children_of(const task_id& parent) {
  const auto* found = needed_parents_.find('p' + row_name(parent));
  return found != nullptr ? found->value : 0;
}

void dependency_graph::count_waiting_children() {
  if (context_.format < kept_parents_format)
    return;
  for (const auto& [parent, children] : children_)
    for (const auto& id : children)
      if (const auto* child = child_waiting_for(parent, id))
        count_child(*child->spec, true);
}

std::vector<task_id> dependency_graph::remote_parents(const task_id& after, size_t limit) const {
  std::vector<task_id> ids;
  for (auto i = remote_parents_.upper_bound(after); i != remote_parents_.end() && ids.size() < limit; ++i)
    ids.push_back(*i);
  return ids;
}

void dependency_graph::flush(write_batch& batch) {
  // A workflow can have half a million edges. Each is freed once it is in the batch, and the batch grows only once.
  constexpr size_t later_changes = 4096;
  if (changed_edges_.size() > later_changes)
    batch.changes.reserve(batch.changes.size() + changed_edges_.size() + later_changes);
  for (; !changed_edges_.empty(); changed_edges_.pop_front()) {
    const auto& [parent, child, gone] = changed_edges_.front();
    if (!gone) {
      batch.put(key_space::state, keys::child(context_.partition, parent, child), {});
    } else if (!child.is_nil()) {
      batch.erase(key_space::state, keys::child(context_.partition, parent, child));
    } else {
      auto first = keys::children_of(context_.partition, parent);
      batch.erase_range(key_space::state, first, keys::after_prefix(first));
    }
  }
}

} // namespace overwatch
