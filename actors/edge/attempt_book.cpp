#include "actors/edge/attempt_book.hpp"

#include "actors/interfaces/outcome_facts.hpp"
#include "actors/state/documents/edge_documents.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr std::string_view record_prefix = "task/";
constexpr std::chrono::hours keep_failed_rollback{24};

std::string prefix_of_task(const task_id& id) { return std::string{record_prefix} + to_string(id); }

bool share_local_name(const task_spec& x, const task_spec& y) {
  const auto& names = x.resources.exclusive;
  const auto& others = y.resources.exclusive;
  return (!x.snapshot.files.empty() && !y.snapshot.files.empty()) ||
         std::find_first_of(names.begin(), names.end(), others.begin(), others.end()) != names.end();
}

} // namespace

attempt_outcome returned_attempt(const assignment& x) {
  attempt_outcome result;
  result.id = x.task.spec->id;
  result.fence = x.fence;
  result.kind = violation::lost;
  result.requeue = true;
  return result;
}

attempt_book::attempt_book(options x, edge_outbox& outbox, const edge_values& stored)
  : options_{std::move(x)}, outbox_{outbox}, random_{options_.seed} {
  for (const auto& [name, value] : stored)
    if (record one; name.starts_with(record_prefix) && decode(value, one) && one.what.task.spec)
      records_.emplace(name, std::move(one));
}

// An assigned attempt is not started again here, so it needs neither its payload nor its parents.
void attempt_book::store(const std::string& value, const record& x) {
  record stored{
    {x.what.task, x.what.fence, x.what.started_at, {}, x.what.partition}, x.own, x.stage, x.state, x.history};
  if (!x.own)
    stored.what.task.payload = nullptr;
  outbox_.set(value, encode(stored));
}

std::vector<attempt_outcome> attempt_book::interrupted() const {
  std::vector<attempt_outcome> result;
  for (const auto& [value, x] : records_) {
    if (x.stage == phase::ended || (x.own && x.stage == phase::waiting))
      continue;
    auto& outcome = result.emplace_back(returned_attempt(x.what));
    outcome.requeue = x.stage == phase::waiting;
    outcome.message = "the node stopped while the task was running";
  }
  return result;
}

// -- starting ------------------------------------------------------------------

void attempt_book::assign(partition_id partition, assignment x, std::chrono::seconds allowance) {
  x.partition = partition;
  auto value =
    prefix_of_task(x.task.spec->id) + '/' + std::to_string(x.fence.epoch) + '.' + std::to_string(x.fence.attempt);
  if (auto [i, is_new] = records_.try_emplace(value, record{std::move(x)}); is_new) {
    i->second.allowance = allowance;
    store(value, i->second);
  }
}

void attempt_book::submit(submission x, timestamp now) {
  auto value = prefix_of_task(x.spec->id);
  record added{{std::move(x), {}, {}, {}}, true};
  added.state.queued_at = now;
  if (auto [i, is_new] = records_.try_emplace(value, std::move(added)); is_new)
    store(value, i->second);
}

// The cluster keeps the attempts that it assigns apart, but it knows nothing of the node's own.
bool attempt_book::competes(const record& x) const {
  const auto& spec = *x.what.task.spec;
  if (spec.snapshot.files.empty() && spec.resources.exclusive.empty())
    return false;
  return std::ranges::any_of(records_, [&](const auto& entry) {
    const auto& other = entry.second;
    return (other.stage == phase::running || other.stage == phase::restoring) && (x.own || other.own) &&
           share_local_name(spec, *other.what.task.spec);
  });
}

std::vector<assignment> attempt_book::take_startable(timestamp now, const task_filter& is_held) {
  std::vector<assignment> result;
  for (auto& [value, x] : records_) {
    auto& due = x.state.due;
    if (due && (*due <= now || *due - now > 2 * x.what.task.spec->retry.max)) // or the clock went back
      due.reset();
    if (x.stage != phase::waiting || due || (x.own && is_held && is_held(*x.what.task.spec)) || competes(x))
      continue;
    x.stage = phase::running;
    if (x.own) {
      ++x.what.fence.attempt;
      x.what.started_at = now;
    }
    store(value, x);
    result.push_back(x.what);
  }
  return result;
}

std::optional<timestamp> attempt_book::next_due() const {
  std::optional<timestamp> result;
  for (const auto& [value, x] : records_)
    if (x.state.due && (!result || *x.state.due < *result))
      result = x.state.due;
  return result;
}

void attempt_book::cut_off(milliseconds uptime) {
  for (auto& [value, x] : records_)
    if (!x.own && !x.cut_off_at)
      x.cut_off_at = uptime;
}

void attempt_book::hear_from(partition_id partition) {
  for (auto& [value, x] : records_)
    if (x.what.partition == partition)
      x.cut_off_at.reset();
}

std::vector<stop_attempt> attempt_book::unleased(milliseconds uptime) const {
  std::vector<stop_attempt> result;
  for (const auto& [value, x] : records_)
    if (const auto& spec = *x.what.task.spec;
        x.cut_off_at && uptime - *x.cut_off_at >= x.allowance && x.stage < phase::restoring && holds_cluster_name(spec))
      result.push_back({spec.id, x.what.fence, cancellation::cause::shutdown});
  return result;
}

attempt_book::record* attempt_book::find(const task_id& id, const fencing_token& fence) {
  const auto prefix = prefix_of_task(id);
  for (auto i = records_.lower_bound(prefix); i != records_.end() && i->first.starts_with(prefix); ++i)
    if (i->second.what.fence == fence)
      return &i->second;
  return nullptr;
}

// -- output --------------------------------------------------------------------

// Drops the middle of a long output as the cluster would, so that one endless command cannot fill the outbox.
void attempt_book::add_output(output_command x) {
  const auto prefix = prefix_of_task(x.id);
  auto i = records_.lower_bound(prefix);
  while (i != records_.end() && i->first.starts_with(prefix) && i->second.what.fence.attempt != x.attempt)
    ++i;
  if (i == records_.end() || !i->first.starts_with(prefix) || i->second.stage != phase::running)
    return;
  auto& owner = i->second;
  const auto limit = x.limit;
  const auto offset = x.chunk.start.bytes;
  const auto total = x.chunk.end().bytes;
  for (auto& tail = owner.tail; !tail.empty() && !keeps_output(tail.front().second, total, limit); tail.pop_front())
    outbox_.erase(tail.front().first);
  x.chunk.compress();
  const auto id = x.id;
  auto key =
    owner.own
      ? outbox_.hold(id, options_.stamp({edge_entry_kind::run, encode(edge_run_request{{}, {}, {std::move(x)}})}))
      : outbox_.add(
          options_.stamp({edge_entry_kind::result, encode(edge_result{owner.what.partition, {{std::move(x)}}})}));
  if (key && offset >= limit / 2)
    owner.tail.emplace_back(std::move(*key), offset);
}

// -- ending --------------------------------------------------------------------

std::optional<task_record> attempt_book::end(const attempt_outcome& x, const std::optional<restore_reply>& restored,
                                             timestamp now) {
  const auto* found = find(x.id, x.fence);
  if (found == nullptr || found->stage == phase::ended)
    return std::nullopt;
  auto i = records_.lower_bound(prefix_of_task(x.id));
  while (&i->second != found)
    ++i;
  auto& [value, ended] = *i;
  ended.tail.clear();
  if (ended.own)
    return end_own(std::string{value}, ended, x, restored, now);
  edge_result result{ended.what.partition, {{}, {{x}}}, restored};
  result.output.pack_delays();
  auto entry = options_.stamp({edge_entry_kind::result, encode(result)});
  entry.owner = value;
  outbox_.add(entry, true);
  ended.stage = phase::ended;
  ended.what.task.payload = nullptr;
  ended.what.parents.clear();
  store(value, ended);
  return std::nullopt;
}

std::optional<task_record> attempt_book::end_own(const std::string& value, record& x, const attempt_outcome& outcome,
                                                 const std::optional<restore_reply>& restored, timestamp now) {
  const auto& spec = *x.what.task.spec;
  auto& state = x.state;
  state.fence = outcome.fence;
  state.started_at = outcome.started_at.value_or(x.what.started_at);
  state.execution = outcome.execution;
  state.usage = outcome.usage;
  state.percent = outcome.kind == violation::none ? 100 : outcome.percent;
  state.message = outcome.progress;
  state.rollback = !restored         ? rollback_status::none
                   : restored->error ? rollback_status::failed
                   : restored->found ? rollback_status::done
                                     : rollback_status::none;
  state.rollback_message = restored ? restored->error.message : std::string{};
  state.error = {};
  state.status = task_status::completed;
  if (outcome.kind != violation::none || outcome.requeue) {
    using action = attempt_verdict::action;
    auto verdict = decide_attempt(spec, state, facts_of(outcome, true, state.rollback), now, options_.max_lost,
                                  std::uniform_real_distribution<double>{}(random_));
    state.status = verdict.next == action::fail ? task_status::failed : task_status::retrying;
    if (verdict.next != action::requeue) {
      const auto is_lost = outcome.kind == violation::lost || verdict.error.kind == violation::lost;
      state.lost_in_a_row = is_lost ? state.lost_in_a_row + 1 : 0;
      state.failures += is_lost ? 0 : 1;
      state.error = std::move(verdict.error);
      state.due = verdict.retry_at;
    }
  }
  state.node = options_.node;
  state.worker = "edge";
  auto ended = newest_attempt(state);
  ended.finished_at = now;
  ended.execution = state.execution;
  ended.error = state.error;
  ended.next = state.status;
  x.history.add(std::move(ended));
  if (state.status == task_status::retrying) {
    x.stage = phase::waiting;
    store(value, x);
    return std::nullopt;
  }
  if (state.rollback == rollback_status::failed)
    state.snapshot_until = now + keep_failed_rollback;
  else if (state.status == task_status::completed && spec.keep_snapshot.count() > 0)
    state.snapshot_until = now + spec.keep_snapshot;
  return report_own(value, x, outcome.result ? *outcome.result : std::string{}, now);
}

std::vector<task_record> attempt_book::cancel_unwanted(const std::function<std::string_view(const task_spec&)>& why,
                                                       timestamp now) {
  std::vector<task_record> result;
  for (auto i = records_.begin(); i != records_.end();) {
    auto& [value, x] = *i++;
    const auto reason = x.own && x.stage == phase::waiting ? why(*x.what.task.spec) : std::string_view{};
    if (reason.empty())
      continue;
    x.state.status = task_status::cancelled;
    x.state.cancel_requested = true;
    x.state.cancel_reason = reason;
    x.state.node = options_.node;
    x.state.due.reset();
    result.push_back(report_own(std::string{value}, x, {}, now));
  }
  return result;
}

task_record attempt_book::report_own(const std::string& value, record& x, std::string result, timestamp now) {
  auto& state = x.state;
  state.finished_at = now;
  const auto& payload = x.what.task.payload;
  task_record task{*x.what.task.spec, state, payload ? *payload : std::string{}, std::move(result)};
  if (state.fence.attempt > 1)
    task.spec.further.set(past_attempts, x.history);
  auto entry = options_.stamp({edge_entry_kind::run, {}});
  if (task.spec.scheduled_at) // it is on the cluster's clock already, and the server shifts all times
    *task.spec.scheduled_at -= entry.entry.shift;
  entry.entry.body = encode(edge_run_request{{}, task, {}});
  outbox_.add(entry, true);
  outbox_.release(task.spec.id);
  outbox_.set(value, std::nullopt);
  records_.erase(value);
  return task;
}

void attempt_book::forget(const std::string& value) { records_.erase(value); }

std::vector<edge_attempt> attempt_book::assigned() const {
  std::vector<edge_attempt> result;
  for (const auto& [value, x] : records_)
    if (const auto& spec = *x.what.task.spec; !x.own)
      result.push_back({x.what.partition, {spec.id, x.what.fence, x.stage == phase::ended, spec.deadline}});
  return result;
}

std::vector<task_id> attempt_book::own_tasks() const {
  std::vector<task_id> result;
  for (const auto& [value, x] : records_)
    if (x.own)
      result.push_back(x.what.task.spec->id);
  return result;
}

} // namespace overwatch
