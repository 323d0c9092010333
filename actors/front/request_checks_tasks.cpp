#include "actors/front/request_checks.hpp"

#include "actors/seams/handler.hpp"
#include "actors/state/values/described_checks.hpp"
#include "actors/state/values/field_checker.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "messages/compensation.hpp"
#include "messages/fields/tables.hpp"
#include "messages/front_bytes.hpp"
#include "messages/owed_database.hpp"
#include "messages/settlement.hpp"
#include "messages/snapshot_scope.hpp"

#include <cmath>

/// The checks of requests about tasks, workflows, steps and workers.
namespace overwatch {

namespace {

constexpr uint32_t max_page_entries = 1'000;
constexpr uint32_t max_events = 4'096;
constexpr milliseconds max_wait{60'000};
constexpr size_t driver_bytes = 128;
constexpr std::array<std::string_view, 2> consistency_names{"current", "local"};
constexpr std::array<std::string_view, 3> retry_mode_names{"single", "bulk", "force"};
constexpr std::array<std::string_view, 5> drive_step_names{"start", "progress", "complete", "fail", "lose"};

field_checker read_at(consistency level) { return field_checker{}.named("/consistency", level, consistency_names); }

failure check_retry_options(const retry_options& x) { return field_checker{}.named("/mode", x.mode, retry_mode_names); }

// CAF cannot encode an infinity, so a request with one must not be forwarded. Other faults get a receipt.
failure check_forwardable(const submission& x) {
  if (!x.spec)
    return {};
  const auto* const message = "is infinite: use a number from 0 to 1";
  return field_checker{}
    .require(!std::isinf(x.spec->retry.jitter), "/retry/jitter", message)
    .require(!std::isinf(x.spec->resources.cpu), "/resources/cpu", message)
    .require(!std::isinf(x.spec->resources.io), "/resources/io", message);
}

failure check_embedded_task(const submission& x) {
  return field_checker{}
    .require(!x.spec || !x.spec->further.get(submit_signal), "/signal",
             "is valid only in a submit, not in a child, a workflow or a template: omit it")
    .part({}, check_forwardable(x))
    .part({}, check_new_task(x));
}

// Any bounds of the creation time are valid: the search saturates them.
failure check_filter(const task_filter& x) {
  return field_checker{}
    .named("/status", x.statuses, task_status_names)
    .named("/priority", x.priorities, priority_names)
    .named("/origin", x.origin, origin_kind_names)
    .text("/search", x.search, max_search_text_bytes);
}

failure check_driven_line(const log_entry& x) {
  return field_checker{}
    .text({}, x.message, task_limits::message_bytes)
    .text({}, x.data, task_limits::message_bytes)
    .part({}, check_log_entry(x));
}

failure check_beat(const attempt_beat& x) {
  return field_checker{}.require(!std::isinf(x.percent.value_or(0)), "/percent", "is infinite: use 0 to 100");
}

failure check_step_name(const std::string& name) {
  if (name.empty())
    return {ec::invalid, "/name", "is empty: use a name of 1 to 256 bytes"};
  return check_text("/name", name, step_limits::name_bytes);
}

failure check_step_extensions(const step_write& x) {
  const auto is_timed = x.kind == step_kind::sleep || x.kind == step_kind::wait;
  if (failure fault = field_checker{}.named("/op", x.operation, step_operation_names))
    return fault;
  if (x.operation == step_operation::cancel && x.kind != step_kind::child)
    return {ec::invalid, "/op", "cancel is valid only for a step of kind child"};
  if (x.kind == step_kind::value && x.operation != step_operation::put)
    return {ec::invalid, "/op", "only put is valid for a step of kind value"};
  if (x.deferred && (x.kind != step_kind::run || x.undo.empty()))
    return {ec::invalid, "/defer", "is valid only for a step of kind run that has an undo"};
  if (x.operation == step_operation::running && x.kind != step_kind::run)
    return {ec::invalid, "/op", "running is valid only for a step of kind run"};
  if (x.refused && (x.kind != step_kind::run || x.error.empty() || x.in_doubt))
    return {ec::invalid, "/refused", "is valid only for a step of kind run that has an error and is not in doubt"};
  if (!x.scope.is_nil() && x.kind != step_kind::run)
    return {ec::invalid, "/scope", "is valid only for a step of kind run"};
  if (x.keep_locks && x.kind != step_kind::sleep)
    return {ec::invalid, "/keep_locks", "is valid only for a step of kind sleep"};
  if (x.operation == step_operation::skip && x.kind != step_kind::undo)
    return {ec::invalid, "/op", "skip is valid only for a step of kind undo"};
  if (x.operation == step_operation::unreached && x.kind > step_kind::child)
    return {ec::invalid, "/op", "unreached is valid only for a step of kind run, sleep, wait or child"};
  const auto is_hook = x.kind == step_kind::rollback && x.name == name_of(x.kind);
  if (x.operation == step_operation::begin && !is_hook && (x.kind != step_kind::run || x.undo.empty()))
    return {ec::invalid, "/op",
            "begin is valid only for a step of kind run that has an undo, or of kind and name rollback"};
  if (x.operation == step_operation::abandon && !is_timed)
    return {ec::invalid, "/op", "abandon is valid only for a step of kind sleep or wait"};
  if (x.kind == step_kind::continuation && (x.name != name_of(x.kind) || !x.result.starts_with('{')))
    return {ec::invalid, "/result",
            "a step of kind continue needs the name \"continue\" and a JSON object as its result"};
  if (const auto& signal = x.signal.empty() ? x.name : x.signal; x.kind == step_kind::wait && signal.contains('\xFF'))
    return {ec::invalid, "/signal", "is not UTF-8: give the signal another name"};
  return check_text("/note", x.note, step_limits::note_bytes);
}

failure check_step_write(const step_write& x) {
  if (x.kind == step_kind::signal || x.kind > step_kind::value)
    return {ec::invalid, "/kind", "is not one of run, sleep, wait, child, undo, mark, continue, rollback, hold, value"};
  if (auto fault = check_step_extensions(x))
    return fault;
  if (x.kind == step_kind::sleep && x.operation == step_operation::put && !x.duration)
    return {ec::invalid, "/duration", "is missing: a sleep step needs a duration"};
  if (x.duration && (x.duration->count() < 0 || *x.duration > step_limits::duration))
    return {ec::invalid, "/duration", std::to_string(x.duration->count()) + " ms is not between 0 and 10 years"};
  if (x.result.size() > task_limits::result_bytes)
    return {ec::too_large, "/result",
            "the result has " + std::to_string(x.result.size()) + " bytes; a step stores at most " +
              std::to_string(task_limits::result_bytes) + ": keep it elsewhere and return its location"};
  if (x.task.spec && (x.kind != step_kind::child || !x.task.payload))
    return {ec::invalid, "/task", "is valid only for a step of kind child, and needs a payload"};
  if (x.task.spec && !x.task.spec->id.is_nil())
    return {ec::invalid, "/task/id", "the step's name identifies a child: omit the id"};
  return field_checker{}
    .part({}, check_step_name(x.name))
    .text("/signal", x.signal, step_limits::name_bytes)
    .text("/undo", x.undo, step_limits::name_bytes)
    .json("/result", x.kind == step_kind::run ? std::string{} : x.result) // a C++ step may return any bytes
    .json("/note", x.note)
    .part("/task", check_embedded_task(x.task));
}

} // namespace

failure check_log_entry(const log_entry& x) {
  return field_checker{}.time("/time", x.time).named("/level", x.level, log_level_names).json("/data", x.data);
}

failure check_template(const submission& task, const std::string& json) {
  field_checker checker;
  if (task.spec)
    checker.part({}, check_fields(fields::task_spec_fields(), *task.spec))
      .require(task.spec->unique_key.empty(), "/unique_key",
               "is set for each task that is created from the template: omit it");
  return checker.part({}, check_embedded_task(task)).json_object({}, json);
}

// -- new tasks -------------------------------------------------------------------

failure check_request(const submit_request& x) { return field_checker{}.each("/tasks", x.tasks, check_forwardable); }

failure check_request(const import_request& x) {
  auto check = [](const imported_task& one) -> failure {
    return field_checker{}
      .part({}, check_forwardable(one.task))
      .require(!std::isinf(one.state.percent), "/progress", "is infinite: use 0 to 100")
      .finite("/usage/cpu_seconds", one.state.usage.cpu_seconds);
  };
  return field_checker{}.each("/tasks", x.tasks, check);
}

failure check_request(const submit_workflow_request& x) {
  auto check = [](const workflow_task& one) -> failure {
    const auto undo = one.task.spec ? one.task.spec->further.get(compensating_task) : std::nullopt;
    return field_checker{}
      .part({}, check_embedded_task(one.task))
      .part("/compensation", check_new_task(undo.value_or(submission{})));
  };
  return field_checker{}.each("/tasks", x.tasks, check);
}

// -- reads -----------------------------------------------------------------------

failure check_request(const get_request& x) { return read_at(x.level); }
failure check_request(const stats_request& x) { return read_at(x.level); }
failure check_request(const type_health_request& x) { return read_at(x.level); }
failure check_request(const worker_versions_request& x) { return read_at(x.level); }
failure check_request(const get_workflow_request& x) { return read_at(x.level); }
failure check_request(const get_key_request& x) { return read_at(x.level); }

failure check_request(const list_workflows_request& x) {
  return read_at(x.level).count("/limit", x.limit, 1, max_page_entries);
}

failure check_request(const list_keys_request& x) {
  return read_at(x.level).count("/limit", x.limit, 1, max_page_entries);
}

failure check_request(const list_request& x) {
  return read_at(x.level).count("/limit", x.limit, 1, max_page_entries).part({}, check_filter(x.filter));
}

failure check_request(const failures_request& x) {
  return read_at(x.level)
    .duration("/scan_time", x.scan_time, {}, failure_limits::scan_time)
    .text("/text", x.text, failure_limits::text_bytes)
    .time("/time", x.time)
    .part({}, check_filter(x.filter));
}

failure check_request(const output_request& x) {
  return field_checker{}.count("/limit", x.limit, 1, output_request::max_limit);
}

failure check_request(const wait_request& x) { return field_checker{}.duration("/limit", x.limit, {}, max_wait); }

failure check_request(const event_request& x) {
  return field_checker{}
    .duration("/wait", x.wait, {}, max_wait)
    .count("/limit", x.limit, 1, max_events)
    .named("/kinds", x.kinds, event_kind_names);
}

// -- changes ---------------------------------------------------------------------

// Over REST, the name of the access key is added to a reason.
failure check_request(const cancel_request& x) {
  return field_checker{}.text("/reason", x.reason, 2 * task_limits::message_bytes);
}

failure check_request(const cancel_workflow_request& x) { return check_request(cancel_request{x.id, x.reason}); }

failure check_request(const retry_task_request& x) { return check_retry_options(x.options); }
failure check_request(const retry_workflow_request& x) { return check_retry_options(x.options); }

failure check_request(const delayed_retry_request& x) {
  return field_checker{}
    .duration("/delay", x.delay, {}, task_limits::max_timeout)
    .part({}, check_retry_options(x.options));
}

failure check_request(const patch_request& x) {
  return field_checker{}
    .named("/priority", x.importance, priority_names)
    .time("/scheduled_at", x.scheduled_at.value_or(std::nullopt))
    .time("/deadline", x.deadline.value_or(std::nullopt))
    .part({}, x.tags ? check_field(*fields::task_spec_fields().find("tags"), &*x.tags, text_encoding::any) : failure{});
}

failure check_request(const rollback_request& x) {
  auto plain = x;
  take_force(plain);
  return field_checker{}
    .text("/by", plain.by, task_limits::label_bytes)
    .text("/reason", x.reason, task_limits::message_bytes);
}

failure check_request(const give_up_undo_request& x) { return check_request(rollback_request{x.id, x.by, x.reason}); }

failure check_request(const approve_request& x) {
  return field_checker{}
    .require(!x.by.empty(), "/by", "must name who makes the request, in 1 to 256 bytes")
    .require(!x.reason.empty(), "/reason", "must give a reason, in 1 to 4096 bytes")
    .text("/gate", x.gate, task_limits::label_bytes)
    .part({}, check_request(rollback_request{x.id, x.by, x.reason}));
}

failure check_request(const drive_request& x) {
  return field_checker{}
    .named("/step", x.step, drive_step_names)
    .finite("/percent", x.percent)
    .text("/driver", x.driver, driver_bytes)
    .text("/message", x.message, task_limits::message_bytes)
    .text("/result", x.result, task_limits::result_bytes)
    .json("/result", x.result)
    .count("/lines", x.lines.size(), 0, attempt_report::max_lines)
    .each("/lines", x.lines, check_driven_line);
}

// -- steps and workers -----------------------------------------------------------

failure check_worker_child(const task_spec& x, const access_limits& limits, const std::set<std::string>& handled) {
  if (limits.task_types.empty() && handled.contains(x.task_type))
    return {ec::invalid, "/task_type",
            "tasks of type " + x.task_type + " run inside the nodes: to submit one, the worker's key must list it"};
  if (has_snapshot_scope(x))
    return {ec::invalid, "/snapshot", "a key with the role worker cannot submit a snapshot scope: omit this field"};
  return {};
}

failure step_failure(const write_steps_request& x, size_t position, const failure& why, const std::string& part) {
  const auto name = front_bytes(x.steps[position].name, step_limits::name_bytes);
  return {why.code, "/steps/" + std::to_string(position) + part + why.field,
          "step \"" + std::string{name} + "\": " + why.message};
}

failure check_request(const write_steps_request& x) {
  if (x.steps.empty() || x.steps.size() > step_limits::writes)
    return {ec::invalid, "/steps",
            "has " + std::to_string(x.steps.size()) + " steps; one request takes 1 to " +
              std::to_string(step_limits::writes)};
  const auto is_report = [&](size_t i) { return x.steps[i].operation == step_operation::running; };
  for (size_t i = 0; i < x.steps.size(); ++i) {
    if (auto fault = check_step_write(x.steps[i]))
      return step_failure(x, i, fault);
    if (is_report(i) != is_report(0))
      return step_failure(x, i, {ec::invalid, "/op", "running cannot be mixed with other operations: send it apart"});
  }
  return {};
}

failure check_request(const signal_request& x) {
  return field_checker{}
    .part({}, check_step_name(x.name))
    .text("/data", x.data, task_limits::result_bytes)
    .json("/data", x.data)
    .text("/message_id", x.message_id, step_limits::name_bytes);
}

failure check_request(const values_request& x) {
  return field_checker{}.text("/name", x.name, step_limits::name_bytes).duration("/wait", x.wait, {}, max_wait);
}

// A refusal would cost the worker all its leases, so the session clamps or drops any other bad value.
failure check_request(const heartbeat_request& x) { return field_checker{}.each("/attempts", x.attempts, check_beat); }
failure check_request(const sync_request& x) { return field_checker{}.each("/running", x.running, check_beat); }

} // namespace overwatch
