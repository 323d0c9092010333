#include "actors/state/log/command_replies.hpp"
#include "actors/state/steps/step_commands.hpp"
#include "messages/retry.hpp"

#include <set>
#include <utility>

/// Submits that carry a signal, the successors of their tasks, and the values with which those reply; see
/// `submit_signal`.
namespace overwatch {

namespace {

// An access key that may submit the one may signal the other.
bool is_same_entity(const task_spec& x, const task_spec& y) {
  return x.task_type == y.task_type && x.subsystem == y.subsystem;
}

failure check_signal_receiver(const task_spec& x, const task_entry* holder) {
  if (holder == nullptr || is_terminal(holder->state.status))
    return {ec::conflict, "/unique_key",
            "a finished task keeps the unique key " + x.unique_key +
              " for its `unique_for`, so no task can take the signal: use another key"};
  if (!is_same_entity(x, *holder->spec))
    return {ec::conflict, "/unique_key",
            "a task of another type or subsystem holds the unique key " + x.unique_key + ": use another key"};
  return {};
}

} // namespace

command_result step_commands::submit_or_signal(const submit_command& x, submitted_signal signal, applied_entry& out) {
  auto spec = std::make_shared<task_spec>(*x.task.spec);
  spec->further.erase(submit_signal.number);
  if (signal.message_id.empty())
    signal.message_id = to_string(spec->id);
  auto& keys = lifecycle_.unique_keys();
  const auto earlier = keys.receiver_of(spec->unique_key, signal);
  if (const auto* same_id = x.check_id && !earlier ? tasks_.lookup(spec->id) : nullptr) {
    if (!steps_.has_signal({spec->id, signal.name, signal.data, {}, signal.message_id}))
      return refused(spec->id, {ec::conflict, "/id",
                                "task " + to_string(spec->id) +
                                  " exists and does not have this signal: give each submit its own id"});
    return accepted(spec->id, same_id->state.status, true);
  }
  if (earlier) {
    const auto* receiver = tasks_.lookup(*earlier);
    if (receiver != nullptr && !is_same_entity(*spec, *receiver->spec))
      return refused(spec->id, check_signal_receiver(*spec, receiver));
    return accepted(*earlier, receiver != nullptr ? receiver->state.status : task_status::completed, true);
  }
  auto added = lifecycle_.add_task({spec, x.task.payload}, false, out);
  if (added.error)
    return added;
  auto* receiver = tasks_.lookup(added.id);
  const signal_request request{added.id, signal.name, signal.data, {}, signal.message_id};
  if (added.existing) {
    if (auto fault = check_signal_receiver(*spec, receiver))
      return refused(spec->id, std::move(fault));
    if (auto sent = run(request, *receiver, out); sent.error)
      return refused(spec->id, {sent.error.code, "/signal", std::move(sent.error.message)});
    // A holder that was submitted without a signal has not stored the choice `fail`.
    if (const auto policy = spec->further.get(on_exhausted);
        policy && context_.format >= entity_format && !receiver->spec->further.get(on_exhausted))
      tasks_.edit_spec(*receiver).further.set(on_exhausted, *policy);
  } else { // even if a dependency has failed it at once: it then lists the signal
    steps_.add_signal(request);
    steps_.seed_signals(added.id);
    mark_as_owing(*receiver);
  }
  steps_.set_successor_payload(added.id, *x.task.payload);
  keys.remember_receiver(spec->unique_key, signal, added.id);
  return accepted(added.id, receiver->state.status, added.existing);
}

// A task that has only the signals that it was created with would pass them on forever.
void step_commands::start_successor(task_entry& x, applied_entry& out) {
  const auto ended = x.spec;
  const auto id = ended->id;
  const auto* entity_payload = ended->unique_key.empty() ? nullptr : steps_.successor_payload(id);
  if (entity_payload == nullptr || (x.state.status == task_status::cancelled && !ended->further.get(replaced_by)))
    return;
  const auto payload = *entity_payload;
  auto left = steps_.untaken_signals(id, last_full_replay(x));
  auto holder = lifecycle_.unique_keys().holder_of(ended->unique_key);
  if (holder == id)
    holder.reset();
  if (left.empty() || (!holder && left.size() == steps_.summary(id)->seeded_signals))
    return;
  if (!holder) {
    auto spec = spec_for_retry(*ended, context_.now());
    spec.id = tasks_.unused_id(task_id_generator{id.high + id.low}.next(context_.now(), context_.partition));
    spec.depends_on.clear();
    spec.unique_for.reset();
    spec.cache = {};
    lifecycle_.release_unique_key(*ended);
    lifecycle_.add_successor(*ended, spec, payload, out);
  }
  const auto next_id = lifecycle_.unique_keys().holder_of(ended->unique_key).value_or(task_id{});
  auto* next = tasks_.lookup(next_id);
  if (check_signal_receiver(*ended, next) || next->state.cancel_requested)
    return;
  size_t passed = 0;
  for (; passed < left.size(); ++passed) { // what finds no room stays listed
    const auto signal = steps_.at(id, left[passed]).record;
    if (steps_.check_room(next_id, step_kind::signal, signal.result.size()))
      break;
    steps_.add_signal({next_id, signal.name, signal.result, {}, signal.message_id});
  }
  if (passed == 0)
    return;
  left.resize(passed);
  steps_.give_up_signals(id, last_full_replay(x), left);
  // From `step_keys_format` on, `begin_settlement` does this for every failed task of an entity.
  if (x.state.status == task_status::failed && context_.format >= entity_format && context_.format < step_keys_format)
    steps_.keep_failed_signal(id);
  if (!holder)
    steps_.seed_signals(next_id);
  if (steps_.successor_payload(next_id) == nullptr)
    steps_.set_successor_payload(next_id, payload);
  mark_as_owing(*next);
  lifecycle_.update_suspension(*next, out);
  tasks_.edit_spec(x).further.set(signal_successor, next_id);
}

// A holder that is being cancelled gives way to the retry.
failure step_commands::check_key_allows_retry(const task_entry& x) {
  const auto& spec = *x.spec;
  if (auto fault = lifecycle_.check_key_holder(spec))
    return fault;
  const auto id = context_.format >= entity_format ? lifecycle_.unique_keys().holder_of(spec.unique_key) : std::nullopt;
  const auto* holder = id && *id != spec.id ? tasks_.lookup(*id) : nullptr;
  if (holder == nullptr || holder->state.cancel_requested || steps_.successor_payload(spec.id) == nullptr)
    return {};
  return {ec::conflict, "/unique_key",
          "task " + to_string(*id) + " now holds the unique key " + spec.unique_key + " of task " + to_string(spec.id) +
            ": retry when that task has ended, or send the message again with a new message id"};
}

// Retention may have deleted the successor, which completed, before a task that failed. The chain then goes on at the
// holder of the key.
std::optional<task_entry> step_commands::peek_successor(const task_spec& x) const {
  const auto id = x.further.get(signal_successor);
  if (!id)
    return std::nullopt;
  if (auto next = tasks_.peek(*id))
    return next;
  const auto holder = lifecycle_.unique_keys().peek_holder(x.unique_key);
  auto next = holder ? tasks_.peek(*holder) : std::nullopt;
  return next && is_same_entity(x, *next->spec) ? next : std::nullopt;
}

// A failed task can have both a retry, which has its last message, and a successor, which has the later ones. If no
// task has the value, the reply describes the one that may yet publish it, or else the last that did not complete.
caf::expected<values_reply> step_commands::values(const values_request& x) const {
  const auto first = tasks_.peek(x.id);
  if (!first)
    return make_error(no_such_task(x.id));
  std::deque<task_entry> open{*first};
  std::set<task_id> seen;
  std::optional<values_reply> best;
  // Each task of a chain takes a signal, so a message passes no more tasks than a queue has places.
  while (!open.empty() && seen.size() <= step_limits::signals) {
    const auto task = std::move(open.front());
    open.pop_front();
    const auto id = task.spec->id;
    const auto status = task.state.status;
    if (!seen.insert(id).second)
      continue;
    if (!x.name.empty() && status == task_status::failed && steps_.has_failed_on(id, x.name)) {
      open.clear(); // the value is the reply to a message that only a retry of this task gets
      best.reset();
    } else if (auto next = x.name.empty() ? std::nullopt : peek_successor(*task.spec)) {
      open.push_back(std::move(*next));
    }
    const auto link = status != task_status::completed ? task.spec->further.get(retried_by) : std::nullopt;
    if (auto retry = link ? tasks_.peek(link->id) : std::nullopt) {
      open.push_front(std::move(*retry));
      continue;
    }
    values_reply reply{id, status, steps_.values(id, x)};
    if (x.name.empty() || !reply.values.empty() || (x.after > 0 && !steps_.values(id, {id, x.name}).empty()))
      return reply;
    if (steps_.has_dropped_value(id, x.name))
      return make_error(ec::not_found,
                        "the value \"" + x.name + "\" of task " + to_string(id) +
                          " was dropped to make room for newer ones: read a value sooner after it is published",
                        "/name");
    if (!best || best->status == task_status::completed ||
        (is_terminal(best->status) && status != task_status::completed))
      best = std::move(reply);
  }
  return best.value_or(values_reply{x.id, first->state.status});
}

} // namespace overwatch
