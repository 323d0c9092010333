#include "actors/state/lifecycle/admission_control.hpp"

#include "actors/state/values/gate_arrival.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/values/lock_fields.hpp"
#include "messages/codec.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/steps.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

/// The locks that outlast an attempt: during a backoff, a wait, or a handler that ignores its stop.
namespace overwatch {

namespace {

// The ids of the tasks that keep locks follow. The value is a `lock_keeper`.
std::string lock_keepers_prefix(partition_id partition) { return keys::prefix(partition, 'S') + 'k'; }

struct lock_keeper {
  timestamp since; // it has held its locks from then on
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, lock_keeper& x) {
  return f(x.since);
}

// A task that began to keep its locks before `lock_order_format` has no time, and counts as having held them for long.
timestamp keeping_since(const std::optional<std::string>& value) {
  lock_keeper keeper;
  return value && decode(*value, keeper) ? keeper.since : timestamp{};
}

std::vector<std::string> reasons_of_users_names(const task_spec& x) {
  std::vector<std::string> result;
  for (const auto& name : x.resources.exclusive)
    if (auto reason = reason_of_limit(limit_kind::exclusive, name);
        is_users_name(name) && !std::ranges::contains(result, reason))
      result.push_back(std::move(reason));
  return result;
}

std::vector<std::string> kept_locks_of(const task_spec& x) {
  return x.further.get(has_kept_locks) ? locks_of(x) : reasons_of_users_names(x);
}

bool keeps_names_for_backoff(const task_entry& x) {
  return x.state.status == task_status::retrying && x.spec->further.get(resumes_locks);
}

} // namespace

// -- keepers -------------------------------------------------------------------

void admission_control::load_keepers() {
  const auto keepers = lock_keepers_prefix(context_.partition);
  for (const auto& id : context_.ids_with(keepers)) {
    const auto since = keeping_since(context_.base.get(key_space::state, keepers + row_name(id)));
    if (const auto task = tasks_.peek(id))
      for (const auto& reason : kept_locks_of(*task->spec))
        usage_.hold(kept_locks_.emplace(reason, id)->first, *task->spec, since);
  }
}

void admission_control::keep_locks_of(const task_entry& x) {
  const lock_keeper keeper{x.state.started_at.value_or(timestamp{})};
  auto value = context_.format >= lock_order_format ? encode(keeper) : std::string{};
  const auto since = keeping_since(value); // as after a restart
  for (const auto& reason : kept_locks_of(*x.spec))
    usage_.hold(kept_locks_.emplace(reason, x.spec->id)->first, *x.spec, since);
  context_.unwritten.put(key_space::state, lock_keepers_prefix(context_.partition) + row_name(x.spec->id),
                         std::move(value));
}

void admission_control::release_kept_locks(const task_spec& x) {
  wake_keepers(x);
  for (const auto& reason : kept_locks_of(x)) {
    const auto [first, last] = kept_locks_.equal_range(reason); // an override or a borrowed name admits several
    kept_locks_.erase(std::find_if(first, last, [&](const auto& kept) { return kept.second == x.id; }));
    usage_.release(reason, x.id);
    queues_.wake(reason);
  }
  context_.unwritten.erase(key_space::state, lock_keepers_prefix(context_.partition) + row_name(x.id));
}

void admission_control::begin_keeping(task_entry& x) {
  const auto locks = x.spec->further.get(has_kept_locks) ? std::vector<std::string>{} : locks_of(*x.spec);
  if (locks.empty())
    return;
  for (const auto& reason : locks)
    usage_.release(reason, x.spec->id);
  tasks_.edit_spec(x).further.set(has_kept_locks, true);
  keep_locks_of(x);
}

void admission_control::end_keeping(task_entry& x) {
  const auto keeps_all = x.spec->further.get(has_kept_locks).has_value();
  if (keeps_all || keeps_names_for_backoff(x))
    release_kept_locks(*x.spec);
  if (!keeps_all && !x.spec->further.get(resumes_locks))
    return;
  auto& fields = tasks_.edit_spec(x).further;
  fields.take(has_kept_locks);
  fields.take(resumes_locks);
  fields.take(precedes_all_until);
  if (keeps_all && fields.get(kept_arrival) && x.state.status == task_status::running) // it is that of its wake-up
    fields.take(gate_place);
}

bool admission_control::holds_users_names(const task_entry& x) const {
  return context_.format >= kept_arrival_format && has_users_name(*x.spec) &&
         (x.state.status == task_status::running || x.spec->further.get(has_kept_locks) || keeps_names_for_backoff(x));
}

// A task with `keep_locks` keeps its keys with the limit 1, because its next attempt would not ask for them.
void admission_control::free_keys(task_entry& x, applied_entry& out) {
  if (x.spec->further.get(has_lost_keys))
    return;
  if (keeps_locks(*x.spec))
    begin_keeping(x);
  usage_.release(*x.spec);
  limits().release(*x.spec, out);
  if (!keeps_locks(*x.spec))
    end_keeping(x);
  tasks_.edit_spec(x).further.set(has_lost_keys, true);
  usage_.hold(*x.spec, x.state.started_at.value_or(timestamp{}));
}

// -- arrivals ------------------------------------------------------------------

void admission_control::keep_arrival(task_entry& x) {
  if (x.state.queued_at && !x.spec->further.get(kept_arrival))
    tasks_.edit_spec(x).further.set(kept_arrival, *x.state.queued_at);
}

void admission_control::forget_arrival(task_entry& x) {
  if (!x.spec->further.get(has_kept_locks) && x.spec->further.get(kept_arrival)) {
    auto& fields = tasks_.edit_spec(x).further;
    fields.take(kept_arrival);
    fields.take(resumes_locks);
    fields.take(precedes_all_until);
  } else if (x.spec->further.get(has_kept_locks) && holds_users_names(x)) {
    keep_arrival(x);
  }
  x.state.order = 0;
  x.state.queued_at.reset();
}

void admission_control::hand_over(const task_entry& ended, task_spec& next) const {
  next.further.set(kept_arrival,
                   ended.spec->further.get(kept_arrival).value_or(ended.state.queued_at.value_or(context_.now())));
  next.further.set(resumes_locks, true);
  next.further.set(precedes_all_until, context_.steady_now() + retry_precedence);
}

// -- backoffs ------------------------------------------------------------------

void admission_control::begin_backoff(task_entry& x, bool was_lost) {
  const auto keeps_names =
    context_.format >= backoff_locks_format && has_users_name(*x.spec) && !x.spec->further.get(has_kept_locks);
  if (keeps_names) {
    tasks_.edit_spec(x).further.set(resumes_locks, true);
    keep_locks_of(x);
    wake_keepers(*x.spec);
  }
  if (was_lost && context_.format >= turns_format) // it does not count, so the task keeps its position
    return;
  if (keeps_names && context_.format >= kept_arrival_format) {
    keep_arrival(x);
    x.state.order = 0; // it passes no unrelated task in the wait for a slot
    x.state.queued_at.reset();
  } else {
    forget_arrival(x);
  }
}

// False while an ancestor runs with one of its names. The task then stays in its backoff without a timer.
bool admission_control::end_backoff(task_entry& x) {
  if (!keeps_names_for_backoff(x))
    return true;
  if (context_.format >= kept_arrival_format) {
    const auto is_lent = [this](const std::string& reason) {
      return usage_.is_full({reason}, kept_locks_.count(reason));
    };
    if (std::ranges::any_of(kept_locks_of(*x.spec), is_lent))
      return false;
    tasks_.edit_spec(x).further.set(precedes_all_until, context_.steady_now() + retry_precedence);
  }
  release_kept_locks(*x.spec);
  return true;
}

// -- names that an ancestor borrows ----------------------------------------------

// A task with a name is in the control partition, and so are its children.
std::vector<task_id> admission_control::ancestors_of(const task_spec& x) {
  constexpr size_t max_ancestors = 100;
  std::vector<task_id> result;
  for (auto id = x.further.get(parent_task); id && !context_.is_remote(*id) && result.size() < max_ancestors;) {
    const auto* parent = tasks_.lookup(*id);
    if (parent == nullptr)
      break;
    result.push_back(*id);
    id = parent->spec->further.get(parent_task);
  }
  return result;
}

bool admission_control::may_borrow(const task_id& id, const std::string& reason) {
  const auto [first, last] = kept_locks_.equal_range(reason);
  const auto lenders = static_cast<size_t>(std::count_if(first, last, [&](const auto& kept) {
    const auto& keeper = *tasks_.lookup(kept.second);
    return keeps_names_for_backoff(keeper) && std::ranges::contains(ancestors_of(*keeper.spec), id);
  }));
  return lenders > 0 && !usage_.is_full({reason}, lenders) && !usage_.is_stopped(reason);
}

// Its seats follow from its limits, so it leaves their queues. The caller lets it join them again.
void admission_control::update_borrowed_names(task_entry& x) {
  if (context_.format < kept_arrival_format || x.state.fence.attempt == 0 || x.spec->resources.exclusive.empty() ||
      x.spec->further.get(has_kept_locks))
    return;
  auto names = reasons_of_users_names(*x.spec);
  std::erase_if(names, [&](const std::string& reason) { return !may_borrow(x.spec->id, reason); });
  if (names == x.spec->further.get(borrowed_names).value_or({}))
    return;
  if (queues_.has(*x.spec)) {
    if (wait_of(x.state).is_limit())
      set_waits(x, {});
    queues_.leave(*x.spec, false);
  }
  auto& fields = tasks_.edit_spec(x).further;
  fields.take(borrowed_names);
  if (!names.empty())
    fields.set(borrowed_names, names);
}

wait_reason admission_control::blocked_by_borrowed_name(const task_spec& x) {
  for (const auto& reason : x.further.get(borrowed_names).value_or({}))
    if (!may_borrow(x.id, reason))
      return wait_reason::from_text(reason);
  return {};
}

void admission_control::hold_borrowed_names(task_entry& x) {
  if (!x.spec->further.get(borrowed_names))
    return;
  for (const auto& reason : tasks_.edit_spec(x).further.take(borrowed_names).value_or({}))
    usage_.hold(reason, *x.spec, context_.now());
}

void admission_control::wake_keepers(const task_spec& x) {
  if (!kept_locks_.empty())
    for (const auto& reason : reasons_of_users_names(x))
      wake_keepers(reason);
}

void admission_control::wake_keepers(const std::string& reason) {
  if (context_.format < kept_arrival_format)
    return;
  for (auto [i, last] = kept_locks_.equal_range(reason); i != last; ++i)
    woken_keepers_.insert(i->second);
}

// A keeper may have waited for an ancestor's attempt, and its ancestors may gain or lose its names.
void admission_control::settle_keepers(applied_entry& out) {
  while (!woken_keepers_.empty()) {
    auto* keeper = tasks_.lookup(woken_keepers_.extract(woken_keepers_.begin()).value());
    if (keeper == nullptr)
      continue;
    if (keeps_names_for_backoff(*keeper) && !keeper->state.due)
      admit_and_report(*keeper, task_status::retrying, out);
    for (const auto& id : ancestors_of(*keeper->spec))
      if (has_users_name(*tasks_.lookup(id)->spec))
        queues_.recheck(id);
  }
}

} // namespace overwatch
