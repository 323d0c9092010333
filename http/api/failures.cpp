#include "http/api/retries.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "http/json/task_conditions.hpp"
#include "http/json/task_json.hpp"
#include "messages/failure_groups.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

/// Failed tasks, grouped by type and error. The retry of a group is a bulk action (`bulk.cpp`).
namespace overwatch::http {

namespace {

constexpr int64_t default_failure_groups = 100;
constexpr milliseconds text_scan_time{2'000}; // reading output takes far longer than reading tasks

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

void append_failure_group(std::string& out, const failure_group& x, uint64_t held) {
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

response list_failures(service& s, const request& x) {
  error_list errors;
  failures_request search;
  search.time = now();
  auto limit = default_failure_groups;
  x.parameters.read_integer("limit", 1, failure_limits::groups, limit, errors);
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
  std::sort(groups.begin(), groups.end(), [](const failure_group& a, const failure_group& b) {
    return std::tie(b.count, b.newest.front().time, b.id) < std::tie(a.count, a.newest.front().time, a.id);
  });
  uint64_t total = 0;
  for (const auto& group : groups)
    total += group.count;
  const auto total_groups = groups.size();
  groups.resize(std::min(total_groups, static_cast<size_t>(limit)));
  response out;
  object_writer json{out.body};
  append_array(json.member("groups"), groups,
               [&](const failure_group& one) { append_failure_group(out.body, one, held[one.id]); });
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
      .takes(in_query("limit", "integer", "Maximum number of groups.").between(1, 1000).by_default("100"))
      .returns(200, "Failures", "The groups, largest first."),
  };
}

} // namespace overwatch::http
