#include "actors/state/lifecycle/task_lifecycle.hpp"

#include "actors/state/values/worker_children.hpp"
#include "messages/compensation.hpp"

#include <algorithm>

/// What happens when a submit meets the holder of its unique key: see `conflict_policy`.
namespace overwatch {

// A child must neither cancel its own parent nor wait for it.
bool task_lifecycle::displaces(const task_spec& x, const task_entry* holder) const {
  if (context_.format < queue_format || (holder != nullptr && x.further.get(parent_task) == holder->spec->id))
    return false;
  const auto is_permitted =
    holder == nullptr || context_.format < worker_children_format || may_displace(x, *holder->spec);
  if (is_permitted && x.further.get(on_conflict).value_or(conflict_rule{}).policy != conflict_policy::keep)
    return true;
  return holder != nullptr && holder->state.cancel_requested && !is_terminal(holder->state.status);
}

// A retry or a client may have copied the fields of another task. A dependency that was replaced is named by the task
// that continues it.
submission task_lifecycle::with_current_links(const submission& x) {
  if (context_.format < replacement_format)
    return x;
  auto spec = std::make_shared<task_spec>(*x.spec);
  spec->further.take(replaced_by);
  spec->further.take(first_replaced);
  if (!spec->unique_key.empty())
    keys_.versions().add(*spec);
  follow_replaced(spec->depends_on);
  return {std::move(spec), x.payload};
}

void task_lifecycle::follow_replaced(std::vector<task_id>& parents) {
  for (auto& id : parents)
    if (const auto* parent = context_.is_remote(id) ? nullptr : tasks_.lookup(id))
      if (const auto next = tasks_.continuation_of(*parent))
        id = next->spec->id;
}

// The replacement of a workflow's task keeps the order of the workflow. As in every member, the parents in the workflow
// come last.
void task_lifecycle::inherit_dependencies(const task_spec& member, task_spec& next) {
  auto inherited = member.depends_on;
  follow_replaced(inherited);
  auto& own = next.depends_on;
  auto is_inherited = [&](const task_id& id) { return std::count(inherited.begin(), inherited.end(), id) > 0; };
  std::erase_if(own, is_inherited);
  own.insert(own.end(), inherited.begin(), inherited.end());
  next.on_dependency_failure = member.on_dependency_failure;
}

// A task has a place in one workflow at most, and a compensation accounts for its own tasks. A further dependency may
// itself wait for the replaced task, and then all three would wait forever. Children in other partitions must see their
// parent's own end, which cancels them.
bool task_lifecycle::may_continue(const task_entry& replaced, const task_spec& next) {
  const auto& old = *replaced.spec;
  if (context_.format < replacement_format || old.further.get(compensates) ||
      (!old.workflow.is_nil() && !next.workflow.is_nil()))
    return false;
  if (const auto* all = steps_.summary(old.id); all != nullptr && all->open_children > 0 && context_.partitions > 1)
    return false;
  return std::ranges::all_of(next.depends_on, [&](const task_id& id) {
    const auto* parent = context_.is_remote(id) ? nullptr : tasks_.lookup(id);
    return (parent != nullptr && is_terminal(parent->state.status)) ||
           std::ranges::find(old.depends_on, id) != old.depends_on.end();
  });
}

// The task of a workflow that `next` continues: the key's holder, or the started task that both are waiting for.
const task_spec* task_lifecycle::continued_member(const task_entry* holder, const task_id& started,
                                                  const task_id& next) {
  auto continues_holder = false;
  for (const auto* x : {holder, static_cast<const task_entry*>(started.is_nil() ? nullptr : tasks_.lookup(started))}) {
    const auto successor = x != nullptr ? x->spec->further.get(replaced_by) : std::nullopt;
    if (!successor || (*successor != next && !continues_holder) || (x != holder && is_terminal(x->state.status)))
      continue;
    if (!x->spec->workflow.is_nil())
      return x->spec.get();
    continues_holder = true;
  }
  return nullptr;
}

command_result task_lifecycle::take_key(const submission& x, task_entry* holder, bool waits, applied_entry& out) {
  auto spec = std::make_shared<task_spec>(*x.spec);
  const auto rule = spec->further.get(on_conflict).value_or(conflict_rule{});
  const auto why = "replaced by task " + to_string(spec->id);
  key_succession own{{}, context_.now()};
  task_state initial;
  if (holder != nullptr && !is_terminal(holder->state.status)) {
    own.after = holder->spec->id;
    if (holder->state.fence.attempt == 0) {
      const auto earlier = holder->spec->further.get(succession_of_key);
      own.first_created = std::min(own.first_created, earlier ? earlier->first_created : holder->spec->created_at);
      own.after = successions_.take_predecessor(*holder->spec).value_or(task_id{});
      if (context_.format >= replacement_format)
        initial = admission_.bequeath(*holder, *spec);
      if (may_continue(*holder, *spec)) {
        tasks_.replacements().extend(*holder->spec, *spec);
        tasks_.edit_spec(*holder).further.set(replaced_by, spec->id);
      }
      cancel(*holder, why, out);
      // A retry owes the undos and cleanups that it has taken over, even before it has started.
      if (const auto* all = context_.format >= entity_format ? steps_.summary(holder->spec->id) : nullptr;
          all != nullptr && all->open_undos > 0 && own.after.is_nil())
        own.after = holder->spec->id;
    }
  }
  if (auto* started = own.after.is_nil() ? nullptr : tasks_.lookup(own.after);
      started != nullptr && rule.policy == conflict_policy::cancel && !is_terminal(started->state.status)) {
    const auto was_cancelled_by_user = started->state.cancel_requested && !started->spec->further.get(replaced_by);
    if (!was_cancelled_by_user && may_continue(*started, *spec))
      tasks_.edit_spec(*started).further.set(replaced_by, spec->id);
    cancel(*started, why, out);
  }
  if (const auto* member = continued_member(holder, own.after, spec->id))
    inherit_dependencies(*member, *spec);
  if (rule.max_delay && spec->scheduled_at)
    spec->scheduled_at = std::min<timestamp>(*spec->scheduled_at, own.first_created + *rule.max_delay);
  if (own.after.is_nil())
    own.after = successions_.last_to_settle(spec->unique_key).value_or(task_id{});
  if (!own.after.is_nil())
    successions_.link(own.after, spec->id);
  spec->further.set(succession_of_key, own);
  return insert_task({std::move(spec), x.payload}, (waits ? 1 : 0) + (own.after.is_nil() ? 0 : 1), out,
                     std::move(initial));
}

// The caller counts the holder as a parent.
void task_lifecycle::wait_for_holder(const task_id& holder, task_spec& x) {
  auto own = x.further.get(succession_of_key).value_or(key_succession{{}, context_.now()});
  own.after = holder;
  x.further.set(succession_of_key, own);
  successions_.link(holder, x.id);
}

command_result task_lifecycle::add_successor(const task_spec& ended, task_spec spec, std::string payload,
                                             applied_entry& out) {
  wait_for_holder(ended.id, spec);
  return add_task(
    {std::make_shared<const task_spec>(std::move(spec)), std::make_shared<const std::string>(std::move(payload))},
    false, out, true);
}

bool task_lifecycle::is_kept_for_key(const task_entry& x) {
  if (x.spec->unique_for && keys_.holder_of(x.spec->unique_key) == x.spec->id)
    return true;
  const auto next = tasks_.continuation_of(x);
  return next && !is_terminal(next->state.status);
}

void task_lifecycle::forget_key(const task_spec& x) {
  if (context_.format < replacement_format || x.unique_key.empty())
    return;
  keys_.release(x); // a later duplicate would get the id of a task that does not exist
  keys_.versions().remove(x);
  tasks_.replacements().forget(x);
}

// A successor that ends before it has started gives the key back, so the next submit still meets the running task.
void task_lifecycle::return_key(const task_spec& x) {
  const auto id = x.unique_key.empty() ? std::nullopt : successions_.take_predecessor(x);
  const auto* predecessor = id ? tasks_.lookup(*id) : nullptr;
  if (predecessor != nullptr && !is_terminal(predecessor->state.status) &&
      keys_.holder_of(x.unique_key).value_or(x.id) == x.id)
    keys_.claim(*predecessor->spec);
}

void task_lifecycle::admit_successor(const task_entry& ended, applied_entry& out) {
  if (context_.format < queue_format)
    return;
  const auto undone = ended.spec->further.get(rollback_of);
  const auto* predecessor = undone ? tasks_.lookup(*undone) : &ended;
  if (predecessor == nullptr || predecessor->spec->unique_key.empty() || is_settling(*predecessor->spec))
    return;
  // The rollback of a completed task is the compensation of its workflow, whose end would not admit the successor.
  const auto is_compensated = context_.format >= entity_format && predecessor->state.status == task_status::completed;
  if (predecessor->state.rollback == rollback_status::running && !is_compensated)
    return;
  const auto id = predecessor->spec->id;
  successions_.set_settling(*predecessor->spec, false);
  const auto successor = successions_.take_successor(id);
  auto* task = successor ? tasks_.lookup(*successor) : nullptr;
  if (task == nullptr)
    return;
  if (const auto earlier = successions_.last_to_settle(predecessor->spec->unique_key))
    wait_for_holder(*earlier, tasks_.edit_spec(*task));
  else
    settle_parent_of(*task, id, task_status::completed, out);
}

} // namespace overwatch
