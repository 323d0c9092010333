#include "http/compat/heady/live_tasks.hpp"

#include "http/compat/heady/json.hpp"
#include "http/json/json_text.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

namespace overwatch::http::heady {

namespace {

bool is_live(event_kind x) { return x == event_kind::task_progress || x == event_kind::task_log; }

// How far a task has come: attempts, and within one the steps in their order.
std::pair<uint32_t, int> stage_of(uint32_t attempt, task_status status) {
  switch (status) {
  case task_status::pending:
    return {attempt, 0};
  case task_status::running:
    return {attempt, 1};
  case task_status::retrying:
    return {attempt, 2};
  case task_status::queued:
    return {attempt, 3};
  default:
    return {attempt, 4};
  }
}

// Progress and lines of the log come from another node on a way of their own: before the start of their attempt, or
// behind its end.
bool is_late(const event& x, const task_state& known) {
  return is_live(x.kind) && stage_of(x.attempt, task_status::running) < stage_of(known.fence.attempt, known.status);
}

bool is_news(const event& x, const task_state& known) {
  if (x.kind == event_kind::task_created)
    return false;
  if (x.kind == event_kind::task_progress)
    return !is_late(x, known);
  return x.kind == event_kind::task_log || x.kind == event_kind::task_changed ||
         stage_of(known.fence.attempt, known.status) < stage_of(x.attempt, x.status);
}

// What the status was before an event of a task that was not watched.
task_status status_before(const event& x) {
  switch (x.kind) {
  case event_kind::task_created:
  case event_kind::task_queued:
    return task_status::pending;
  case event_kind::task_started:
    return task_status::queued;
  default:
    return x.attempt > 0 ? task_status::running : task_status::queued;
  }
}

// Takes back what had not happened yet when the status was this one.
void take_back(task_state& state, task_status status) {
  if (!is_terminal(status)) {
    state.finished_at.reset();
    state.execution.reset();
    state.error = {};
    state.cancel_reason.clear();
  }
  if (status == task_status::pending || status == task_status::queued)
    state.started_at.reset();
  state.status = status;
}

void follow(task_state& state, const event& x) {
  if (is_late(x, state))
    return;
  state.percent = x.percent;
  if (is_live(x.kind)) {
    if (x.kind == event_kind::task_progress)
      state.message = x.message;
    return;
  }
  state.fence.attempt = x.attempt;
  take_back(state, x.status);
  if (x.kind == event_kind::task_started)
    state.started_at = x.time;
  if (!is_terminal(x.status))
    return;
  state.finished_at = x.time;
  state.error = x.error;
  if (x.execution_time)
    state.execution = std::chrono::microseconds{static_cast<int64_t>(*x.execution_time * 1e6)};
  if (x.status == task_status::cancelled)
    state.cancel_reason = x.message;
}

void drop_large(std::string& json) {
  if (json.size() > live_tasks::max_shown_bytes)
    json.clear();
}

bool same_line(const log_entry& x, const event& y) { return x.time == y.time && x.message == y.message; }

// The log as it was asked for may be older than the lines that events brought.
void renew(std::vector<log_entry>& log, const std::vector<log_entry>& found) {
  if (!found.empty() && (log.empty() || log.back().time < found.back().time))
    log = found;
}

// The line of an event, as the log has it when it is there already: only the log knows its data.
log_entry add_line(std::vector<log_entry>& log, const event& x) {
  auto found = std::find_if(log.rbegin(), log.rend(), [&](const log_entry& line) { return same_line(line, x); });
  return found != log.rend() ? *found : log.emplace_back(log_entry{x.time, x.level, 0, x.attempt, x.message, {}});
}

void keep_newest(std::vector<log_entry>& log, size_t count) {
  if (log.size() > count)
    log.erase(log.begin(), log.end() - static_cast<std::ptrdiff_t>(count));
}

std::string about(const live_task& x, const std::function<void(object_writer&)>& add = {}) {
  std::string out;
  object_writer json{out};
  json.text("taskId", to_string(x.task.spec.id));
  if (add)
    add(json);
  append_execution(json.member("execution"), x.task, x.log);
  json.close();
  return out;
}

live_message status_message(const live_task& x, std::string_view old) {
  return {"task:status",
          about(x, [&](object_writer& json) { json.text("status", word_of(x.task)).text("oldStatus", old); })};
}

live_message progress_message(const live_task& x, const event& what) {
  return {"task:progress", about(x, [&](object_writer& json) {
            append_plain_number(json.member("progress"), what.percent);
            if (!what.message.empty())
              json.text("message", what.message);
          })};
}

live_message log_message(const live_task& x, const log_entry& line) {
  return {"task:log", about(x, [&](object_writer& json) { append_log(json.member("log"), line); })};
}

live_message cancel_message(const live_task& x) {
  return {"task:cancelled", about(x, [&](object_writer& json) {
            if (!x.task.state.cancel_reason.empty())
              json.text("reason", x.task.state.cancel_reason);
          })};
}

live_message deletion_message(const task_id& id) {
  std::string out;
  object_writer json{out};
  json.text("taskId", to_string(id)).close();
  return {"task:deleted", std::move(out)};
}

} // namespace

void live_tasks::begin(std::vector<live_task> newest) {
  newest_.clear();
  for (auto& x : newest) {
    drop_large(x.task.payload);
    drop_large(x.task.result);
    newest_.emplace(x.task.spec.id, std::move(x));
  }
  while (newest_.size() > max_newest)
    newest_.erase(newest_.begin());
}

live_tasks::questions live_tasks::ask_about(const std::vector<event>& events) const {
  questions out;
  std::set<task_id> created;
  for (const auto& x : events) {
    if (!x.spec || x.kind == event_kind::task_deleted ||
        (x.kind == event_kind::task_changed && !has_queued_tag(*x.spec)))
      continue;
    const auto& id = x.spec->id;
    if (x.kind == event_kind::task_created)
      created.insert(id);
    const bool is_known = newest_.count(id) > 0 || created.count(id) > 0;
    question asked;
    asked.task = x.kind == event_kind::task_created || is_terminal(x.status) || !is_known;
    asked.log = x.kind == event_kind::task_log || !is_known;
    if (!asked.task && !asked.log)
      continue;
    auto& one = out[id];
    one.task |= asked.task;
    one.log |= asked.log;
  }
  return out;
}

std::vector<live_message> live_tasks::tell(const std::vector<event>& events, const answers& found) {
  std::vector<live_message> out;
  tasks passing; // older than the newest
  for (const auto& x : events)
    if (x.spec)
      tell(x, found, passing, out);
  return out;
}

void live_tasks::tell(const event& x, const answers& found, tasks& passing, std::vector<live_message>& out) {
  const auto& id = x.spec->id;
  if (x.kind == event_kind::task_deleted) {
    newest_.erase(id);
    passing.erase(id);
    out.push_back(deletion_message(id));
    return;
  }
  auto known = newest_.find(id);
  if (known != newest_.end() && !is_news(x, known->second.task.state))
    return; // it was so when the task was asked for
  auto& task = known != newest_.end() ? known->second : recall(x, found, passing);
  const bool was_queued = known != newest_.end() && has_queued_tag(task.task.spec);
  task.task.spec = *x.spec;
  if (x.kind == event_kind::task_changed) {
    if (x.status == task_status::queued && has_queued_tag(*x.spec) != was_queued)
      out.push_back(status_message(task, word_of(was_queued ? task_status::queued : task_status::pending)));
    return;
  }
  if (x.kind == event_kind::task_created) {
    create(x, task, out);
    return;
  }
  const auto old = word_of(task.task);
  follow(task.task.state, x);
  if (x.kind == event_kind::task_log) {
    if (auto answer = found.find(id); answer != found.end())
      renew(task.log, answer->second.log);
    const auto line = add_line(task.log, x);
    keep_newest(task.log, max_log_);
    out.push_back(log_message(task, line));
  } else if (x.kind == event_kind::task_progress) {
    out.push_back(progress_message(task, x));
  } else {
    if (is_terminal(x.status))
      finish(task, found);
    if (word_of(task.task) != old)
      out.push_back(status_message(task, old));
    if (x.status == task_status::cancelled)
      out.push_back(cancel_message(task));
  }
}

// An older task as it was before its first event of these.
live_task& live_tasks::recall(const event& x, const answers& found, tasks& passing) {
  auto [place, is_first] = passing.try_emplace(x.spec->id);
  auto& task = place->second;
  if (!is_first)
    return task;
  if (auto answer = found.find(x.spec->id); answer != found.end()) {
    if (answer->second.task)
      task.task = *answer->second.task;
    if (x.kind != event_kind::task_created)
      task.log = answer->second.log;
    drop_large(task.task.payload);
  }
  task.task.result.clear();
  take_back(task.task.state, is_live(x.kind) ? task_status::running : status_before(x));
  return task;
}

// A task begins as pending for these clients, whatever it is a moment later.
void live_tasks::create(const event& x, live_task& task, std::vector<live_message>& out) {
  task.task.state = {};
  std::string execution;
  append_execution(execution, task.task, task.log);
  out.push_back({"task:created", std::move(execution)});
  follow(task.task.state, x);
  if (const auto old = word_of(task_status::pending); word_of(task.task) != old)
    out.push_back(status_message(task, old));
  newest_.emplace(x.spec->id, task);
  if (newest_.size() > max_newest)
    newest_.erase(newest_.begin());
}

// What came of it, and its times to the microsecond.
void live_tasks::finish(live_task& task, const answers& found) {
  auto answer = found.find(task.task.spec.id);
  if (answer == found.end() || !answer->second.task || answer->second.task->state.status != task.task.state.status)
    return;
  task.task.state = answer->second.task->state;
  task.task.result = answer->second.task->result;
  drop_large(task.task.result);
}

std::string live_tasks::newest() const {
  std::vector<std::string> executions; // newest first
  size_t size = 0;
  for (auto x = newest_.rbegin(); x != newest_.rend(); ++x) {
    auto& text = executions.emplace_back();
    if (size < max_newest_bytes) {
      append_execution(text, x->second.task, x->second.log);
    } else {
      task_record head{x->second.task.spec, x->second.task.state, {}, {}};
      append_execution(text, head, {});
    }
    size += text.size();
  }
  std::reverse(executions.begin(), executions.end());
  std::string out;
  out.reserve(size + executions.size() + 2);
  append_array(out, executions, [&](const std::string& text) { out += text; });
  return out;
}

} // namespace overwatch::http::heady
