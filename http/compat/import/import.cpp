#include "http/api/batch.hpp"
#include "http/api/batch_admission.hpp"
#include "http/api/door_limits.hpp"
#include "http/compat/import/store.hpp"
#include "http/json/json_text.hpp"
#include "http/compat/compat_service.hpp"

/// Tasks of other systems.
namespace overwatch::http {

namespace {

struct import_terms {
  std::optional<import_source> from;
  bool dry_run = false;
};

std::optional<response> read_terms(const request& x, import_terms& out) {
  error_list errors;
  std::vector<import_source> sources;
  x.parameters.read_names("from", import_source_names, sources, errors);
  x.parameters.read_boolean("dry_run", out.dry_run, errors);
  if (sources.size() > 1)
    errors.add(place{place::document::query}.child("from"), "value_error", "expected exactly one source system");
  if (!sources.empty())
    out.from = sources.front();
  return errors.empty() ? std::nullopt : std::optional{error_response(errors)};
}

// The position behind the string that begins at `start`.
size_t behind_string(std::string_view text, size_t start) {
  for (auto i = start + 1; i < text.size(); ++i) {
    if (text[i] == '\\')
      ++i;
    else if (text[i] == '"')
      return i + 1;
  }
  return text.size();
}

// The list `tasks` of an answer as its system gave it; empty: the text is something else, or there are several.
std::string_view list_in_answer(std::string_view text) {
  std::string_view found;
  size_t depth = 0;
  size_t start = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') {
      auto end = behind_string(text, i);
      auto value = text.find_first_not_of(" \t\r\n:", end);
      if (start == 0 && depth == 1 && text.substr(i, end - i) == "\"tasks\"" && value != std::string_view::npos &&
          text[value] == '[')
        start = value;
      i = end - 1;
    } else if (text[i] == '{' || text[i] == '[') {
      if (depth == 0 && !found.empty())
        return {};
      ++depth;
    } else if (text[i] == '}' || text[i] == ']') {
      if (depth == 0 || (--depth == 0 && found.empty()))
        return {};
      if (depth == 1 && start != 0 && found.empty())
        found = text.substr(start, i + 1 - start);
    }
  }
  return found;
}

import_entry read_import_entry(std::string_view text, const import_terms& terms, timestamp time, const caller& who,
                               size_t refused_before) {
  import_entry out;
  json::value value;
  if (auto error = parse_bounded_json(text, {}, value)) {
    out.refusal = to_problem(entry_syntax_error(text, std::move(*error)));
    return out;
  }
  auto from = source_of(value);
  auto errors = error_list::for_entry(refused_before);
  place root;
  if (!from)
    input{value, root, errors}.refuse("a task in the format of Heady, the Task Executor or Overwatch");
  else if (terms.from && terms.from != from)
    errors.add(root, "value_error",
               "expected a task of " + std::string{name_of(*terms.from)} + ", got one of " +
                 std::string{name_of(*from)});
  if (errors.empty()) {
    out.from = *from;
    out.task = read_imported_task({value, root, errors}, *from, time);
  }
  if (!out.task) {
    out.refusal = to_problem(errors);
  } else if (auto refused = limit_task(who, out.task->task)) {
    out.task.reset();
    out.refusal = std::move(*refused);
  }
  return out;
}

response import_answer(const std::vector<import_entry>& entries, bool dry_run) {
  std::string list;
  size_t accepted = 0;
  size_t existing = 0;
  append_array(list, entries, [&](const import_entry& x) {
    object_writer json{list};
    if (!x.task) {
      append_problem(json.member("error"), x.refusal);
      json.close();
      return;
    }
    ++(x.known ? existing : accepted);
    const auto& state = x.task->state;
    json.text("id", to_string(x.task->task.spec->id))
      .text("from", name_of(x.from))
      .text("status", name_of(state.status))
      .boolean("existing", x.known)
      .close();
  });
  response out;
  object_writer json{out.body};
  json.boolean("dry_run", dry_run)
    .integer("accepted", accepted)
    .integer("existing", existing)
    .integer("refused", entries.size() - accepted - existing)
    .raw("tasks", list)
    .close();
  return out;
}

response import_tasks(service& s, const request& x) {
  import_terms terms;
  if (auto error = read_terms(x, terms))
    return std::move(*error);
  auto body = without_mark(x.body);
  if (auto list = list_in_answer(body); !list.empty())
    body = list;
  auto start = body.find_first_not_of(" \t\r\n");
  auto is_list = start != std::string_view::npos && body[start] == '[';
  std::string reason;
  auto texts = split_batch(body, !is_list, max_imported_tasks, reason);
  if (!texts)
    return error_response(400, "malformed", reason);
  if (texts->empty() || texts->size() > max_imported_tasks) {
    error_list errors;
    errors.add(place{}, "value_error", "expected 1 to " + std::to_string(max_imported_tasks) + " tasks");
    return error_response(errors);
  }
  const auto permit = s.batches->enter({texts->size(), body.size()});
  if (!permit)
    return error_response(permit.error());
  auto time = now();
  std::vector<import_entry> entries;
  entries.reserve(texts->size());
  size_t refused = 0;
  for (auto text : *texts) {
    entries.push_back(read_import_entry(text, terms, time, x.who, refused));
    refused += entries.back().task ? 0 : 1;
  }
  if (auto error = terms.dry_run ? look_up_tasks(s, entries) : store_tasks(s, entries))
    return std::move(*error);
  return import_answer(entries, terms.dry_run);
}

} // namespace

std::vector<route> import_routes() {
  return {
    route{"POST", "/api/overwatch/import", needs::operator_, import_tasks}
      .named("importTasks", "Import up to 1,000 tasks from another system")
      .tagged("tasks")
      .details("Accepts tasks in the format of Heady, the Task Executor or another Overwatch, with their log lines in "
               "`logs`. Finished tasks are stored with their outcome, and all others are submitted. Existing tasks are "
               "left unchanged.")
      .takes(in_query("from", R"({"type": "string", "enum": ["heady", "executor", "overwatch"]})",
                      "Accept only this system's format. By default it is detected from each task's fields."))
      .takes(in_query("dry_run", "boolean", "Only report what would be imported.").by_default("false"))
      .needs_body("ImportTasksRequest")
      .example(R"([{"id": "task_12_1760000000000", "task": {"id": "task_12_1760000000000",
        "type": "code_generation", "description": "Generate a form"}, "status": "completed", "progress": 100,
        "logs": [{"timestamp": 1760000001000, "level": "info", "message": "begun"}], "startedAt": 1760000001000,
        "completedAt": 1760000003500}])")
      .as("application/x-ndjson", "ImportTasksRequestText")
      .example(
        R"("{\"id\":\"6f1c2f0e-8a39-4c52-9f53-0a4d0e6f7b11\",\"problem_id\":\"pod-failure-1\",\"status\":\"pending\"}\n")")
      .returns(200, "ImportReply", "Each task is accepted or rejected individually.")
      .example(R"({"dry_run": false, "accepted": 1, "existing": 0, "refused": 0,
        "tasks": [{"id": "0199c82c-c000-739f-8000-2a5506190e13", "from": "heady", "status": "completed",
        "existing": false}]})")
      .fails_with({507})
      .with_body_size(body_size::batch),
  };
}

} // namespace overwatch::http
