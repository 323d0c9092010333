#include "actors/log/failure_counter.hpp"

#include "actors/state/values/keys.hpp"
#include "actors/state/values/task_codec.hpp"
#include "actors/state/values/task_filter.hpp"
#include "messages/codec.hpp"
#include "messages/held_tasks.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace overwatch {

bool failure_counter::can_answer(const store_reader& db, partition_id partition, const failures_request& request) {
  auto rest = request.filter;
  rest.statuses.clear();
  rest.task_types.clear();
  rest.created_from.reset();
  rest.created_to.reset();
  task_filter plain;
  if (selects_held(rest))
    select_held(plain);
  return request.text.empty() && !needs_search(rest) && encode(rest) == encode(plain) &&
         has_failure_index(db, partition);
}

failure_counter::failure_counter(const store_reader& db, partition_id partition, failures_request request)
  : db_{&db}, partition_{partition}, request_{std::move(request)}, only_held_{selects_held(request_.filter)} {
  request_.filter.statuses = {task_status::failed, task_status::pending}; // the index has only held ones of the latter
  const auto& group = request_.group;
  std::set<std::string> prefixes;
  if (request_.filter.task_types.empty())
    prefixes.insert(group);
  for (const auto& task_type : request_.filter.task_types)
    if (group.empty())
      prefixes.insert(failure_group_prefix(task_type));
    else if (may_be_in_group(task_type, group))
      prefixes.insert(group);
  prefixes_.assign(prefixes.begin(), prefixes.end());
}

bool failure_counter::step() {
  if (!prefixes_.empty()) {
    read_keys();
  } else if (!counted_.empty()) {
    keep_largest();
    describe(std::move(counted_.back()));
    counted_.pop_back();
  }
  return !prefixes_.empty() || !counted_.empty();
}

failure_page failure_counter::take() { return std::move(page_); }

void failure_counter::read_keys() {
  constexpr uint64_t keys_in_a_step = 1024;
  if (!cursor_) {
    auto first = failure_index_prefix(partition_) + prefixes_.back();
    cursor_ = db_->scan(key_space::state, first, keys::after_prefix(first));
  }
  for (auto end = read_ + keys_in_a_step; read_ < end && cursor_->valid(); ++read_, cursor_->next())
    count(read_failure_key(cursor_->key()));
  if (!cursor_->valid()) {
    cursor_.reset();
    prefixes_.pop_back();
  } else if (read_ >= failure_limits::max_counted) {
    page_.complete = false;
    prefixes_.clear();
  }
}

// The keys of a group are adjacent, newest first.
void failure_counter::count(const indexed_failure& failure) {
  const auto& filter = request_.filter;
  if ((only_held_ && !failure.held) || (filter.created_from && failure.created_at < *filter.created_from) ||
      (filter.created_to && failure.created_at >= *filter.created_to))
    return;
  ++page_.examined;
  if (counted_.empty() || counted_.back().id != failure.group) {
    if (counted_.size() == 2 * failure_limits::groups)
      keep_largest();
    counted_.emplace_back().id = failure.group;
  }
  auto& group = counted_.back();
  count_failure(group, failure.time, failure.retrying, request_.time);
  if (group.newest.size() < failure_limits::listed_tasks)
    group.newest.push_back({failure.id, failure.time});
}

void failure_counter::keep_largest() {
  if (counted_.size() <= failure_limits::groups)
    return;
  auto end = counted_.begin() + failure_limits::groups;
  std::nth_element(counted_.begin(), end, counted_.end(), [](const failure_group& a, const failure_group& b) {
    return std::tie(b.count, b.newest.front().time) < std::tie(a.count, a.newest.front().time);
  });
  counted_.erase(end, counted_.end());
  page_.complete = false;
}

// Tasks may have been deleted since their keys were read.
void failure_counter::describe(failure_group group) {
  for (; !group.newest.empty(); group.newest.erase(group.newest.begin()), --group.count) {
    task_record task;
    if (!read_task(*db_, partition_, group.newest.front().id, task.spec, task.state, nullptr) ||
        !matches(request_.filter, task.spec, task.state.status))
      continue;
    set_example(group, task);
    page_.groups.push_back(std::move(group));
    return;
  }
  page_.complete = page_.complete && group.count == 0;
}

} // namespace overwatch
