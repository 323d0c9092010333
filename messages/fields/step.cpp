#include "messages/fields/tables.hpp"

namespace overwatch::fields {

namespace {

std::optional<uint32_t> position_of_step(const step_record& x) {
  const auto has_one = x.kind == step_kind::signal || x.kind == step_kind::wait || x.kind == step_kind::value;
  return has_one && x.position != 0 ? std::optional{x.position} : std::nullopt;
}

const table<published_value>& published_value_fields() {
  static const auto rows = {
    field<&published_value::name>("name", "The value's name."),
    field<&published_value::value>("value", "Any JSON.").spelled_as(notation::json),
    field<&published_value::version>("version", "Counts the changes of the value."),
    field<&published_value::published_at>("published_at", "Time of the latest change."),
  };
  static const table<published_value> all{"published_value", rows};
  return all;
}

} // namespace

const table<step_record>& step_fields() {
  static const auto rows = {
    field<&step_record::number>("number", "From 1, in the order of the first write."),
    field<&step_record::kind>("kind", "Never `undo` or `hold`, which are only written, or `key`.")
      .one_of(step_kind_names),
    field<&step_record::name>("name", "Unique among the task's steps of this kind, except for signals."),
    field<&step_record::status>(
      "status", "`started`: a `run` step with an undo has begun and has not reported its end, or a `rollback` callback "
                "is registered and has not run. A `cancelled` signal was passed to a successor.")
      .one_of(step_status_names),
    field<&step_record::attempt>("attempt",
                                 "The attempt that wrote it; 0 for a signal, and for a step that a retry took over."),
    field<&step_record::started_at>("started_at", "When it began."),
    field<&step_record::finished_at>("finished_at", "Null until it has ended.").or_null(),
    field<&step_record::until>("until", "The end of a sleep, or the timeout of a wait. For `run`: its function may be "
                                        "running until then, so it must not be undone yet.")
      .if_set(),
    field<&step_record::signal>("signal", "The signal that a wait is for.").if_set(),
    field<&step_record::child>("child", "The task of a `child` step.").if_set(),
    field<&step_record::error>("error", "Why the step or its child failed.").if_set(),
    field<&step_record::undo>("undo", "The name of its undo. A rollback task sees only the undos that it is to run.")
      .if_set(),
    field<&step_record::deferred>("defer", "Its undo is a cleanup, which is owed at every ending.").if_set(),
    field<&step_record::undone_at>("undone_at", "When its undo finished.").if_set(),
    view<position_of_step>(
      "position", "Of a signal among those with its name; for a wait, that of its signal; for a value, its version.")
      .if_set(),
    field<&step_record::message_id>("message_id", "The id that the signal's sender gave.").if_set(),
    field<&step_record::in_doubt>("in_doubt",
                                  "The step has no result, but its effect may have happened, so its undo is owed.")
      .if_set(),
    field<&step_record::undo_skipped>("undo_skipped", "The step has `undone_at`, but its undo did not run.").if_set(),
    field<&step_record::unreached>("unreached", "A handler ended without reaching the step.").if_set(),
    field<&step_record::scope>("scope", "Of the step's idempotency key, if it differs from the page's.").if_set(),
    field<&step_record::refused>("refused", "The step has failed, and none of its stored tries had an effect.")
      .if_set(),
    field<&step_record::is_final>("final", "Whether the handler has moved past this outcome.").if_set(),
    field<&step_record::note>("note", "What the worker library stored with the step.")
      .spelled_as(notation::json)
      .if_set(),
    field<&step_record::result>("result", "The result of the step or its child, or the signal's data.")
      .spelled_as(notation::json),
  };
  static const table<step_record> all{"step", rows};
  return all;
}

const table<step_write>& step_write_fields() {
  static const auto rows = {
    field<&step_write::kind>(
      "kind", "`undo`: a rollback task reports that the `run` step with this name is undone; any attempt may report a "
              "step with `defer`. `mark`: a value for the replay. `continue`, with the name `continue`: the task "
              "starts over with `result` as its payload when this attempt suspends. `rollback`: the attempt's rollback "
              "callback has ended, with `error` if it failed. `hold`: if this attempt fails and is not retried, the "
              "task is held. `value`: publishes `result`; the last write wins. `key` and `signal` cannot be written.")
      .one_of(step_kind_names),
    field<&step_write::name>("name", "Unique among the task's steps of this kind.")
      .bytes(1, step_limits::name_bytes)
      .required(),
    field<&step_write::result>("result", "For `run`, `mark`, `continue` and `value`: any JSON up to 1 MiB.")
      .spelled_as(notation::json),
    field<&step_write::undo>("undo", "For `run`: the name of its undo, for the rollback task. For a new `child`: if "
                                     "set, the child is undone with this task.")
      .bytes(0, step_limits::name_bytes)
      .takes_null(),
    field<&step_write::duration>("duration", "For `sleep`: required. For `wait`: the timeout. For `run`: its function "
                                             "may keep running for this long, which delays its undo.")
      .between(milliseconds{0}, step_limits::duration)
      .takes_null(),
    field<&step_write::signal>("signal", "For `wait`: the signal's name; default: `name`.")
      .bytes(1, step_limits::name_bytes),
    field<&step_write::await>("wait", "For `child`: the attempt waits for the child."),
    field<&step_write::operation>(
      "op", "`begin`: registers the `undo` of a `run` step before its effect, or the `rollback` callback. `update`: "
            "changes only `note`, `final` and the `duration` of a `run` step. `abandon`: cancels a sleep or a wait. "
            "`skip`, for `undo`: the rollback goes on without running it. `unreached`: the handler is about to end "
            "without having reached this step. `cancel`: cancels the task of a `child`. `running`, alone in its "
            "request: the function of a `run` step has been running for `execution_time`; the task lists it in "
            "`running_steps` for 15 s, and nothing is stored.")
      .one_of(step_operation_names),
    field<&step_write::note>("note", "Any JSON up to 4 KiB; it replaces the step's note.").spelled_as(notation::json),
    field<&step_write::is_final>("final", "True: the handler has moved past this outcome, so it stays. False: a retry "
                                          "repeats it. A final `mark` stays even if an earlier step is undone."),
    field<&step_write::in_doubt>("in_doubt", "With `error`: the effect may have happened, so the undo is owed."),
    field<&step_write::scope>("scope", "For `run`: that of its idempotency key, if it differs from the page's.")
      .without_default(),
    field<&step_write::refused>("refused", "With `error`: this try certainly had no effect, so a retry of the task may "
                                           "give the step a new idempotency key."),
    field<&step_write::position>("position", "For `wait`: which signal of that name it takes. Default: the next one.")
      .between(1, UINT32_MAX)
      .without_default(),
    field<&step_write::group>("group",
                              "For an awaited `child`: the task wakes when all children of one group have ended.")
      .between(0, UINT32_MAX),
    field<&step_write::deferred>(
      "defer", "For `run` with `undo`: the undo is a cleanup, which is owed even if the task completes."),
    field<&step_write::keep_locks>(
      "keep_locks",
      "For `sleep`: the task keeps its exclusive names and its concurrency keys with the limit 1 while it waits."),
  };
  static const table<step_write> all{"step_write", rows};
  return all;
}

const table<values_reply>& published_values_fields() {
  static const auto rows = {
    field<&values_reply::id>("id", "The task that has the values."),
    field<&values_reply::status>("status", "Its status.").one_of(task_status_names),
    field<&values_reply::values>("values", "In the order of their first write.").of(published_value_fields()),
  };
  static const table<values_reply> all{"published_values", rows};
  return all;
}

} // namespace overwatch::fields
