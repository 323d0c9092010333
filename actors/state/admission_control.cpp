#include "actors/state/admission_control.hpp"

#include "actors/state/constraint_class.hpp"
#include "actors/state/keys.hpp"
#include "actors/state/stored_gate.hpp"
#include "actors/state/wait_reason.hpp"
#include "messages/codec.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

bool has_scope(const task_spec& spec) { return !spec.snapshot.keys.empty() || !spec.snapshot.files.empty(); }

bool is_in_ready_queue(const task_state& x) { return x.status == task_status::queued && x.waits_for.empty(); }

} // namespace

admission_control::admission_control(partition_context& context, task_table& tasks) : context_{context}, tasks_{tasks} {
  for (const auto* spec : tasks.running()) {
    usage_.hold(*spec);
    scopes_.hold(scopes_of(spec->snapshot));
  }
  for (const auto& id : context.ids_with(keys::prefix(context.partition, 'x')))
    if (auto task = tasks.peek(id))
      scopes_.hold(scopes_of(task->spec->snapshot));
}

// -- queueing and parking ------------------------------------------------------

void admission_control::enqueue(task_entry& x) {
  auto& state = x.state;
  tasks_.set_status(x, task_status::queued);
  state.due.reset();
  if (state.order == 0) {
    const uint8_t rank = context_.format >= ordering_format ? x.spec->further.get(task_rank).value_or(0) : 0;
    state.order =
      ranked_order(rank, context_.format >= turns_format ? 1 : flows_.next_place(*x.spec)); // see `update_turn`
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
  if (!has_limit_queues() || !has_ordered_name(*x.spec) || queues_.has(*x.spec))
    return;
  if (wait_reason::is_ordered(x.state.waits_for)) // it was parked before `queue_format`
    set_waits(x, {});
  queues_.join(*x.spec, *x.state.queued_at - context_.clock().offset, resumes);
}

admission_control::standing admission_control::standing_of(const task_entry& x) {
  if (x.state.order == 0)
    return standing::unnumbered;
  if (is_in_ready_queue(x.state))
    return standing::ready;
  return wait_reason::parks(x.state.waits_for) ? standing::parked : standing::away;
}

// A task that was away is an interrupted attempt or a replacement, and returns to its position.
void admission_control::update_turn(task_entry& x, standing before) {
  using entrance = turn_table::entrance;
  auto& order = x.state.order;
  if (context_.format < turns_format || order == 0)
    return;
  const auto& spec = *x.spec;
  const auto old_place = place_in_order(order);
  auto place = old_place;
  if (!is_in_ready_queue(x.state)) {
    if (before == standing::ready)
      turns_.leave(spec, place, false);
    else if (before == standing::unnumbered)
      place = turns_.earliest_place(spec);
  } else if (before == standing::unnumbered) {
    place = turns_.enter(spec, entrance::direct, place);
  } else if (before != standing::ready) {
    const auto returns = before == standing::away || (queues_.has(spec) && queues_.keeps_position(spec));
    place = turns_.enter(spec, returns ? entrance::returning : entrance::unblocked, place);
  }
  order = order - old_place + place;
}

void admission_control::change_queue(task_entry& x, const task_spec& old) {
  if (context_.format >= turns_format && standing_of(x) == standing::ready)
    turns_.leave(old, place_in_order(x.state.order), false);
  x.state.order = 0;
  if (x.state.status != task_status::queued)
    return;
  enqueue(x);
  update_turn(x, standing::unnumbered);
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
  if (has_ordered_name(next))
    queues_.join(next, *result.queued_at - context_.clock().offset, false,
                 has_same_queue && queues_.has(old) ? &old : nullptr);
  return result;
}

void admission_control::leave_queue(task_entry& x) {
  if (context_.format >= turns_format && standing_of(x) == standing::ready)
    turns_.leave(*x.spec, place_in_order(x.state.order), false);
  set_waits(x, {});
  if (queues_.has(*x.spec))
    queues_.leave(*x.spec, false);
  if (has_limit_queues() && x.state.order != 0)
    flows_.give_back(*x.spec, place_in_order(x.state.order));
}

change_kind admission_control::admit(task_entry& x, applied_entry& out) {
  const auto before = standing_of(x);
  if (auto reason = has_limit_queues() ? blocked_outside_limits(x) : blocked_by(x); !reason.empty()) {
    park(x, std::move(reason), out);
    return change_kind::parked;
  }
  enqueue(x);
  set_waits(x, queues_.has(*x.spec) ? queues_.assign(*x.spec) : std::string{});
  update_turn(x, before);
  return x.state.waits_for.empty() ? change_kind::queued : change_kind::parked;
}

void admission_control::admit_and_report(task_entry& x, task_status before, applied_entry& out) {
  auto kind = admit(x, out);
  tasks_.touch_and_report(kind, x, before, out);
  if (kind == change_kind::parked)
    wake_others(*x.spec, out);
}

void admission_control::set_waits(task_entry& x, std::string reason) {
  auto& waits_for = x.state.waits_for;
  if (waits_for == reason)
    return;
  const auto has_joined = queues_.has(*x.spec);
  if (!wait_reason::is_ordered(waits_for)) {
    parked_.remove(waits_for);
  } else if (!has_joined) {
    parked_.remove(waits_for);
    parked_order_.remove(waits_for, parked_rank(*x.spec, x.state), x.spec->id);
    if (!parked_.has(waits_for))
      parked_order_.forget(waits_for);
    if (has_limit_queues())
      queues_.wake(waits_for);
  }
  waits_for = std::move(reason);
  if (!wait_reason::parks(waits_for) || (has_joined && wait_reason::is_ordered(waits_for)))
    return;
  parked_.add(waits_for);
  if (has_joined)
    queues_.withdraw(*x.spec);
  else if (wait_reason::is_ordered(waits_for))
    parked_order_.add(waits_for, parked_rank(*x.spec, x.state), x.spec->id);
}

bool admission_control::is_parked_at_limit(const task_entry& x) const {
  return has_limit_queues() && wait_reason::is_ordered(x.state.waits_for);
}

void admission_control::change_rank(task_entry& x, priority old_importance, uint64_t old_rank) {
  if (!queues_.has(*x.spec)) {
    if (!wait_reason::is_ordered(x.state.waits_for))
      return;
    parked_order_.remove(x.state.waits_for, old_rank, x.spec->id);
    parked_order_.add(x.state.waits_for, parked_rank(*x.spec, x.state), x.spec->id);
  } else if (old_importance != x.spec->importance) {
    queues_.leave(*x.spec, false);
    queues_.join(*x.spec, *x.state.queued_at - context_.clock().offset, false);
  }
}

void admission_control::report_rate_wait(const task_entry& x, const std::string& reason, applied_entry& out) {
  if (!wait_reason::is(reason, wait_reason::rate))
    return;
  const auto& rate = x.spec->rate; // with capacity, it is parked behind another task
  out.rate_waits.push_back(
    {reason, usage_.capacity_of({reason, rate.limit, rate.per}).next.value_or(context_.now()), rate});
}

void admission_control::park(task_entry& x, std::string reason, applied_entry& out) {
  const auto before = standing_of(x);
  if (wait_reason::is(reason, wait_reason::gate)) {
    tasks_.set_status(x, task_status::pending);
    x.state.due.reset();
  } else {
    enqueue(x);
  }
  if (has_limit_queues() && wait_reason::is_ordered(reason))
    reason = queues_.assign(*x.spec, reason);
  else
    report_rate_wait(x, reason, out);
  set_waits(x, std::move(reason));
  update_turn(x, before);
}

void admission_control::park_queued(task_entry& x, std::string reason, applied_entry& out) {
  park(x, std::move(reason), out);
  tasks_.touch_and_report(change_kind::parked, x, task_status::queued, out);
  wake_others(*x.spec, out);
}

// -- limits --------------------------------------------------------------------

const std::string* admission_control::closed_gate(const task_entry& x) const {
  for (const auto& name : x.spec->required_gates) {
    auto gate = gates_.find(name);
    if (gate == gates_.end())
      continue;
    const auto& approvals = x.state.approvals;
    auto approved = gate->second.definition.kind == gate_kind::approval &&
                    std::any_of(approvals.begin(), approvals.end(), [&](const approval& y) { return y.gate == name; });
    if (!approved)
      return &name;
  }
  return nullptr;
}

std::string admission_control::blocked_outside_limits(const task_entry& x) {
  const auto& spec = *x.spec;
  if (spec.on_closed_gate == gate_policy::wait)
    if (const auto* gate = closed_gate(x))
      return wait_reason::make(wait_reason::gate, *gate);
  if (has_scope(spec) && !scopes_.empty())
    for (const auto& scope : scopes_of(spec.snapshot))
      if (const auto* other = scopes_.overlap(scope))
        return wait_reason::make(wait_reason::snapshot, *other);
  return {};
}

std::string admission_control::blocked_by(const task_entry& x) {
  if (auto reason = blocked_outside_limits(x); !reason.empty())
    return reason;
  for (auto& limit : shared_limits_of(*x.spec))
    if (usage_.capacity_of(limit).free == 0)
      return std::move(limit.reason);
  auto reason = parked_in_front(x);
  return reason.empty() && queues_.has(*x.spec) ? queues_.overtaken_by(*x.spec) : reason;
}

// A name or key that is free, but for which another task has waited longer.
std::string admission_control::parked_in_front(const task_entry& x) {
  const auto& spec = *x.spec;
  if (context_.format < ordering_format || !has_ordered_name(spec))
    return {};
  task_state place;
  place.queued_at = x.state.queued_at.value_or(context_.now());
  auto rank = parked_rank(spec, place);
  for (auto& limit : shared_limits_of(spec))
    if (parked_.has(limit.reason) && parked_order_.has_before(limit.reason, rank, spec.id))
      return std::move(limit.reason);
  return {};
}

void admission_control::start(const task_entry& x) {
  const auto& spec = *x.spec;
  if (context_.format >= reservation_format && queues_.has(spec))
    queues_.reserve_for_overtaken(spec);
  if (context_.format >= turns_format && standing_of(x) == standing::ready)
    turns_.leave(spec, place_in_order(x.state.order), true);
  usage_.start(spec);
  if (has_scope(spec))
    scopes_.hold(scopes_of(spec.snapshot));
  flows_.start(spec, place_in_order(x.state.order));
  if (queues_.has(spec))
    queues_.leave(spec, true);
}

void admission_control::free_reason(const std::string& reason, applied_entry& out) {
  if (parked_.has(reason))
    out.freed.push_back(reason);
}

void admission_control::release(const task_spec& spec, applied_entry& out) {
  usage_.release(spec);
  wake_limits(spec);
  if (!has_limit_queues())
    for (const auto& limit : shared_limits_of(spec))
      if (!limit.is_rate())
        free_reason(limit.reason, out);
  if (has_scope(spec))
    release_scopes(scopes_of(spec.snapshot), out);
}

void admission_control::release_scopes(const std::vector<std::string>& scopes, applied_entry& out) {
  scopes_.release(scopes);
  for (const auto& scope : scopes)
    free_reason(wait_reason::make(wait_reason::snapshot, scope), out);
}

void admission_control::wake_others(const task_spec& spec, applied_entry& out) {
  if (has_limit_queues())
    return;
  for (const auto& limit : shared_limits_of(spec)) {
    if (!out.rate_waits.empty() && out.rate_waits.back().reason == limit.reason &&
        usage_.capacity_of(limit).next == out.rate_waits.back().next)
      continue; // parking the task has just reported it
    if (const auto [free, next] = usage_.capacity_of(limit); free > 0)
      free_reason(limit.reason, out);
    else if (next && parked_.has(limit.reason)) // a new leader has no other way to learn when the next token arrives
      out.rate_waits.push_back({limit.reason, *next, spec.rate});
  }
}

// -- the queues of limits ------------------------------------------------------

void admission_control::resume_at_limit(task_entry& x, applied_entry& out) {
  if (!queues_.has(*x.spec)) {
    admit_and_report(x, x.state.status, out);
    return;
  }
  x.state.due.reset();
  wake_limits(*x.spec);
  tasks_.touch_and_report(change_kind::parked, x, x.state.status, out);
}

void admission_control::recheck(const task_entry& x) {
  if (has_limit_queues() && has_ordered_name(*x.spec))
    queues_.recheck(x.spec->id);
}

void admission_control::wake_limits(const task_spec& spec) {
  if (has_limit_queues())
    for (const auto& limit : shared_limits_of(spec))
      queues_.wake(limit.reason);
}

void admission_control::change_limit(const change_limit_request& x) {
  usage_.change(x);
  const auto reason = reason_of_limit(x.kind, x.key);
  queues_.wake(reason);
  if (context_.format >= turns_format && (x.hold || x.paused.value_or(false)))
    queues_.recheck_offered(reason); // in the ready queue, their positions would grow old
}

void admission_control::readmit(const task_id& id, applied_entry& out) {
  auto* task = tasks_.lookup(id);
  if (!task || task->state.status != task_status::queued)
    return;
  const auto before = task->state.waits_for;
  if (!before.empty() && !wait_reason::is_ordered(before))
    return;
  const auto kind = admit(*task, out);
  tasks_.touch(*task);
  if (task->state.waits_for != before)
    report_change(kind, *task, task_status::queued, out);
}

void admission_control::settle(applied_entry& out) {
  if (!has_limit_queues())
    return;
  auto set_timer = [&](const task_id& id, const shared_limit& limit, timestamp time) {
    auto* task = tasks_.lookup(id);
    invariant(task != nullptr && wait_reason::is_ordered(task->state.waits_for), "a limit's first task is parked");
    if (std::exchange(task->state.due, time) == time)
      return;
    tasks_.touch_and_report(change_kind::parked, *task, task_status::queued, out);
    if (limit.is_rate())
      out.rate_waits.push_back({limit.reason, time, {{}, limit.limit, limit.per}});
  };
  queues_.settle({[&](const task_id& id) { readmit(id, out); }, set_timer});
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
      if (limit.reason < first || !wait_reason::is(limit.reason, x.prefix))
        continue;
      auto& record = record_of(limit.reason);
      ++record.running;
      if (limit.limit > record.limit)
        std::tie(record.limit, record.per) = std::tie(limit.limit, limit.per);
    }
  limit_page page;
  page.more = found.size() > x.limit;
  for (auto i = found.begin(); i != found.end() && page.limits.size() < x.limit; ++i) {
    queues_.describe(i->first, i->second);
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
  for (const auto& [reason, count] : parked_.all())
    if (!wait_reason::is(reason, wait_reason::gate) ||
        gates_.count(wait_reason::name_of(reason, wait_reason::gate)) == 0)
      result.push_back(reason);
  return result;
}

std::vector<std::string> admission_control::closed_gates() const {
  std::vector<std::string> result;
  for (const auto& [name, gate] : gates_)
    if (gate.definition.kind != gate_kind::approval)
      result.push_back(name);
  return result;
}

void admission_control::set_gate(const std::string& name, const std::string* value, applied_entry& out) {
  if (auto gate = value ? read_gate(name, *value) : gate_record{}; !gate.open) {
    gate.history.clear();
    gates_.insert_or_assign(name, std::move(gate));
    return;
  }
  gates_.erase(name);
  free_reason(wait_reason::make(wait_reason::gate, name), out);
}

void admission_control::flush(write_batch& batch, uint64_t number) {
  parked_order_.flush(number);
  flows_.flush(batch);
  parked_.flush(batch);
}

} // namespace overwatch
