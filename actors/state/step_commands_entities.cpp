#include "actors/state/command_replies.hpp"
#include "actors/state/step_commands.hpp"
#include "messages/retry.hpp"

#include <utility>

/// Submits that carry a signal, and the successors of their tasks; see `submit_signal`.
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
  if (!holder)
    steps_.seed_signals(next_id);
  if (steps_.successor_payload(next_id) == nullptr)
    steps_.set_successor_payload(next_id, payload);
  mark_as_owing(*next);
  lifecycle_.update_suspension(*next, out);
  tasks_.edit_spec(x).further.set(signal_successor, next_id);
}

} // namespace overwatch
