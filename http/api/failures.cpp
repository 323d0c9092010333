#include "config/text/run_note.hpp"
#include "http/api/failure_workers.hpp"
#include "http/api/retries.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "http/json/task_conditions.hpp"
#include "http/json/task_json.hpp"
#include "messages/failure_groups.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

/// Failed tasks, grouped by type and error. The retry of a group is a bulk action (`bulk.cpp`).
namespace overwatch::http {

namespace {

constexpr int64_t default_failure_groups = 100;
constexpr milliseconds text_scan_time{2'000}; // reading output takes far longer than reading tasks
constexpr size_t max_recovered_runs = 5'000;  // older failed runs are not read, and so do not count as recovered
constexpr uint32_t recovered_runs_per_page = 1'000;

bool read_failure_query(const query& parameters, failures_request& out, error_list& errors) {
  const place root{place::document::query};
  read_conditions(parameters, out.filter, errors);
  if (auto text = std::exchange(out.filter.text, {}); !text.empty()) {
    read_text({json::value(text), root.child("q"), errors}, 1, failure_limits::text_bytes, out.text);
    out.scan_time = text_scan_time;
  }
  out.group = parameters.text("group");
  if (!out.group.empty() && !is_failure_group_id(out.group))
    input{json::value(out.group), root.child("group"), errors}.refuse("a group id of 20 hexadecimal digits");
  if (const auto* text = parameters.find("scan_time"))
    read_duration({json::value(*text), root.child("scan_time"), errors}, milliseconds{0}, failure_limits::scan_time,
                  out.scan_time);
  return errors.empty();
}

void append_failure_group(std::string& out, const failure_group& x, uint64_t held, const failure_workers& workers) {
  object_writer json{out};
  json.text("id", x.id)
    .text("task_type", x.task_type)
    .text("kind", name_of(x.kind))
    .text("pattern", x.pattern)
    .integer("count", x.count)
    .integer("retrying", x.retrying)
    .integer("held", held)
    .time("first_seen", x.first_seen)
    .time("last_seen", x.newest.front().time);
  append_array(json.member("trend"), x.trend, [&](uint64_t count) { append_number(out, count); });
  object_writer example{json.member("example")};
  example.text("id", to_string(x.newest.front().id))
    .text("name", x.example_name)
    .text("message", x.example_message)
    .text_or_null("workflow", text_of(x.example_workflow))
    .close();
  append_array(json.member("task_ids"), x.newest,
               [&](const failed_task& task) { append_quoted(out, to_string(task.id)); });
  workers.append(json.member("workers"), x);
  json.close();
}

// By group.
caf::expected<std::map<std::string, uint64_t>> count_held(service& s, failures_request search) {
  select_held(search.filter);
  const auto page = s.ask<failure_page>(search);
  if (!page)
    return page.error();
  std::map<std::string, uint64_t> counts;
  for (const auto& group : page->groups)
    counts[group.id] = group.count;
  return counts;
}

// Nil unless the run that decides about the schedule has completed. A failure on any node stays in front of it.
task_id recovering_run_of(const schedule_record& x) {
  for (const auto& slot : x.history) {
    const auto run = slot.task.is_nil() ? std::nullopt : read_run_note(slot.note);
    if (run && run->status == name_of(task_status::completed))
      return slot.task;
    if (slot.how == slot_outcome::refused || (run && run->status == name_of(task_status::failed)))
      break;
  }
  return {};
}

// By group: the failed runs of schedules that have succeeded since. `groups` is the result of `search`.
caf::expected<std::map<std::string, uint64_t>> count_recovered_runs(service& s, const failures_request& search,
                                                                    const std::vector<failure_group>& groups) {
  std::map<std::string, uint64_t> counts;
  if (groups.empty() || search.filter.origin.value_or(origin_kind::schedule) != origin_kind::schedule)
    return counts;
  const auto schedules = s.ask<schedules_reply>(schedules_request{});
  if (!schedules)
    return schedules.error();
  std::map<std::string, task_id> recovering_runs;
  std::set<std::string> scheduled_types;
  for (const auto& x : schedules->schedules)
    if (const auto run = recovering_run_of(x); !run.is_nil() && x.definition.task.spec) {
      recovering_runs.emplace(x.name, run);
      scheduled_types.insert(x.definition.task.spec->task_type);
    }
  list_request list{search.filter, recovered_runs_per_page, std::nullopt, search.level};
  list.filter.statuses = {task_status::failed};
  list.filter.origin = origin_kind::schedule;
  list.filter.task_types.clear(); // only these are read, so the failures of a busy queue cost nothing
  for (const auto& group : groups)
    if (list.filter.task_types.size() < task_limits::list_entries && scheduled_types.erase(group.task_type) > 0)
      list.filter.task_types.push_back(group.task_type);
  if (list.filter.task_types.empty())
    return counts;
  for (size_t read = 0; read < max_recovered_runs; read += list.limit) {
    const auto page = s.ask<task_page>(list);
    if (!page)
      return page.error();
    for (const auto& task : page->tasks) {
      const auto run = recovering_runs.find(task.spec.origin.id);
      const auto& error = task.state.error;
      if (run != recovering_runs.end() && task.spec.id < run->second && is_open_failure(task.spec))
        ++counts[failure_group_id(task.spec.task_type, error.kind, error_pattern(error.message))];
    }
    if (!page->next || page->cut_short)
      break;
    list.before = page->next;
  }
  return counts;
}

response list_failures(service& s, const request& x) {
  error_list errors;
  failures_request search;
  search.time = now();
  auto limit = default_failure_groups;
  x.parameters.read_integer("limit", 1, failure_limits::groups, limit, errors);
  auto hides_recovered = false;
  x.parameters.read_boolean("hide_recovered", hides_recovered, errors);
  if (hides_recovered && x.parameters.find("q") != nullptr)
    errors.add(place{place::document::query}.child("hide_recovered"), "value_error",
               "true cannot be combined with `q`; omit one of them");
  if (!read_failure_query(x.parameters, search, errors))
    return error_response(errors);
  if (auto refusal = read_consistency(x, search.level))
    return std::move(*refusal);
  auto page = s.ask<failure_page>(search);
  if (!page)
    return error_response(page.error());
  auto& groups = page->groups;
  std::map<std::string, uint64_t> held;
  if (has_held_tasks(s)) {
    auto counts = count_held(s, search);
    if (!counts)
      return error_response(counts.error());
    held = std::move(*counts);
  }
  if (hides_recovered && page->complete) { // a lower bound says nothing about all tasks of a group
    auto runs = count_recovered_runs(s, search, groups);
    if (!runs)
      return error_response(runs.error());
    const auto has_recovered = [&](const failure_group& one) {
      return held[one.id] == 0 && (*runs)[one.id] == one.count;
    };
    std::erase_if(groups, has_recovered);
  }
  std::ranges::sort(groups, [](const failure_group& a, const failure_group& b) {
    return std::tie(b.count, b.newest.front().time, b.id) < std::tie(a.count, a.newest.front().time, a.id);
  });
  uint64_t total = 0;
  for (const auto& group : groups)
    total += group.count;
  const auto total_groups = groups.size();
  groups.resize(std::min(total_groups, static_cast<size_t>(limit)));
  const failure_workers workers{s, groups};
  response out;
  object_writer json{out.body};
  append_array(json.member("groups"), groups,
               [&](const failure_group& one) { append_failure_group(out.body, one, held[one.id], workers); });
  json.integer("total", total)
    .integer("total_groups", total_groups)
    .time("time", search.time)
    .integer("examined", page->examined)
    .boolean("complete", page->complete)
    .close();
  return out;
}

} // namespace

std::vector<route> failure_routes() {
  return {
    route{"GET", "/api/overwatch/failures", needs::viewer, list_failures}
      .named("listFailures", "List failed tasks, grouped by type and normalized error")
      .tagged("tasks")
      .details("Held tasks are included. Tasks whose retry has completed are left out. A retry that has failed counts "
               "in place of its original. The filters work as in `GET /tasks`.")
      .takes(consistency_parameter())
      .takes(task_filter_parameters())
      .takes(
        in_query("q", "string", "Text in the error message, the name or the output, ignoring ASCII case.").at_most(256))
      .takes(in_query("group", "FailureGroupId", "Only this group."))
      .takes(
        in_query("scan_time", "DurationInput",
                 "Time limit of the search, up to 20 s. Default: 120 ms, or 2 s with `q`. It does not apply if only "
                 "`task_type`, `group` and the creation time are filtered, because an index answers such requests."))
      .takes(in_query("hide_recovered", "boolean",
                      "Leave out a group if each of its tasks is a failed run of a schedule that has succeeded since. "
                      "Only the newest 5,000 failed runs are read. It cannot be combined with `q`.")
               .by_default("false"))
      .takes(in_query("limit", "integer", "Maximum number of groups.").between(1, 1000).by_default("100"))
      .returns(200, "Failures", "The groups, largest first."),
  };
}

} // namespace overwatch::http
