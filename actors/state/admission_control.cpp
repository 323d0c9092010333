#include "actors/state/admission_control.hpp"

#include "actors/state/keys.hpp"
#include "actors/state/stored_gate.hpp"
#include "actors/state/wait_reason.hpp"
#include "messages/codec.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

template <class Each>
void for_each_name(const task_spec& spec, Each each) {
  for (const auto& name : spec.resources.exclusive)
    each(wait_reason::make(wait_reason::exclusive, name), uint32_t{1});
  if (!spec.concurrency.key.empty())
    each(wait_reason::make(wait_reason::concurrency, spec.concurrency.key), spec.concurrency.limit);
}

bool has_scope(const task_spec& spec) { return !spec.snapshot.keys.empty() || !spec.snapshot.files.empty(); }

} // namespace

bool has_ordered_name(const task_spec& spec) {
  return !spec.concurrency.key.empty() || !spec.resources.exclusive.empty() || !spec.rate.key.empty();
}

admission_control::admission_control(partition_context& context, task_table& tasks) : context_{context}, tasks_{tasks} {
  for (const auto* spec : tasks.running())
    hold(*spec);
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
    state.order = ranked_order(rank, flows_.next_place(*x.spec));
  }
  if (state.queued_at)
    return;
  state.queued_at = context_.now();
  if (context_.format >= ordering_format && has_ordered_name(*x.spec)) // so the next one has a higher rank
    context_.totals.last_time += std::chrono::microseconds{1};
}

change_kind admission_control::admit(task_entry& x, applied_entry& out) {
  if (auto reason = blocked_by(x); !reason.empty()) {
    park(x, std::move(reason), out);
    return change_kind::parked;
  }
  set_waits(x, {});
  enqueue(x);
  return change_kind::queued;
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
  parked_.remove(waits_for);
  if (wait_reason::is_ordered(waits_for)) {
    parked_order_.remove(waits_for, parked_rank(*x.spec, x.state), x.spec->id);
    if (!parked_.has(waits_for))
      parked_order_.forget(waits_for);
  }
  waits_for = std::move(reason);
  if (wait_reason::parks(waits_for))
    parked_.add(waits_for);
  if (wait_reason::is_ordered(waits_for))
    parked_order_.add(waits_for, parked_rank(*x.spec, x.state), x.spec->id);
}

void admission_control::change_rank(const task_entry& x, uint64_t old_rank) {
  if (!wait_reason::is_ordered(x.state.waits_for))
    return;
  parked_order_.remove(x.state.waits_for, old_rank, x.spec->id);
  parked_order_.add(x.state.waits_for, parked_rank(*x.spec, x.state), x.spec->id);
}

void admission_control::report_rate_wait(const task_entry& x, const std::string& reason, applied_entry& out) {
  if (!wait_reason::is(reason, wait_reason::rate))
    return;
  const auto& limit = x.spec->rate;
  const auto* bucket = rates_.find(limit.key); // none: it is parked behind another task
  auto next = bucket ? std::max(bucket->next_start(limit), context_.steady_now()) : context_.steady_now();
  out.rate_waits.push_back({reason, next + context_.clock().offset, limit});
}

void admission_control::park(task_entry& x, std::string reason, applied_entry& out) {
  if (wait_reason::is(reason, wait_reason::gate)) {
    tasks_.set_status(x, task_status::pending);
    x.state.due.reset();
  } else {
    enqueue(x);
  }
  report_rate_wait(x, reason, out);
  set_waits(x, std::move(reason));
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

std::string admission_control::blocked_by(const task_entry& x) {
  const auto& spec = *x.spec;
  if (spec.on_closed_gate == gate_policy::wait)
    if (const auto* gate = closed_gate(x))
      return wait_reason::make(wait_reason::gate, *gate);
  if (has_scope(spec) && !scopes_.empty())
    for (const auto& scope : scopes_of(spec.snapshot))
      if (const auto* other = scopes_.overlap(scope))
        return wait_reason::make(wait_reason::snapshot, *other);
  std::string result;
  for_each_name(spec, [&](std::string reason, uint32_t limit) {
    if (auto i = held_.find(reason); result.empty() && i != held_.end() && i->second >= limit)
      result = std::move(reason);
  });
  if (result.empty() && !spec.rate.key.empty())
    if (const auto* bucket = rates_.find(spec.rate.key);
        bucket && bucket->next_start(spec.rate) > context_.steady_now())
      result = wait_reason::make(wait_reason::rate, spec.rate.key);
  return result.empty() ? parked_in_front(x) : result;
}

// A name or key that is free, but for which another task has waited longer.
std::string admission_control::parked_in_front(const task_entry& x) {
  const auto& spec = *x.spec;
  if (context_.format < ordering_format || !has_ordered_name(spec))
    return {};
  task_state place;
  place.queued_at = x.state.queued_at.value_or(context_.now());
  auto rank = parked_rank(spec, place);
  std::string result;
  auto check = [&](std::string reason, uint32_t) {
    if (result.empty() && parked_.has(reason) && parked_order_.has_before(reason, rank, spec.id))
      result = std::move(reason);
  };
  for_each_name(spec, check);
  if (!spec.rate.key.empty())
    check(wait_reason::make(wait_reason::rate, spec.rate.key), 0);
  return result;
}

void admission_control::hold(const task_spec& spec) {
  for_each_name(spec, [&](const std::string& reason, uint32_t) { ++held_[reason]; });
  if (has_scope(spec))
    scopes_.hold(scopes_of(spec.snapshot));
}

void admission_control::start(const task_entry& x) {
  const auto& spec = *x.spec;
  hold(spec);
  flows_.start(spec, place_in_order(x.state.order));
  if (spec.rate.key.empty())
    return;
  const auto* found = rates_.find(spec.rate.key);
  auto bucket = found ? *found : rate_bucket{};
  bucket.take(spec.rate, context_.steady_now());
  if (context_.format >= ordering_format)
    bucket.add_start(spec.rate, context_.steady_now());
  rates_.put(spec.rate.key, bucket);
}

void admission_control::free_reason(const std::string& reason, applied_entry& out) {
  if (parked_.has(reason))
    out.freed.push_back(reason);
}

void admission_control::release(const task_spec& spec, applied_entry& out) {
  for_each_name(spec, [&](const std::string& reason, uint32_t) {
    if (auto i = held_.find(reason); i != held_.end() && --i->second == 0)
      held_.erase(i);
    free_reason(reason, out);
  });
  if (has_scope(spec))
    release_scopes(scopes_of(spec.snapshot), out);
}

void admission_control::release_scopes(const std::vector<std::string>& scopes, applied_entry& out) {
  scopes_.release(scopes);
  for (const auto& scope : scopes)
    free_reason(wait_reason::make(wait_reason::snapshot, scope), out);
}

void admission_control::wake_others(const task_spec& spec, applied_entry& out) {
  for_each_name(spec, [&](const std::string& reason, uint32_t limit) {
    if (auto i = held_.find(reason); i == held_.end() || i->second < limit)
      free_reason(reason, out);
  });
  if (spec.rate.key.empty())
    return;
  auto reason = wait_reason::make(wait_reason::rate, spec.rate.key);
  if (const auto* bucket = rates_.find(spec.rate.key);
      !bucket || bucket->next_start(spec.rate) <= context_.steady_now())
    free_reason(reason, out);
  else if (parked_.has(reason)) // a new leader has no other way to learn when the next token arrives
    out.rate_waits.push_back({reason, bucket->next_start(spec.rate) + context_.clock().offset, spec.rate});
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

void admission_control::expire_rate(const std::string& key) {
  if (const auto* bucket = rates_.find(key); bucket && bucket->expires_at() <= context_.steady_now())
    rates_.erase(key);
}

void admission_control::flush(write_batch& batch, uint64_t number) {
  parked_order_.flush(number);
  flows_.flush(batch);
  parked_.flush(batch);
}

} // namespace overwatch
