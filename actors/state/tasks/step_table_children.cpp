#include "actors/state/tasks/child_marks.hpp"
#include "actors/state/tasks/step_table.hpp"

#include <algorithm>
#include <utility>

/// What a retry or a resumed task knows of the calls that it makes again; see `child_marks.hpp`.
namespace overwatch {

namespace {

stored_step mark_about(std::string name, const step_record& about, timestamp time) {
  stored_step mark;
  auto& record = mark.record;
  record.kind = step_kind::mark;
  record.name = std::move(name);
  record.status = step_status::completed;
  record.started_at = time;
  record.finished_at = time;
  record.is_final = false;
  record.child = about.child;
  record.note = about.note;
  return mark;
}

// Whether the call has ended in a way that can have failed the attempt. A sleep can be the timeout of a race.
bool may_have_failed(const step_record& x) {
  if (x.kind == step_kind::child)
    return x.status == step_status::failed || x.status == step_status::cancelled;
  return x.status == step_status::timed_out ||
         (x.kind == step_kind::sleep && x.status == step_status::completed && x.is_final.has_value());
}

} // namespace

void step_table::put_mark(const task_id& id, std::string name, const step_record& about) {
  const auto* known = find(id, step_kind::mark, name);
  auto mark = mark_about(std::move(name), about, context_.now());
  if (known != nullptr)
    replace(id, known->record.number, std::move(mark));
  else
    append(id, std::move(mark));
}

const stored_step* step_table::earlier_child(const task_id& id, const std::string& name) {
  return find(id, step_kind::mark, std::string{child_marks::earlier} + name);
}

// A run with marks has those of all runs before it. The newest ones are kept, as many as a task can have children.
bool step_table::pass_on_children(const std::vector<task_id>& runs, const task_id& to) {
  if (!is_strict(runs.front()))
    return false;
  auto had_children = false;
  size_t marks = 0;
  for (const auto& run : runs) {
    for (auto number = summary(run) != nullptr ? summary(run)->count : 0; number > 0; --number) {
      const auto& x = at(run, number).record;
      if (x.child.is_nil())
        continue;
      had_children = true;
      const auto name = x.kind == step_kind::child ? x.name : x.name.substr(child_marks::earlier.size());
      if (find(to, step_kind::child, name) == nullptr && earlier_child(to, name) == nullptr &&
          marks++ < step_limits::steps)
        put_mark(to, std::string{child_marks::earlier} + name, x);
    }
    if (find(run, step_kind::mark, std::string{child_marks::supported}) != nullptr)
      break;
  }
  if (!had_children)
    return false;
  if (!is_strict(to)) // a library takes a task that has only other marks for a lenient one
    append(to, *find(runs.front(), step_kind::mark, "strict"));
  put_mark(to, std::string{child_marks::supported});
  return true;
}

// A strict handler reports which failure has ended its attempt. Any other one has gone on from a failure if a later
// call began after it. A wait starts again in place. A child gets a new record, so its old one becomes a mark.
bool step_table::reopen_failed_calls(const task_id& id, uint32_t attempt) {
  const auto strict = is_strict(id);
  auto latest_start = timestamp::min();
  auto has_child = false;
  for (auto number = summary(id)->count; number > 0; --number) {
    auto x = at(id, number).record;
    const auto is_passed = x.is_final.value_or(strict || x.finished_at <= latest_start);
    if (x.kind <= step_kind::child)
      latest_start = std::max(latest_start, x.started_at);
    if (is_passed || !may_have_failed(x) || (x.kind == step_kind::child && context_.is_remote(x.child)))
      continue;
    if (x.kind != step_kind::child) {
      const auto duration = x.until.value_or(x.started_at) - x.started_at;
      auto& step = edit(id, number);
      step.due = context_.steady_now() + duration;
      step.record.status = step_status::waiting;
      step.record.started_at = context_.now();
      step.record.until = context_.now() + duration;
      step.record.finished_at.reset();
      step.record.is_final.reset();
      continue;
    }
    replace_child_with_marks(id, std::move(x));
    has_child = true;
  }
  if (has_child)
    mark_as_resumed(id, attempt);
  return has_child;
}

void step_table::reopen_child(const task_id& id, uint32_t number, uint32_t attempt) {
  replace_child_with_marks(id, at(id, number).record);
  mark_as_resumed(id, attempt);
}

void step_table::replace_child_with_marks(const task_id& id, step_record x) {
  auto stand_in = mark_about(std::string{child_marks::reopened} + std::to_string(x.number), {}, context_.now());
  indexes_.erase(step_name_key(id, x.kind, x.name));
  indexes_.put(step_name_key(id, step_kind::mark, stand_in.record.name), {{x.number}});
  replace(id, x.number, std::move(stand_in));
  ++edit_summary(id).marks;
  if (!is_strict(id)) // a lenient library would take the mark for the child
    x.note.clear();
  put_mark(id, std::string{child_marks::earlier} + x.name, x);
}

void step_table::mark_as_resumed(const task_id& id, uint32_t attempt) {
  if (is_strict(id))
    put_mark(id, std::string{child_marks::supported});
  put_mark(id, std::string{child_marks::resumed} + std::to_string(attempt));
}

} // namespace overwatch
