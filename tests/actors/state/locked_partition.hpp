#pragma once

#include "messages/lock_order.hpp"
#include "tests/actors/state/steps_fixture.hpp"

#include <set>
#include <string>
#include <vector>

namespace overwatch::test {

/// A partition whose workers and timers a test plays. Each letter of a task's `locks` is an exclusive name.
class locked_partition : public played_partition {
public:
  using played_partition::played_partition;

  static spec_change needs(const std::string& locks, const spec_change& more = {}) {
    return [=](task_spec& x) {
      for (const auto name : locks)
        x.resources.exclusive.emplace_back(1, name);
      if (more)
        more(x);
    };
  }

  task_record record_of(const task_id& id) const { return state->find(id).value(); }

  /// Applies one command, and follows which tasks are unfinished.
  command_result play(command x) {
    const auto entry = apply({std::move(x)});
    for (const auto& change : entry.changes)
      if (is_terminal(change.state.status))
        open.erase(change.spec->id);
      else
        open.insert(change.spec->id);
    return entry.results.at(0);
  }

  task_id add(uint64_t n, const std::string& locks, const spec_change& more = {}) {
    EXPECT_FALSE(play(submit(n, needs(locks, more))).error);
    return id_of(n);
  }

  bool begin(const task_id& id) { return !play(start_command{id, "here", "noop"}).error; }

  failure write(const task_id& id, step_write step) {
    return play(write_steps_request{id, record_of(id).state.fence, {std::move(step)}}).error;
  }

  task_id add_child(const task_id& parent, uint64_t n, const std::string& locks, const spec_change& more = {}) {
    auto step = StepsTest::child(n, needs(locks, [&](task_spec& x) {
                                   x.further.set(parent_task, parent);
                                   if (more)
                                     more(x);
                                 }));
    step.await = false;
    EXPECT_FALSE(write(parent, std::move(step)));
    return id_of(n);
  }

  /// Ends the running attempt. With a `backoff`, the task is retried.
  void end(const task_id& id, violation kind = violation::none, std::optional<milliseconds> backoff = {}) {
    auto x = outcome_of(id, kind);
    if (backoff)
      x.retry_at = time + *backoff;
    EXPECT_FALSE(play(x).error);
  }

  void hand_back(const task_id& id, std::string_view message = {}) {
    auto x = outcome_of(id, violation::exception);
    x.requeue = true;
    x.message = message;
    EXPECT_FALSE(play(x).error);
  }

  /// With `keeps_locks`, it is the backoff of a step.
  void sleep(const task_id& id, milliseconds duration, bool keeps_locks = false) {
    auto step =
      StepsTest::timed(step_kind::sleep, "sleep " + std::to_string(record_of(id).state.fence.attempt), duration);
    step.keep_locks = keeps_locks;
    EXPECT_FALSE(write(id, std::move(step)));
    hand_back(id, suspension_message);
  }

  /// Lets the time pass and the timers fire, and returns the tasks that are in the ready queue.
  std::vector<task_id> ready_after(milliseconds duration = {}) {
    time += duration + milliseconds{1}; // each arrival has put the log's time a microsecond ahead
    for (const auto& id : std::set{open})
      if (const auto due = record_of(id).state.due; due && *due <= time)
        play(promote_command{id});
    std::vector<task_id> result;
    for (const auto& id : open)
      if (const auto x = record_of(id).state; x.status == task_status::queued && x.waits_for.empty())
        result.push_back(id);
    return result;
  }

  std::set<task_id> open;

private:
  finish_command outcome_of(const task_id& id, violation kind) const {
    finish_command x;
    x.id = id;
    x.fence = record_of(id).state.fence;
    x.kind = kind;
    return x;
  }
};

} // namespace overwatch::test
