#include "actors/log/failure_search.hpp"

#include "actors/log/output_reader.hpp"
#include "actors/state/output_search.hpp"
#include "messages/retry.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t failures_in_a_step = 64;

bool has_failure_text(const std::string& text, const std::string& part) {
  log_entry line;
  line.message = text;
  return contains_text(line, part);
}

} // namespace

failure_search::failure_search(const store_reader& db, partition_id partition, failures_request request)
  : db_{&db}, partition_{partition}, request_{std::move(request)} {
  const auto& wanted = request_.filter.task_types;
  for (auto& task_type : indexed_types(db, partition))
    if ((wanted.empty() || std::find(wanted.begin(), wanted.end(), task_type) != wanted.end()) &&
        (request_.group.empty() || may_be_in_group(task_type, request_.group)))
      scans_.push_back({std::move(task_type), std::nullopt});
}

bool failure_search::step() {
  if (!unsearched_.empty())
    search_output();
  else if (!scans_.empty())
    read_tasks();
  return !unsearched_.empty() || !scans_.empty();
}

bool failure_search::may_stop() const { return !request_.text.empty() || read_ >= failure_limits::min_examined; }

failure_page failure_search::take() {
  page_.complete = page_.complete && scans_.empty() && unsearched_.empty();
  return std::move(page_);
}

void failure_search::read_tasks() {
  auto scan = std::move(scans_.front());
  scans_.pop_front();
  if (!scan.tasks) {
    list_request list{request_.filter, UINT32_MAX, std::nullopt, request_.level};
    list.filter.statuses = {task_status::failed};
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
  auto pattern = error_pattern(message);
  auto id = failure_group_id(task.spec.task_type, kind, pattern);
  if (!request_.group.empty() && id != request_.group)
    return;
  auto time = task.state.finished_at.value_or(task.spec.created_at);
  auto place = places_.find(id);
  if (place == places_.end()) {
    if (page_.groups.size() == failure_limits::groups) {
      page_.complete = false;
      return;
    }
    place = places_.emplace(id, page_.groups.size()).first;
    auto& created = page_.groups.emplace_back();
    created.id = std::move(id);
    created.task_type = task.spec.task_type;
    created.kind = kind;
    created.pattern = std::move(pattern);
    created.first_seen = time;
    created.trend.resize(failure_limits::trend_hours);
  }
  auto& group = page_.groups[place->second];
  ++group.count;
  if (auto link = task.spec.further.get(retried_by); link && !is_terminal(link->status))
    ++group.retrying;
  group.first_seen = std::min(group.first_seen, time);
  auto age = static_cast<size_t>(std::max<int64_t>(0, (request_.time - time) / std::chrono::hours{1}));
  if (age < group.trend.size())
    ++group.trend[group.trend.size() - 1 - age];
  if (add_newest(group, {task.spec.id, time})) {
    group.example_name = task.spec.name;
    group.example_message = message;
    group.example_workflow = task.spec.workflow;
  }
}

} // namespace overwatch
