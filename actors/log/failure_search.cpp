#include "actors/log/failure_search.hpp"

#include "actors/log/output_reader.hpp"
#include "actors/state/values/output_search.hpp"
#include "actors/state/tasks/type_health_table.hpp"
#include "messages/held_tasks.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t failures_in_a_step = 64;

bool has_failure_text(const std::string& text, const std::string& part) {
  log_entry line;
  line.message = text;
  return contains_text(line, part);
}

std::set<std::string> types_with_held_tasks(const store_reader& db, partition_id partition) {
  partition_context context{db, partition};
  const auto all = type_health_table{context}.all();
  std::set<std::string> types;
  for (const auto& x : all.types)
    if (x.held > 0)
      types.insert(x.task_type);
  return types;
}

} // namespace

failure_search::failure_search(const store_reader& db, partition_id partition, failures_request request)
  : db_{&db}, partition_{partition}, request_{std::move(request)} {
  if (failure_counter::can_answer(db, partition, request_)) {
    counter_.emplace(db, partition, request_);
    return;
  }
  const auto with_held_tasks = types_with_held_tasks(db, partition);
  const auto& wanted = request_.filter.task_types;
  for (auto& task_type : indexed_types(db, partition))
    if ((wanted.empty() || std::ranges::find(wanted, task_type) != wanted.end()) &&
        (request_.group.empty() || may_be_in_group(task_type, request_.group))) {
      if (with_held_tasks.contains(task_type))
        scans_.push_back({task_type, std::nullopt, true});
      if (!selects_held(request_.filter))
        scans_.push_back({std::move(task_type), std::nullopt});
    }
}

bool failure_search::step() {
  if (counter_)
    return counter_->step();
  if (!unsearched_.empty())
    search_output();
  else if (!scans_.empty())
    read_tasks();
  return !unsearched_.empty() || !scans_.empty();
}

bool failure_search::may_stop() const {
  return !counter_ && (!request_.text.empty() || read_ >= failure_limits::min_examined);
}

failure_page failure_search::take() {
  if (counter_)
    return counter_->take();
  page_.complete = page_.complete && scans_.empty() && unsearched_.empty();
  return std::move(page_);
}

void failure_search::read_tasks() {
  auto scan = std::move(scans_.front());
  scans_.pop_front();
  if (!scan.tasks) {
    list_request list{request_.filter, UINT32_MAX, std::nullopt, request_.level};
    list.filter.statuses = {scan.held ? task_status::pending : task_status::failed};
    if (scan.held)
      select_held(list.filter);
    list.filter.task_types = {scan.task_type};
    scan.tasks.emplace(*db_, partition_, std::move(list));
  }
  auto ended = scan.tasks->look_at(failures_in_a_step);
  auto tasks = scan.tasks->take().tasks;
  read_ += ended ? tasks.size() : failures_in_a_step;
  page_.examined += tasks.size();
  const auto& text = request_.text;
  for (auto& task : tasks) {
    if (!is_open_failure(task.spec))
      continue;
    if (text.empty() || has_failure_text(task.state.error.message, text) || has_failure_text(task.spec.name, text))
      add(task);
    else
      unsearched_.push_back(std::move(task));
  }
  if (!ended)
    scans_.push_back(std::move(scan));
}

void failure_search::search_output() {
  const auto& task = unsearched_.front();
  auto lines = read_output(*db_, partition_, {task.spec.id, searched_lines_, 1, true, request_.text});
  searched_lines_ = lines.next;
  if (!lines.entries.empty())
    add(task);
  else if (lines.more)
    return;
  unsearched_.pop_front();
  searched_lines_ = 0;
}

void failure_search::add(const task_record& task) {
  const auto& [kind, message] = task.state.error;
  auto id = failure_group_id(task.spec.task_type, kind, error_pattern(message));
  if (!request_.group.empty() && id != request_.group)
    return;
  auto time = failure_time(task.spec, task.state);
  auto place = places_.find(id);
  if (place == places_.end()) {
    if (page_.groups.size() == failure_limits::groups) {
      page_.complete = false;
      return;
    }
    place = places_.emplace(id, page_.groups.size()).first;
    page_.groups.emplace_back().id = std::move(id);
  }
  auto& group = page_.groups[place->second];
  count_failure(group, time, has_unfinished_retry(task.spec), request_.time);
  if (add_newest(group, {task.spec.id, time}))
    set_example(group, task);
}

} // namespace overwatch
