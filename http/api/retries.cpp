#include "http/api/retries.hpp"

#include "messages/hold_choices.hpp"
#include "messages/retry_obstacle.hpp"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>
#include <utility>

namespace overwatch::http {

namespace {

struct retry_body {
  bool fresh = false;
  bool force = false;
};

constexpr std::array<field_rule<retry_body>, 2> retry_body_rules{{
  {"fresh", [](const input& in, retry_body& x) { read_boolean(in, x.fresh); }},
  {"force", [](const input& in, retry_body& x) { read_boolean(in, x.force); }},
}};

// Ids have milliseconds, and those of one batch ascend. A retry knows only the id of its first original.
original_position position_of(const task_spec& spec) {
  constexpr uint64_t time_ordered_version = 7;
  const auto ancestors = spec.further.get(retry_ancestors).value_or(std::vector<task_id>{});
  if (!ancestors.empty() && ((ancestors.back().high >> 12U) & 0xFU) == time_ordered_version)
    return {timestamp{milliseconds{static_cast<int64_t>(ancestors.back().high >> 16U)}}, ancestors.back()};
  return {std::chrono::floor<milliseconds>(spec.created_at), spec.id};
}

} // namespace

bool has_held_tasks(service& s) {
  const auto reply = s.ask<type_health_reply>(type_health_request{});
  return reply && std::any_of(reply->types.begin(), reply->types.end(), [](const auto& x) { return x.held > 0; });
}

retry_options retry_options_of(const caller& who, bool fresh, retry_mode mode) {
  return {fresh, mode, who.key ? who.key->limits : access_limits{}};
}

std::optional<response> read_retry_body(const request& x, retry_options& out) {
  retry_body body;
  if (!x.body.empty())
    if (auto error = read_body(x, retry_body_rules, body))
      return error;
  out = retry_options_of(x.who, body.fresh, body.force ? retry_mode::force : retry_mode::single);
  return std::nullopt;
}

problem retry_problem(const failure& x) {
  if (x.field == retry_limits_field)
    return {403, "forbidden", x.message, {}};
  auto result = to_problem(x);
  if (x.field == retry_needs_choice_field)
    result.errors.push_back({x.field, R"(["body","force"])", "missing", x.message, {}, {}});
  return result;
}

bulk_task::bulk_task(const task_spec& spec)
  : id{spec.id}, position{position_of(spec)}, parents{spec.workflow.is_nil() ? spec.depends_on
                                                                             : std::vector<task_id>{}},
    in_workflow{!spec.workflow.is_nil()}, unique_key{in_workflow || is_held(spec) ? std::string{} : spec.unique_key},
    retry{spec.further.get(retried_by)}, is_dropped{spec.further.get(dropped_by).has_value()} {}

size_t remove_retried(std::vector<bulk_task>& tasks) {
  std::unordered_set<task_id> chains; // by their newest task
  std::vector<bulk_task> kept;
  for (auto& task : tasks) {
    const auto& retry = task.retry;
    auto is_covered = retry && (!is_terminal(retry->status) || retry->status == task_status::completed);
    if (!is_covered && chains.insert(retry ? retry->id : task.id).second && !task.is_dropped)
      kept.push_back(std::move(task));
  }
  auto removed = tasks.size() - kept.size();
  tasks = std::move(kept);
  return removed;
}

std::vector<std::vector<bulk_task>> in_dependency_order(std::vector<bulk_task> tasks) {
  std::unordered_map<task_id, size_t> places; // a child may name any task of its parent's chain
  for (size_t i = 0; i < tasks.size(); ++i) {
    places.emplace(tasks[i].id, i);
    if (const auto& retry = tasks[i].retry)
      places.emplace(retry->id, i);
  }
  std::vector<std::vector<size_t>> children(tasks.size());
  std::vector<size_t> waits_for(tasks.size());
  std::vector<size_t> round;
  for (size_t i = 0; i < tasks.size(); ++i) {
    for (const auto& parent : tasks[i].parents)
      if (auto found = places.find(parent); found != places.end()) {
        children[found->second].push_back(i);
        ++waits_for[i];
      }
    if (waits_for[i] == 0)
      round.push_back(i);
  }
  std::vector<std::vector<bulk_task>> rounds;
  while (!round.empty()) {
    rounds.emplace_back();
    std::ranges::sort(round);
    for (auto i : std::exchange(round, {})) {
      rounds.back().push_back(std::move(tasks[i]));
      for (auto child : children[i])
        if (--waits_for[child] == 0)
          round.push_back(child);
    }
  }
  for (size_t i = 0; i < tasks.size(); ++i) // tasks in different partitions can name each other
    if (waits_for[i] > 0)
      rounds.push_back({std::move(tasks[i])});
  return rounds;
}

} // namespace overwatch::http
