#include "actors/state/values/format.hpp"
#include "actors/state/tasks/step_table.hpp"
#include "messages/fnv1a.hpp"

#include <algorithm>
#include <utility>

/// The queues of signals. The index by name lists a queue in order, and each wait names its position in it.
namespace overwatch {

namespace {

// Some clients send no body for a signal without data, and others send `null`.
std::string_view comparable_signal_data(const std::string& data) {
  return data.empty() ? std::string_view{"null"} : std::string_view{data};
}

// Lists the signals that may have this data or message id. FNV-1a, because every replica must compute the same key.
std::string signal_content_key(const task_id& id, const std::string& name, const std::string& content) {
  auto key = row_name(id) + 'm' + name;
  keys::append_u64(key, fnv1a{}.add(comparable_signal_data(content)).value());
  return key;
}

// Names the wait that most recently took a signal of this name.
std::string signal_taker_key(const task_id& id, const std::string& name) { return row_name(id) + 't' + name; }

// Has the highest position that a wait has taken from the queue of this name.
std::string taken_position_key(const task_id& id, const std::string& name) { return row_name(id) + 'n' + name; }

std::string delivered_message_key(const task_id& id, const delivered_message& x) {
  return row_name(id) + 'd' + encode(x);
}

// A task has two rings with consecutive slots: one of message ids, and one of the names of dropped values.
struct message_ring {
  uint64_t step_summary::*count; // of all that it ever got
  uint32_t first_slot;

  // Of the entry that was remembered after `others`.
  uint32_t slot(uint64_t others) const { return first_slot + static_cast<uint32_t>(others % step_limits::message_ids); }
};
constexpr message_ring ring_of_ids{&step_summary::message_ids, 0};
constexpr message_ring ring_of_values{&step_summary::dropped_values, step_limits::message_ids};

// The occupied slots of both rings, each from its oldest entry.
std::vector<uint32_t> message_slots(const step_summary* all) {
  std::vector<uint32_t> slots;
  for (const auto& ring : {ring_of_ids, ring_of_values}) {
    const auto count = all != nullptr ? all->*ring.count : 0;
    for (auto i = count - std::min<uint64_t>(count, step_limits::message_ids); i < count; ++i)
      slots.push_back(ring.slot(i));
  }
  return slots;
}

// The signal arrived after `attempt`, or a later one, had asked for it.
bool has_undelivered_signal(const stored_step& x, uint32_t attempt) {
  return x.record.kind == step_kind::wait && x.record.status == step_status::completed && x.awaited_in != 0 &&
         x.awaited_in >= attempt;
}

} // namespace

const stored_step* step_table::find_signal(const task_id& id, const std::string& name, uint32_t position) {
  const auto* queue = indexes_.find(step_name_key(id, step_kind::signal, name));
  if (queue == nullptr || position == 0 || position > queue->values.size())
    return nullptr;
  return &at(id, queue->values[position - 1]);
}

// Before `signal_ids_format`, a signal without an id repeats one with the same data.
bool step_table::has_signal(const signal_request& x) {
  if (x.message_id.empty() && context_.format >= signal_ids_format)
    return false;
  if (!x.message_id.empty() && indexes_.find(delivered_message_key(x.id, {x.name, x.message_id})) != nullptr)
    return true;
  const auto* first = find_signal(x.id, x.name, 1);
  if (first == nullptr || context_.format < replay_format)
    return first != nullptr;
  const auto repeats = [&](uint32_t number) {
    const auto& earlier = at(x.id, number).record;
    return x.message_id.empty() ? comparable_signal_data(earlier.result) == comparable_signal_data(x.data)
                                : earlier.message_id == x.message_id;
  };
  if (repeats(first->record.number)) // an earlier format may have stored it without an index
    return true;
  const auto* similar = indexes_.find(signal_content_key(x.id, x.name, x.message_id.empty() ? x.data : x.message_id));
  return similar != nullptr && std::ranges::any_of(similar->values, repeats);
}

void step_table::add_signal(const signal_request& x) {
  stored_step step;
  step.due = context_.steady_now();
  auto& record = step.record;
  record.kind = step_kind::signal;
  record.name = x.name;
  record.status = step_status::completed;
  record.started_at = context_.now();
  record.finished_at = context_.now();
  record.result = x.data;
  record.message_id = x.message_id;
  if (const auto* queue = indexes_.find(step_name_key(x.id, step_kind::signal, x.name)))
    record.position = static_cast<uint32_t>(queue->values.size()) + 1;
  append(x.id, std::move(step));
  edit_summary(x.id).seeded_signals = 0;
}

std::vector<uint32_t> step_table::untaken_signals(const task_id& id, uint32_t attempt) {
  const auto* all = summary(id);
  std::vector<uint32_t> result;
  std::map<std::string, uint32_t> delivered;
  for (uint32_t number = 1; all != nullptr && all->signals > 0 && number <= all->count; ++number) {
    const auto& step = at(id, number);
    const auto& x = step.record;
    if (x.status != step_status::completed)
      continue;
    if (x.kind == step_kind::signal)
      result.push_back(number);
    else if (x.kind == step_kind::wait && !has_undelivered_signal(step, attempt))
      delivered[x.signal] = std::max(delivered[x.signal], x.position);
  }
  const auto is_delivered = [&](uint32_t number) {
    const auto& x = at(id, number).record;
    return x.position <= delivered[x.name];
  };
  std::erase_if(result, is_delivered);
  return result;
}

void step_table::give_up_signals(const task_id& id, uint32_t attempt, const std::vector<uint32_t>& numbers) {
  for (const auto number : numbers)
    edit(id, number).record.status = step_status::cancelled;
  for (uint32_t number = summary(id)->count; number > 0; --number)
    if (has_undelivered_signal(at(id, number), attempt))
      edit(id, number).record.status = step_status::cancelled;
}

// The later signals move up, so positions stay dense. The record stays, with its data and without a position.
bool step_table::set_signal_aside(const task_id& id, uint32_t number) {
  const auto signal = at(id, number).record;
  std::vector<uint32_t> takers;
  for (uint32_t other = 1; other <= summary(id)->count; ++other) {
    const auto& x = at(id, other).record;
    if (x.kind != step_kind::wait || x.signal != signal.name ||
        (x.status != step_status::completed && x.status != step_status::waiting))
      continue;
    if (x.position > signal.position)
      return false;
    if (x.position == signal.position)
      takers.push_back(other);
  }
  for (const auto taker : takers) {
    auto& wait = edit(id, taker).record;
    wait.status = step_status::waiting;
    wait.finished_at.reset();
  }
  auto& queue = indexes_.edit(step_name_key(id, step_kind::signal, signal.name)).values;
  std::erase(queue, number);
  for (auto position = signal.position; position <= queue.size(); ++position)
    edit(id, queue[position - 1]).record.position = position;
  auto& record = edit(id, number).record;
  record.status = step_status::cancelled;
  record.position = 0;
  if (!signal.message_id.empty())
    remember_message(id, {signal.name, signal.message_id});
  return true;
}

// The waits that lose a race are cancelled.
bool step_table::has_handled_signal(const task_id& id) {
  const auto* all = summary(id);
  auto has_taken = false;
  for (uint32_t number = 1; all != nullptr && number <= all->count; ++number) {
    const auto& x = at(id, number).record;
    if (x.kind != step_kind::wait || x.status == step_status::cancelled)
      continue;
    if (has_taken)
      return true;
    has_taken = x.status == step_status::completed;
  }
  return false;
}

void step_table::keep_failed_signal(const task_id& id) {
  for (auto number = summary(id)->count; number > 0; --number)
    if (const auto& x = at(id, number).record; x.kind == step_kind::wait && x.status == step_status::completed) {
      if (const auto* signal = find_signal(id, x.signal, x.position))
        edit_summary(id).failed_signal = signal->record.number;
      return;
    }
}

bool step_table::has_failed_on(const task_id& id, const std::string& message_id) const {
  const auto signal = steps_.peek(step_key(id, peek_summary(id).failed_signal));
  return signal && signal->record.message_id == message_id;
}

// Most tasks never reach the limit, so the count begins there, with one pass over the steps.
uint32_t step_table::queued_signals(const task_id& id) {
  const auto& all = *summary(id);
  if (!all.taken_signals && all.signals >= step_limits::signals && context_.format >= entity_format) {
    edit_summary(id).taken_signals = 0;
    for (uint32_t number = 1; number <= all.count; ++number)
      if (const auto& x = at(id, number).record; x.kind == step_kind::wait && x.status == step_status::completed)
        count_taken_signals(id, x);
  }
  return all.signals - std::min(all.signals, all.taken_signals.value_or(0));
}

void step_table::count_taken_signals(const task_id& id, const step_record& wait) {
  const auto key = taken_position_key(id, wait.signal);
  const auto* taken = indexes_.find(key);
  if (const auto before = taken != nullptr ? taken->values.front() : 0; wait.position > before) {
    *edit_summary(id).taken_signals += wait.position - before;
    indexes_.put(key, {{wait.position}});
  }
}

const std::string* step_table::successor_payload(const task_id& id) {
  const auto* found = successor_payloads_.find(row_name(id));
  return found != nullptr ? &found->json : nullptr;
}

void step_table::set_successor_payload(const task_id& id, const std::string& payload) {
  if (const auto* known = successor_payload(id); known != nullptr && *known == payload)
    return;
  successor_payloads_.put(row_name(id), {payload});
  context_.dirty_bytes += payload.size();
}

void step_table::index_signals(const task_id& id, const step_record& x) {
  if (context_.format < replay_format || x.status != step_status::completed)
    return;
  if (x.kind == step_kind::wait)
    indexes_.put(signal_taker_key(id, x.signal), {{x.number}});
  if (x.kind == step_kind::wait && summary(id)->taken_signals)
    count_taken_signals(id, x);
  if (x.kind != step_kind::signal)
    return;
  if (context_.format < signal_ids_format)
    indexes_.edit(signal_content_key(id, x.name, x.result)).values.push_back(x.number);
  if (!x.message_id.empty())
    indexes_.edit(signal_content_key(id, x.name, x.message_id)).values.push_back(x.number);
}

void step_table::erase_signal_indexes(const task_id& id, const step_record& x) {
  if (context_.format < replay_format || x.kind != step_kind::signal)
    return;
  indexes_.erase(signal_taker_key(id, x.name));
  if (summary(id)->taken_signals)
    indexes_.erase(taken_position_key(id, x.name));
  indexes_.erase(signal_content_key(id, x.name, x.result));
  indexes_.erase(signal_content_key(id, x.name, x.message_id));
}

// For a worker that names no position. Its concurrent waits arrive one after the other, so a wait that directly follows
// another one of the same attempt shares its signal, unless the next signal is there.
uint32_t step_table::choose_position(const task_id& id, uint32_t attempt, const std::string& signal) {
  if (context_.format < replay_format)
    return 1;
  const auto* taker = indexes_.find(signal_taker_key(id, signal));
  const auto* latest = taker != nullptr ? &at(id, taker->values.front()) : find(id, step_kind::wait, signal);
  if (latest == nullptr || latest->record.status != step_status::completed || latest->record.signal != signal)
    return 1;
  const auto taken = latest->record.position;
  const auto may_be_concurrent =
    latest->record.attempt == attempt && at(id, summary(id)->count).record.kind == step_kind::wait;
  return may_be_concurrent && find_signal(id, signal, taken + 1) == nullptr ? taken : taken + 1;
}

void step_table::remember_message(const task_id& id, const delivered_message& x) {
  const auto& ring = x.dropped_value.empty() ? ring_of_ids : ring_of_values;
  const auto key = step_key(id, ring.slot((edit_summary(id).*ring.count)++));
  if (const auto* oldest = messages_.find(key))
    indexes_.erase(delivered_message_key(id, *oldest));
  messages_.put(key, x);
  indexes_.put(delivered_message_key(id, x), {});
  context_.dirty_bytes += 2 * (key.size() + x.name.size() + x.message_id.size() + x.dropped_value.size());
}

bool step_table::has_dropped_value(const task_id& id, const std::string& name) const {
  return indexes_.peek(delivered_message_key(id, {{}, {}, name})).has_value();
}

void step_table::copy_messages(const task_id& from, const task_id& to) {
  for (const auto slot : message_slots(summary(from)))
    if (const auto message = messages_.peek(step_key(from, slot)))
      remember_message(to, *message);
}

void step_table::erase_messages(const task_id& id) {
  for (const auto slot : message_slots(summary(id))) {
    const auto key = step_key(id, slot);
    if (const auto* message = messages_.find(key))
      indexes_.erase(delivered_message_key(id, *message));
    messages_.erase(key);
  }
}

std::optional<std::string> step_table::start_over(const task_id& id, uint32_t attempt) {
  const auto* continuation = find(id, step_kind::continuation, std::string{name_of(step_kind::continuation)});
  if (continuation == nullptr || continuation->record.attempt != attempt)
    return std::nullopt;
  auto payload = continuation->record.result;
  const auto old = *summary(id);
  std::map<std::string, uint32_t> delivered;
  std::vector<stored_step> signals;
  std::vector<stored_step> published;
  for (uint32_t number = 1; number <= summary(id)->count; ++number) {
    const auto& step = at(id, number);
    if (step.record.kind == step_kind::signal)
      signals.push_back(step);
    else if (step.record.kind == step_kind::value && step.record.status != step_status::cancelled)
      published.push_back(step);
    else if (step.record.kind == step_kind::wait && step.record.status == step_status::completed &&
             !has_undelivered_signal(step, attempt))
      delivered[step.record.signal] = std::max(delivered[step.record.signal], step.record.position);
  }
  erase_steps(id);
  auto& all = edit_summary(id);
  all.message_ids = old.message_ids;
  all.dropped_values = old.dropped_values;
  all.seeded_signals = old.seeded_signals;
  all.continuing_attempt = context_.format >= entity_format ? attempt : 0;
  for (auto& value : published)
    append(id, std::move(value));
  all.scope = task_id_generator{old.scope.high ^ old.scope.low ^ attempt}.next(context_.now(), context_.partition);
  for (auto& signal : signals)
    if (const auto count = delivered[signal.record.name]; signal.record.position > count) {
      signal.record.position -= count;
      append(id, std::move(signal));
    } else if (context_.format >= held_format && !signal.record.message_id.empty()) {
      remember_message(id, {signal.record.name, signal.record.message_id});
    }
  return payload;
}

} // namespace overwatch
