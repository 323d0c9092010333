#include "actors/state/lifecycle/admission_control.hpp"

#include "actors/state/older/former_positions.hpp"
#include "actors/state/values/constraint_class.hpp"
#include "actors/state/values/gate_arrival.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/values/lock_fields.hpp"
#include "actors/state/documents/stored_gate.hpp"
#include "messages/compensation.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/owed_undo.hpp"
#include "messages/required_gates.hpp"
#include "messages/task_rank.hpp"
#include "messages/type_constraints.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

uint64_t with_contested_bit(uint64_t order, uint32_t format) {
  return (order & ~contested_order_bits) | (format >= lock_order_format ? contested_order_bit : older_contested_bit);
}

bool has_limit(const task_entry& x) { return has_ordered_name(*x.spec); }

bool has_gate_and_older_number(const task_spec& spec, const task_state& state) {
  return !spec.required_gates.empty() && has_older_number(state);
}

bool needs_renumbering(const task_entry& x) { return has_gate_and_older_number(*x.spec, x.state); }

void number_by_arrival(task_entry& x, const partition_context& context) {
  const auto queued_at = x.state.queued_at.value_or(x.spec->created_at);
  x.state.order += arrival_at(queued_at - context.clock().offset) - arrival_in_order(x.state.order);
}

// A slice of the renumbering delays its log entry, so most entries have none. A task that runs with its older
// number has passed the parked front, so its start and its end raise the share of the entries that have one.
bool is_due_for_renumbering(const applied_entry& entry) {
  constexpr uint64_t entries_per_slice = 64;
  const auto passing = std::count_if(entry.changes.begin(), entry.changes.end(), [](const task_change& x) {
    return (x.kind == change_kind::started || x.kind == change_kind::ended) &&
           has_gate_and_older_number(*x.spec, x.state);
  });
  return entry.index % entries_per_slice <= static_cast<uint64_t>(passing);
}

bool reserves_files(const task_spec& x) {
  using phase = owed_undo::phase;
  return is_in_phase(x, phase::awaits_turn) || is_in_phase(x, phase::awaits_return) || is_in_phase(x, phase::reserved);
}

} // namespace

admission_control::admission_control(partition_context& context, task_table& tasks)
  : context_{context}, tasks_{tasks}, older_ready_{context, tasks, {keys::limit_table::older_ready, has_limit, false}},
    older_gated_{context, tasks, {keys::limit_table::older_gated, needs_renumbering, true}} {
  for (auto& prefix : former_position_prefixes(context.partition))
    if (context.has_keys(prefix))
      former_positions_.push_back(std::move(prefix));
  for (const auto* spec : tasks.running())
    if (has_ordered_name(*spec))
      usage_.hold(*spec, tasks.peek(spec->id).value_or(task_entry{}).state.started_at.value_or(timestamp{}));
  for (const auto& id : context.ids_with(keys::prefix(context.partition, 'x')))
    rolling_back_.insert(id);
  load_keepers();
}

limit_waits& admission_control::limits() {
  if (context_.format >= queue_format)
    return queued_waits_;
  return older_waits_;
}

// -- queueing and parking ------------------------------------------------------

void admission_control::enqueue(task_entry& x) {
  auto& state = x.state;
  update_borrowed_names(x);
  if (wait_of(state).cause == wait_cause::gate) // without a `gate_place`, its rank is about to change
    parked_order_.remove(state.waits_for, parked_rank(*x.spec, state), x.spec->id);
  tasks_.set_status(x, task_status::queued);
  state.due.reset();
  if (state.order == 0) {
    const uint8_t rank = context_.format >= ordering_format ? x.spec->further.get(task_rank).value_or(0) : 0;
    state.order = ranked_order(rank, next_place());
  }
  const auto resumes = state.queued_at.has_value();
  if (!resumes) {
    state.queued_at = context_.now();
    if (context_.format >= ordering_format && has_ordered_name(*x.spec)) // so the next one has a higher rank
      context_.totals.last_time += std::chrono::microseconds{1};
  }
  join_limits(x, resumes);
}

void admission_control::join_limits(task_entry& x, bool resumes) {
  if (!limits().queues(*x.spec) || queues_.has(*x.spec))
    return;
  if (wait_of(x.state).is_limit()) // it was parked before `queue_format`
    set_waits(x, {});
  join_queues(x, resumes);
}

void admission_control::join_queues(const task_entry& x, bool resumes) {
  const auto& spec = *x.spec;
  if (!spec.further.get(resumes_locks))
    queues_.join(spec, kept_arrival_of(spec).value_or(*x.state.queued_at) - context_.clock().offset, resumes);
  else
    queues_.join(
      spec, limit_turn::of_retry(context_.format >= kept_arrival_format ? spec.importance : priority::critical), true);
}

void admission_control::prepare_start(task_entry& x) {
  if (limits().queues(*x.spec))
    enqueue(x);
}

// Each task has an arrival of its own, also within one log entry.
uint64_t admission_control::next_place() {
  if (context_.format < arrival_format)
    return former_place;
  auto& last = context_.totals.last_order;
  return last = std::max(last + 1, arrival_at(context_.steady_now()));
}

// With which the task would return from a gate; nothing if it has yet to arrive.
std::optional<uint64_t> admission_control::place_so_far(const task_entry& x) const {
  if (const auto kept = kept_arrival_of(*x.spec))
    return arrival_at(*kept - context_.clock().offset);
  return x.state.order != 0 ? std::optional{arrival_in_order(x.state.order)} : std::nullopt;
}

admission_control::queue_standing admission_control::standing_of(const task_entry& x) {
  if (x.state.order == 0)
    return queue_standing::unnumbered;
  if (x.state.status == task_status::queued && x.state.waits_for.empty())
    return queue_standing::ready;
  return wait_of(x.state).parks() ? queue_standing::parked : queue_standing::away;
}

// The scheduler has a task that was ready before under its present order, so that must not change here.
void admission_control::update_order(task_entry& x, queue_standing before) {
  if (context_.format < arrival_format || before == queue_standing::ready || standing_of(x) != queue_standing::ready)
    return;
  if (before == queue_standing::parked && has_older_number(x.state)) // it has no position yet
    number_by_arrival(x, context_);
  auto& order = x.state.order;
  order = queues_.is_contested(*x.spec) ? with_contested_bit(order, context_.format) : order & ~contested_order_bits;
}

// A gate can open before it has parked a whole backlog. The parked front returns with its arrivals, so the rest would
// overtake it with numbers from before `arrival_format`. The youngest tasks get theirs first, so that the rest keeps
// its own order meanwhile. It precedes the front until the search has reached its oldest task.
void admission_control::renumber_gated(applied_entry& out) {
  if (!older_gated_.has_work_left() || !(older_gated_.is_at_first_slice() || is_due_for_renumbering(out)))
    return;
  for (const auto& id : older_gated_.take_slice()) {
    auto& task = *tasks_.lookup(id);
    const auto old_order = task.state.order;
    number_by_arrival(task, context_);
    tasks_.touch_and_report(change_kind::parked, task, task_status::queued, out).old_order = old_order;
  }
}

void admission_control::change_queue(task_entry& x) {
  if (context_.format < gate_order_format || has_older_number(x.state))
    x.state.order = 0;
  if (x.state.status != task_status::queued)
    return;
  enqueue(x);
  update_order(x, queue_standing::unnumbered);
}

task_state admission_control::bequeath(const task_entry& x, const task_spec& next) {
  task_state result;
  if (!x.state.queued_at)
    return result;
  const auto& old = *x.spec;
  const auto has_same_queue = old.task_type == next.task_type && old.importance == next.importance &&
                              old.fairness_key == next.fairness_key &&
                              old.further.get(task_rank) == next.further.get(task_rank);
  result.queued_at = x.state.queued_at;
  if (has_same_queue && constraint_class_of(old) == constraint_class_of(next))
    result.order = x.state.order;
  else if (context_.format >= arrival_format && arrival_in_order(x.state.order) >= first_arrival)
    result.order = ranked_order(next.further.get(task_rank).value_or(0), arrival_in_order(x.state.order));
  if (has_ordered_name(next))
    queues_.join(next, *result.queued_at - context_.clock().offset, false,
                 has_same_queue && queues_.has(old) ? &old : nullptr);
  return result;
}

void admission_control::leave_queue(task_entry& x) {
  set_waits(x, {});
  if (queues_.has(*x.spec))
    queues_.leave(*x.spec, false);
}

change_kind admission_control::admit(task_entry& x, applied_entry& out) {
  if (!end_backoff(x))
    return change_kind::parked;
  if (x.state.order == 0 && wait_of(x.state).cause != wait_cause::gate && x.spec->further.get(gate_place))
    tasks_.edit_spec(x).further.take(gate_place);
  auto reason = blocked_outside_limits(x);
  if (!reason)
    reason = limits().blocker_on_arrival(x);
  if (!reason)
    return offer(x);
  park(x, std::move(reason), out);
  return change_kind::parked;
}

// Only the queues of its limits can still park the task.
change_kind admission_control::offer(task_entry& x) {
  const auto before = standing_of(x);
  if (context_.format >= gated_order_format && has_older_number(x.state) &&
      wait_of(x.state).cause == wait_cause::gate && !older_gated_.has_work_left())
    older_gated_.begin();
  enqueue(x);
  set_waits(x, queues_.has(*x.spec) ? wait_reason::from_text(queues_.assign(*x.spec)) : wait_reason{});
  update_order(x, before);
  return x.state.waits_for.empty() ? change_kind::queued : change_kind::parked;
}

void admission_control::admit_and_report(task_entry& x, task_status before, applied_entry& out) {
  auto kind = admit(x, out);
  tasks_.touch_and_report(kind, x, before, out);
  if (kind == change_kind::parked)
    wake_others(*x.spec, out);
}

bool admission_control::is_in_parked_order(const task_spec& spec, const wait_reason& reason) {
  return reason.cause == wait_cause::tenant || reason.cause == wait_cause::gate ||
         (reason.is_limit() && !queues_.has(spec));
}

void admission_control::set_waits(task_entry& x, const wait_reason& reason) {
  const auto before = wait_of(x.state);
  if (before == reason)
    return;
  const auto& spec = *x.spec;
  auto& key = x.state.waits_for;
  const auto has_joined = queues_.has(spec);
  if (!has_joined || !before.is_limit())
    parked_.remove(key);
  if (is_in_parked_order(spec, before)) {
    parked_order_.remove(key, parked_rank(spec, x.state), spec.id);
    if (!parked_.has(key))
      parked_order_.forget(key);
    if (before.is_limit())
      limits().unpark(before);
  }
  if (before.cause == wait_cause::gate && spec.further.get(gate_place))
    gate_backlogs_.remove(before.name, spec, spec.importance);
  key = reason.text();
  if (reason.cause == wait_cause::gate && spec.further.get(gate_place))
    gate_backlogs_.add(reason.name, spec, spec.importance);
  if (!reason.parks() || (has_joined && reason.is_limit()))
    return;
  parked_.add(key);
  if (has_joined)
    queues_.withdraw(spec, reason.cause == wait_cause::snapshot);
  if (is_in_parked_order(spec, reason))
    parked_order_.add(key, parked_rank(spec, x.state), spec.id);
}

void admission_control::change_rank(task_entry& x, priority old_importance, uint64_t old_rank) {
  if (is_in_parked_order(*x.spec, wait_of(x.state))) {
    parked_order_.remove(x.state.waits_for, old_rank, x.spec->id);
    parked_order_.add(x.state.waits_for, parked_rank(*x.spec, x.state), x.spec->id);
  }
  if (const auto reason = wait_of(x.state); reason.cause == wait_cause::gate && x.spec->further.get(gate_place)) {
    gate_backlogs_.remove(reason.name, *x.spec, old_importance);
    gate_backlogs_.add(reason.name, *x.spec, x.spec->importance);
  }
  if (old_importance != x.spec->importance && queues_.has(*x.spec)) {
    queues_.leave(*x.spec, false);
    join_queues(x, false);
  }
}

void admission_control::change_class(task_entry& x, const task_spec& old) {
  if (const auto reason = wait_of(x.state); reason.cause == wait_cause::gate && old.further.get(gate_place)) {
    gate_backlogs_.remove(reason.name, old, old.importance);
    gate_backlogs_.add(reason.name, *x.spec, x.spec->importance);
  }
  if (queues_.has(old)) {
    queues_.leave(old, false);
    if (context_.format >= kept_arrival_format)
      join_queues(x, false);
    else
      queues_.join(*x.spec, *x.state.queued_at - context_.clock().offset, false);
  }
  recheck(x);
  if (x.state.order != 0)
    change_queue(x);
}

void admission_control::park(task_entry& x, wait_reason reason, applied_entry& out) {
  const auto before = standing_of(x);
  if (reason.cause == wait_cause::gate) {
    if (context_.format >= gate_order_format) {
      // A task that an earlier format has parked at a gate keeps its rank, by which its keys are found.
      if (!x.spec->further.get(gate_place) && wait_of(x.state).cause != wait_cause::gate && !has_older_number(x.state))
        tasks_.edit_spec(x).further.set(
          gate_place, place_so_far(x).or_else([this] { return std::optional{next_place()}; }).value());
    } else if (context_.format >= turns_format && !x.state.queued_at && !wait_of(x.state).parks() &&
               x.created_in != context_.totals.applied)
      tasks_.edit_spec(x).further.set(reached_gate_at, context_.now());
    tasks_.set_status(x, task_status::pending);
    x.state.due.reset();
  } else {
    enqueue(x);
  }
  if (reason.is_limit())
    reason = limits().park(x, std::move(reason), out);
  set_waits(x, reason);
  update_order(x, before);
}

bool admission_control::resume_parked(task_entry& x, applied_entry& out) {
  const auto& spec = *x.spec;
  const auto reason = wait_of(x.state);
  const auto is_at_queue = reason.is_limit() && limits().queues(spec);
  if (is_at_queue && queues_.has(spec)) { // the timer of its limit
    x.state.due.reset();
    limits().release(spec, out);
    tasks_.touch_and_report(change_kind::parked, x, x.state.status, out);
    return true;
  }
  if (!is_at_queue && blocked_by(x) == reason) { // the scheduler has taken it for awake, so it needs a change
    report_change(change_kind::parked, x, x.state.status, out);
    if (reason.is_limit())
      limits().park(x, reason, out);
    if (reason.cause == wait_cause::snapshot && context_.format >= lock_order_format && has_ordered_name(spec)) {
      join_limits(x, true); // it may have been parked before `queue_format`
      queues_.withdraw(spec, true);
    }
    wake_others(spec, out); // it may have been let go for another reason that it had before
    return false;
  }
  admit_and_report(x, x.state.status, out);
  return true;
}

void admission_control::park_queued(task_entry& x, wait_reason reason, applied_entry& out) {
  park(x, std::move(reason), out);
  tasks_.touch_and_report(change_kind::parked, x, task_status::queued, out);
  wake_others(*x.spec, out);
}

// -- limits --------------------------------------------------------------------

bool admission_control::is_open(const std::string& gate) const {
  return !gates_.contains(gate) && (context_.format < type_rules_format || declared_gates_.contains(gate));
}

bool admission_control::is_undeclared_and_added(const std::string& gate, const task_spec& x) const {
  return !declared_gates_.contains(gate) &&
         std::ranges::contains(x.further.get(added_gates).value_or(std::vector<std::string>{}), gate);
}

const std::string* admission_control::awaited_gate(const task_entry& x) const {
  if (x.spec->on_closed_gate == gate_policy::wait)
    return closed_gate(x);
  const auto& gates = x.spec->required_gates;
  const auto found =
    std::ranges::find_if(gates, [&](const auto& gate) { return is_undeclared_and_added(gate, *x.spec); });
  return found == gates.end() ? nullptr : &*found;
}

const std::string* admission_control::closed_gate(const task_entry& x) const {
  for (const auto& name : x.spec->required_gates) {
    if (context_.format >= type_rules_format && !declared_gates_.contains(name) &&
        (x.spec->further.get(checks_gates) == true || is_undeclared_and_added(name, *x.spec)))
      return &name;
    auto gate = gates_.find(name);
    if (gate == gates_.end())
      continue;
    const auto& approvals = x.state.approvals;
    auto approved = gate->second.definition.kind == gate_kind::approval &&
                    std::ranges::any_of(approvals, [&](const approval& y) { return y.gate == name; });
    if (!approved)
      return &name;
  }
  return nullptr;
}

// The parked tasks of a gate that has opened return over several log entries. A later task of their lines waits for
// them.
wait_reason admission_control::blocked_by_backlog(const task_entry& x) {
  const auto& spec = *x.spec;
  if (spec.required_gates.empty() || context_.format < gate_order_format || has_older_number(x.state))
    return {};
  auto place = spec.further.get(gate_place);
  if (!place && wait_of(x.state).cause == wait_cause::gate) // it is older than all that are counted
    return {};
  if (!place)
    place = place_so_far(x).value_or(std::max(context_.totals.last_order + 1, arrival_at(context_.steady_now())));
  for (const auto& gate : spec.required_gates) {
    wait_reason reason{wait_cause::gate, gate};
    if (is_open(gate) && parked_.has(reason.text()) && gate_backlogs_.has_line_of(gate, spec) &&
        parked_order_.has_before(reason.text(), rank_at_gate(spec.importance, *place), spec.id)) {
      releasing_gates_.insert(gate);
      return reason;
    }
  }
  return {};
}

// The parked tasks of a resumed tenant return over several log entries. A later task of a serial limit waits for them.
wait_reason admission_control::blocked_by_tenant(const task_entry& x) {
  const auto& spec = *x.spec;
  if (paused_tenants_.contains(spec.fairness_key))
    return {wait_cause::tenant, spec.fairness_key};
  if (spec.fairness_key.empty() || !has_ordered_name(spec))
    return {};
  wait_reason reason{wait_cause::tenant, spec.fairness_key};
  if (!parked_.has(reason.text()))
    return {};
  const auto own = shared_limits_of(spec);
  task_state place;
  place.queued_at = x.state.queued_at.value_or(context_.now());
  if (std::ranges::none_of(own, [](const auto& limit) { return limit.is_serial(); }) ||
      !parked_order_.has_before(reason.text(), parked_rank(spec, place), spec.id))
    return {};
  resuming_tenants_.insert(spec.fairness_key);
  return reason;
}

wait_reason admission_control::blocked_outside_limits(const task_entry& x) {
  const auto& spec = *x.spec;
  if (const auto* gate = awaited_gate(x))
    return {wait_cause::gate, *gate};
  if (auto reason = blocked_by_backlog(x))
    return reason;
  if (auto reason = blocked_by_tenant(x))
    return reason;
  if (const auto* other = scope_in_the_way(spec, spec.placement.node))
    return {wait_cause::snapshot, *other};
  return {};
}

wait_reason admission_control::blocked_by(const task_entry& x) {
  if (auto reason = blocked_outside_limits(x))
    return reason;
  if (auto reason = blocked_by_borrowed_name(*x.spec))
    return reason;
  if (auto reason = older_waits_.blocker_on_arrival(x))
    return reason;
  return queues_.has(*x.spec) ? wait_reason::from_text(queues_.overtaken_by(*x.spec)) : wait_reason{};
}

// The scheduler proposes a start in the entry of its submit without knowing who else waits for the task's limits.
wait_reason admission_control::blocked_from_start(const task_entry& x, const std::string& node) {
  if (auto reason = blocked_by(x))
    return reason;
  if (const auto* other = scope_in_the_way(*x.spec, node))
    return {wait_cause::snapshot, *other};
  // An earlier format's position precedes that of every task that was parked since. Parking gives it a new one too.
  if (context_.format >= lock_order_format && has_older_number(x.state) && queues_.has(*x.spec))
    for (const auto& id : queues_.offered_in_front(*x.spec))
      if (const auto other = tasks_.peek(id); other && arrival_in_order(other->state.order) >= first_arrival)
        return wait_reason::from_text(shared_limits_of(*x.spec).front().reason);
  const auto is_direct = context_.format >= direct_start_format && x.created_in == context_.totals.applied;
  return is_direct && queues_.has(*x.spec) ? wait_reason::from_text(queues_.contested_limit(*x.spec)) : wait_reason{};
}

timestamp admission_control::backlog_since(const task_entry& x) {
  if ((x.state.order & contested_order_bits) == 0 || !queues_.has(*x.spec))
    return {};
  const auto offset = context_.clock().offset;
  const auto since = queues_.others_since(*x.spec, context_.now() - offset);
  return since ? *since + offset : timestamp{};
}

void admission_control::start(task_entry& x) {
  if (x.spec->further.get(resumes_locks))
    end_keeping(x);
  const auto& spec = *x.spec;
  if (context_.format >= reservation_format && queues_.has(spec))
    queues_.reserve_for_overtaken(spec);
  usage_.start(spec);
  if (has_snapshot_scope(spec))
    scopes_.hold(scopes_for(spec, x.state.node));
  if (queues_.has(spec))
    queues_.leave(spec, true);
  hold_borrowed_names(x);
}

void admission_control::free_reason(const wait_reason& reason, applied_entry& out) {
  if (auto key = reason.text(); parked_.has(key))
    out.freed.push_back(std::move(key));
}

void admission_control::release(task_entry& x, applied_entry& out) {
  usage_.release(*x.spec);
  limits().release(*x.spec, out);
  if (x.spec->further.get(has_lost_keys))
    tasks_.edit_spec(x).further.take(has_lost_keys);
  const auto& spec = *x.spec;
  wake_keepers(spec);
  if (!has_snapshot_scope(spec))
    return;
  release_scopes(scopes_for(spec, x.state.node), out);
  if (awaits_restore(spec))
    hold_scopes(x);
}

// -- the scopes of snapshots ---------------------------------------------------

std::vector<std::string> admission_control::scopes_for(const task_spec& spec, const std::string& node) const {
  return context_.format >= owed_undo_format ? scopes_on(spec, node) : scopes_of(spec.snapshot);
}

std::vector<std::string> admission_control::scopes_of_finished(const task_entry& x) const {
  return awaits_restore(*x.spec) ? file_scopes_on(*x.spec, x.state.node) : scopes_for(*x.spec, x.state.node);
}

// The restore waits for its workflow's compensating tasks, so those must not wait for it.
const std::string* admission_control::scope_in_the_way(const task_spec& spec, const std::string& node) const {
  if (!has_snapshot_scope(spec) || (scopes_.empty() && reserved_files_.empty()))
    return nullptr;
  const auto scopes = scopes_for(spec, node);
  const auto* held = scopes_.overlap(scopes);
  return held != nullptr || spec.further.get(compensates) ? held : reserved_files_.overlap(scopes);
}

void admission_control::reserve_files(const task_spec& x) {
  if (reserves_files(x))
    reserved_files_.hold(file_scopes_on(x, x.further.get(undo_owed)->node), x.id);
}

void admission_control::end_reservation(const task_spec& x, applied_entry& out) {
  if (!reserves_files(x))
    for (const auto& scope : reserved_files_.release_all(x.id))
      free_reason({wait_cause::snapshot, scope}, out);
}

void admission_control::load_scopes() {
  scopes_ = {};
  for (const auto* spec : tasks_.running())
    if (has_snapshot_scope(*spec))
      scopes_.hold(scopes_for(*spec, tasks_.peek(spec->id).value_or(task_entry{}).state.node));
  for (const auto& id : rolling_back_)
    if (const auto task = tasks_.peek(id))
      scopes_.hold(scopes_of_finished(*task));
}

void admission_control::reload_scopes(applied_entry& out) {
  load_scopes();
  for (const auto& [reason, count] : parked_.all())
    if (wait_reason::from_text(reason).cause == wait_cause::snapshot)
      out.freed.push_back(reason);
}

void admission_control::hold_scopes(const task_entry& x) {
  rolling_back_.insert(x.spec->id);
  scopes_.hold(scopes_of_finished(x));
}

void admission_control::release_scopes(const task_entry& x, applied_entry& out) {
  rolling_back_.erase(x.spec->id);
  release_scopes(scopes_of_finished(x), out);
}

void admission_control::release_scopes(const std::vector<std::string>& scopes, applied_entry& out) {
  scopes_.release(scopes);
  for (const auto& scope : scopes)
    free_reason({wait_cause::snapshot, scope}, out);
}

// -- the queues of limits ------------------------------------------------------

void admission_control::recheck(const task_entry& x) {
  if (limits().queues(*x.spec))
    queues_.recheck(x.spec->id);
}

void admission_control::begin_lock_order(uint32_t previous_format) {
  queues_.begin_conversion();
  if (previous_format < queue_format)
    older_ready_.begin();
}

void admission_control::return_rates(const task_spec& spec, timestamp started_at) {
  for (const auto& x : shared_limits_of(spec))
    if (x.is_rate() && usage_.return_start(x, started_at))
      queues_.wake(x.reason);
}

void admission_control::change_limit(const change_limit_request& x) {
  usage_.change(x);
  const auto reason = reason_of_limit(x.kind, x.key);
  queues_.wake(reason);
  wake_keepers(reason);
  if (context_.format >= turns_format && (x.hold || x.paused.value_or(false)))
    queues_.recheck_offered(reason); // they are no longer runnable
  if (x.paused.value_or(false))
    queues_.watches().wake_all();
}

// A limit brings the backlog of a paused tenant forward task by task. To bound the work of one log entry, a task is
// offered after all. It cannot start, and the scheduler's proposal to park it continues the work.
void admission_control::readmit(const task_id& id, size_t& parked_for_tenants, applied_entry& out) {
  constexpr size_t max_parked_for_tenants = 1'000;
  auto* task = tasks_.lookup(id);
  if (!task || task->state.status != task_status::queued)
    return;
  const auto before = wait_of(task->state);
  if (before && !before.is_limit())
    return;
  const auto is_put_off = blocked_by_tenant(*task) && ++parked_for_tenants > max_parked_for_tenants;
  const auto kind = is_put_off ? offer(*task) : admit(*task, out);
  tasks_.touch(*task);
  if (wait_of(task->state) != before)
    report_change(kind, *task, task_status::queued, out);
}

void admission_control::settle(applied_entry& out) {
  auto set_timer = [&](const task_id& id, const shared_limit& limit, timestamp time) {
    auto* task = tasks_.lookup(id);
    invariant(task != nullptr && wait_of(task->state).is_limit(), "a limit's first task is parked");
    if (std::exchange(task->state.due, time) == time)
      return;
    tasks_.touch_and_report(change_kind::parked, *task, task_status::queued, out);
    if (limit.is_rate())
      out.rate_waits.push_back({limit.reason, time, {{}, limit.limit, limit.per}});
  };
  auto mark_contested = [&](const task_id& id) {
    auto* task = tasks_.lookup(id);
    invariant(task != nullptr, "a task that a limit offers exists");
    const auto order = with_contested_bit(task->state.order, context_.format);
    if (std::exchange(task->state.order, order) != order)
      tasks_.touch_and_report(change_kind::parked, *task, task_status::queued, out);
  };
  auto has_paused_tenant = [&](const task_id& id) {
    const auto* task = paused_tenants_.empty() ? nullptr : tasks_.lookup(id); // an older line can name a deleted one
    return task != nullptr && paused_tenants_.contains(task->spec->fairness_key);
  };
  auto park_for_tenant = [&](const task_id& id) { admit_and_report(*tasks_.lookup(id), task_status::queued, out); };
  settle_keepers(out);
  size_t parked_for_tenants = 0;
  const auto older = older_ready_.take_slice();
  for (const auto& id : older)
    queues_.recheck(id);
  queues_.settle({[&](const task_id& id) { readmit(id, parked_for_tenants, out); }, set_timer, mark_contested,
                  has_paused_tenant, park_for_tenant});
  for (const auto& id : older) // the limit may have been contested before the task joined it
    if (const auto& task = *tasks_.lookup(id); task.state.waits_for.empty() && queues_.is_contested(*task.spec))
      mark_contested(id);
  renumber_gated(out);
  queues_.watches().end_entry(out);
  for (const auto& tenant : std::exchange(resuming_tenants_, {}))
    if (!paused_tenants_.contains(tenant))
      free_reason({wait_cause::tenant, tenant}, out);
  for (const auto& gate : std::exchange(releasing_gates_, {}))
    if (is_open(gate))
      free_reason({wait_cause::gate, gate}, out);
}

limit_page admission_control::list_limits(const limits_request& x) const {
  std::map<std::string, limit_record> found;
  auto record_of = [&](const std::string& reason) -> limit_record& {
    return found.try_emplace(reason, record_of_limit(reason)).first->second;
  };
  const auto first = x.after < x.prefix ? x.prefix : x.after + '\0';
  for (auto table : {keys::limit_table::queues, keys::limit_table::overrides}) {
    const auto prefix = keys::limits(context_.partition, table);
    const auto last = keys::after_prefix(prefix + x.prefix);
    auto i = context_.base.scan(key_space::state, std::min(prefix + first, last), last);
    for (uint32_t count = 0; i->valid() && count <= x.limit; i->next(), ++count)
      record_of(std::string{i->key().substr(prefix.size())});
  }
  for (const auto* spec : tasks_.running())
    for (const auto& limit : shared_limits_of(*spec)) {
      if (limit.reason < first || !limit.reason.starts_with(x.prefix))
        continue;
      add_stated_number(record_of(limit.reason), {limit.limit, limit.per, 0, 1});
    }
  for (auto i = kept_locks_.lower_bound(first); i != kept_locks_.end() && i->first.starts_with(x.prefix); ++i)
    add_stated_number(record_of(i->first), {1, {}, 0, 1});
  limit_page page;
  page.more = found.size() > x.limit;
  for (auto i = found.begin(); i != found.end() && page.limits.size() < x.limit; ++i) {
    queues_.describe(i->first, i->second, x.limit == 1);
    if (const auto kept = kept_locks_.find(i->first); x.limit == 1 && kept != kept_locks_.end())
      set_keeper(i->second, kept->second);
    usage_.describe(i->first, i->second);
    page.limits.push_back(std::move(i->second));
  }
  return page;
}

std::vector<std::string> admission_control::parked_reasons() const {
  std::vector<std::string> result;
  for (const auto& [reason, count] : parked_.all())
    result.push_back(reason);
  return result;
}

std::vector<std::string> admission_control::free_reasons() const {
  std::vector<std::string> result;
  for (const auto& [key, count] : parked_.all()) {
    const auto [cause, name] = wait_reason::from_text(key);
    if ((cause != wait_cause::gate || is_open(name)) &&
        (cause != wait_cause::tenant || !paused_tenants_.contains(name)))
      result.push_back(key);
  }
  return result;
}

std::vector<std::string> admission_control::closed_gates() const {
  std::vector<std::string> result;
  for (const auto& [name, gate] : gates_)
    if (gate.definition.kind != gate_kind::approval)
      result.push_back(name);
  return result;
}

uint64_t admission_control::awaiting_approval() const {
  uint64_t result = 0;
  for (const auto& [name, gate] : gates_)
    if (const auto count = parked_.all().find(wait_reason{wait_cause::gate, name}.text());
        gate.definition.kind == gate_kind::approval && count != parked_.all().end())
      result += count->second;
  return result;
}

void admission_control::set_gate(const std::string& name, const std::string* value, applied_entry& out) {
  if (value != nullptr)
    declared_gates_.insert(name);
  else
    declared_gates_.erase(name);
  if (auto gate = value ? read_gate(name, *value) : gate_record{}; !gate.open) {
    gate.history.clear();
    gates_.insert_or_assign(name, std::move(gate));
    return;
  }
  gates_.erase(name);
  if (is_open(name))
    free_reason({wait_cause::gate, name}, out);
}

void admission_control::set_tenant(const std::string& fairness_key, bool paused, applied_entry& out) {
  if (paused)
    paused_tenants_.insert(fairness_key);
  else if (paused_tenants_.erase(fairness_key) > 0)
    free_reason({wait_cause::tenant, fairness_key}, out);
}

void admission_control::flush(write_batch& batch, uint64_t number) {
  parked_order_.flush(number);
  for (const auto& prefix : std::exchange(former_positions_, {}))
    batch.erase_range(key_space::state, prefix, keys::after_prefix(prefix));
  parked_.flush(batch);
}

} // namespace overwatch
