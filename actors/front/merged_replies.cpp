#include "actors/front/merged_replies.hpp"

#include "actors/state/values/output_search.hpp"

#include <algorithm>
#include <iterator>

namespace overwatch {

namespace {

// Percentiles of parts have no exact sum: their mean stands for it.
void add_point(series_point& all, const series_point& one) {
  auto share = static_cast<double>(one.count) / static_cast<double>(all.count + one.count);
  for (auto value : {&series_point::mean, &series_point::p50, &series_point::p95, &series_point::p99})
    all.*value += (one.*value - all.*value) * share;
  all.count += one.count;
  all.min = std::min(all.min, one.min);
  all.max = std::max(all.max, one.max);
}

} // namespace

void add_pools(pools_reply& all, pools_reply&& one) {
  std::move(one.pools.begin(), one.pools.end(), std::back_inserter(all.pools));
  auto& without = all.types_without_handler; // without one on every node
  const auto& others = one.types_without_handler;
  without.erase(
    std::remove_if(without.begin(), without.end(),
                   [&](const auto& x) { return std::find(others.begin(), others.end(), x) == others.end(); }),
    without.end());
  std::stable_sort(all.pools.begin(), all.pools.end(), [](const auto& a, const auto& b) {
    return std::tie(a.task_type, a.node) < std::tie(b.task_type, b.node);
  });
}

void add_workers(workers_reply& all, workers_reply&& one) {
  std::move(one.workers.begin(), one.workers.end(), std::back_inserter(all.workers));
  std::stable_sort(all.workers.begin(), all.workers.end(),
                   [](const auto& a, const auto& b) { return a.busy > b.busy; });
}

// Only the control partition reports workers.
void add_versions(worker_versions_reply& all, worker_versions_reply&& one) {
  for (auto& [version, part] : one.versions) {
    auto& sum = all.versions[version];
    sum.workers += part.workers;
    sum.running += part.running;
    sum.pinned += part.pinned;
    sum.task_types.merge(part.task_types);
    sum.retired_types.merge(part.retired_types);
    sum.retired_at = std::max(sum.retired_at, part.retired_at);
  }
  all.drained_workers.merge(one.drained_workers);
  for (auto& [worker, task_types] : one.probations)
    all.probations[worker].merge(task_types);
}

void add_lines(log_page& all, log_page&& one) {
  std::move(one.entries.begin(), one.entries.end(), std::back_inserter(all.entries));
  std::stable_sort(all.entries.begin(), all.entries.end(), [](const auto& a, const auto& b) {
    return std::tie(a.attempt, a.sequence) < std::tie(b.attempt, b.sequence);
  });
  auto twice = std::unique(all.entries.begin(), all.entries.end(), [](const auto& a, const auto& b) {
    return a.attempt == b.attempt && a.sequence == b.sequence && a.time == b.time && a.message == b.message;
  });
  all.entries.erase(twice, all.entries.end()); // all nodes have those that were imported
}

void add_local_lines(output_page& page, log_page local, const output_request& x) {
  auto& entries = page.entries;
  auto first = !x.oldest && page.more && !entries.empty() ? entries.front().sequence : x.after;
  auto last = x.oldest && page.more ? page.next : UINT64_MAX;
  for (auto& line : local.entries) {
    if (line.sequence <= first || line.sequence > last)
      continue;
    page.next = std::max(page.next, line.sequence);
    if (contains_text(line, x.contains))
      entries.push_back(std::move(line));
  }
  std::stable_sort(entries.begin(), entries.end(), [](auto& a, auto& b) { return a.sequence < b.sequence; });
  if (entries.size() <= x.limit)
    return;
  page.more = true;
  if (x.oldest)
    entries.resize(x.limit);
  else
    entries.erase(entries.begin(), entries.end() - x.limit);
  page.next = entries.empty() ? x.after : entries.back().sequence;
}

void add_snapshot(snapshot_record& all, snapshot_record&& one) {
  auto captured_there = [](const snapshot_record& x) { return !x.files.empty() || x.handler_state; };
  if (one.attempt > all.attempt || (one.attempt == all.attempt && !captured_there(all) && captured_there(one)))
    std::swap(all, one);
}

void add_points(series_reply& all, series_reply&& one) {
  if (one.points.empty())
    return;
  if (all.points.empty() || one.points.back().time > all.points.back().time) { // who looked last knows best
    all.unit = std::move(one.unit);
    all.full_at = one.full_at;
  }
  all.step = std::max(all.step, one.step);
  std::move(one.points.begin(), one.points.end(), std::back_inserter(all.points));
  if (all.step.count() > 0)
    for (auto& x : all.points)
      x.time -= x.time.time_since_epoch() % all.step;
  std::stable_sort(all.points.begin(), all.points.end(), [](const auto& a, const auto& b) { return a.time < b.time; });
  std::vector<series_point> merged;
  for (const auto& x : all.points)
    if (merged.empty() || merged.back().time != x.time)
      merged.push_back(x);
    else
      add_point(merged.back(), x);
  all.points = std::move(merged);
}

void add_tasks(task_page& all, task_page&& one, uint32_t limit) {
  auto& tasks = all.tasks;
  std::move(one.tasks.begin(), one.tasks.end(), std::back_inserter(tasks));
  std::sort(tasks.begin(), tasks.end(), [](const auto& a, const auto& b) { return b.spec.id < a.spec.id; });
  all.cut_short = all.cut_short || one.cut_short;
  all.next = std::max(all.next, one.next); // none is the smallest
  if (all.next) {
    auto is_beyond = [&](const task_record& x) { return x.spec.id < *all.next; };
    tasks.erase(std::find_if(tasks.begin(), tasks.end(), is_beyond), tasks.end());
  }
  if (tasks.size() <= limit)
    return;
  tasks.resize(limit);
  all.next = tasks.back().spec.id;
  all.cut_short = false;
}

} // namespace overwatch
