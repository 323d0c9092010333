#pragma once

#include "actors/automation/slot_series.hpp"
#include "messages/schedule.hpp"

namespace overwatch {

/// So far back a schedule waits until the clock is where it was.
inline constexpr auto longest_wait_for_clock = std::chrono::minutes{2};

/// What a slot leaves in the record of its schedule, and the task that it makes.

/// The unique key of a slot's task.
std::string slot_key(const std::string& schedule, timestamp slot);

/// The task of `slot`. Its deadline is as far from `now` as the one of the template was when the schedule was put.
submission task_of_slot(const schedule_record& record, timestamp slot, const task_id& id, timestamp now,
                        std::string unique_key);

/// Adds to the history. What is left out again and again is one entry: it shall not drive the rest out. A full history
/// loses its oldest entry that is not one of the `kept_runs`.
void note_slot(schedule_record& record, schedule_slot slot);

/// Also of a slot that waited.
void note_submitted(schedule_record& record, timestamp slot, const task_id& id);

/// The task was not accepted.
void note_refusal(schedule_record& record, task_id id, const std::string& why);

/// The slots that wait shall not any more.
void skip_queued(schedule_record& record);

/// The entry that has this task, or null.
schedule_slot* slot_of(schedule_record& record, const task_id& id);

/// Takes back what a clock that was ahead has handled, so that the slots from `now` on come. One that it was ahead of
/// by little is waited for, little for this schedule too: no slot shall come twice.
void take_back(schedule_record& record, timestamp now);

/// Sets `next` after what is handled; none while it is paused.
void set_next(schedule_record& record, const slot_series& slots);

/// A due run treats such a run as an earlier one.
bool has_unfinished_manual_run(const std::vector<schedule_slot>& history);

/// Lets a manual run wait until the runs that have no outcome in the history have ended in any way.
void start_after_runs(task_spec& manual, const std::vector<schedule_slot>& history);

} // namespace overwatch
