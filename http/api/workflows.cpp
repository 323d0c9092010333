#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/json/json_text.hpp"
#include "http/api/retries.hpp"
#include "http/api/service.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"
#include "http/api/workflow_graph.hpp"
#include "messages/compensation.hpp"
#include "messages/front_bytes.hpp"
#include "messages/held_tasks.hpp"

#include <algorithm>
#include <set>

/// Workflows: submit, list, get, cancel and retry.
namespace overwatch::http {

namespace {

namespace limits = task_limits;

struct workflow_body {
  submit_workflow_request request;
  timestamp now;
  std::map<size_t, submission> compensating; // by the position of its step
  bool declines_compensation = false;
  bool has_name = false;
  bool has_tasks = false;
};

void add_fault(const input& in, graph_fault fault) {
  auto task = in.at.child(fault.task);
  auto field = task.child(fault.field);
  in.errors.add(fault.parent ? field.child(*fault.parent) : field, "value_error", std::move(fault.message));
}

// A task of the workflow, which may have a compensating task.
std::optional<workflow_task> read_workflow_step(const input& in, workflow_body& x) {
  const auto* fields = in.value.if_object();
  if (fields == nullptr || !fields->contains("compensation"))
    return read_workflow_task(in, x.now);
  auto rest = in.value;
  auto undo = fields->at("compensation");
  rest.get_object().erase("compensation");
  auto step = read_workflow_task({rest, in.at, in.errors}, x.now);
  if (!step || undo.is_null())
    return step;
  if (auto* object = undo.if_object(); object != nullptr && !object->contains("name"))
    (*object)["name"] = "undo " + std::string{front_bytes(step->name, limits::type_bytes)};
  if (auto task = read_template({undo, in.at.child("compensation"), in.errors}, x.now))
    x.compensating.emplace(x.request.tasks.size(), std::move(*task));
  return step;
}

void read_tasks(const input& in, workflow_body& x) {
  x.has_tasks = true;
  const auto* array = in.value.if_array();
  if (array == nullptr || array->empty() || array->size() > limits::workflow_tasks) {
    in.refuse("an array of 1 to " + std::to_string(limits::workflow_tasks) + " tasks");
    return;
  }
  auto before = in.errors.count();
  for (size_t i = 0; i < array->size(); ++i)
    if (auto task = read_workflow_step({(*array)[i], in.at.child(i), in.errors}, x))
      x.request.tasks.push_back(std::move(*task));
  if (in.errors.count() != before)
    return;
  for (auto& fault : check_graph(x.request.tasks))
    add_fault(in, std::move(fault));
}

constexpr std::array<field_rule<workflow_body>, 4> workflow_rules{{
  {"name",
   [](const input& in, workflow_body& x) {
     x.has_name = true;
     read_text(in, 1, limits::name_bytes, x.request.name);
   }},
  {"id",
   [](const input& in, workflow_body& x) {
     if (!in.value.is_null())
       read_id(in, x.request.id);
   }},
  {"compensate",
   [](const input& in, workflow_body& x) {
     read_boolean(in, x.request.compensate);
     x.declines_compensation = !x.request.compensate;
   }},
  {"tasks", read_tasks},
}};

void append_member(std::string& out, const workflow_member& x, bool held) {
  object_writer json{out};
  json.text("name", x.name)
    .text("id", to_string(x.id))
    .text("status", name_of(x.status))
    .boolean("held", held)
    .text("rollback", name_of(x.rollback))
    .texts("depends_on", x.depends_on)
    .close();
}

void append_workflow(std::string& out, const workflow_record& x, bool whole, const std::set<task_id>& held = {}) {
  object_writer json{out};
  json.text("id", to_string(x.id))
    .text("name", x.name)
    .text("status", name_of(x.status))
    .text("compensation", name_of(x.compensation))
    .time("created_at", x.created_at)
    .time("finished_at", x.finished_at)
    .text_or_null("failed_task", x.failed_task)
    .text_or_null("cancel_reason", x.cancel_reason);
  if (whole) {
    auto& tasks = json.member("tasks");
    append_array(tasks, x.tasks,
                 [&](const workflow_member& task) { append_member(tasks, task, held.count(task.id) > 0); });
  }
  json.close();
}

// A member has only a status, so the held ones are looked up by the task filter.
caf::expected<std::set<task_id>> held_members(service& s, const workflow_record& workflow) {
  std::set<task_id> held;
  const auto is_pending = [](const workflow_member& x) { return x.status == task_status::pending; };
  if (std::none_of(workflow.tasks.begin(), workflow.tasks.end(), is_pending) || !has_held_tasks(s))
    return held;
  list_request list;
  list.limit = 1000;
  list.filter.statuses = {task_status::pending};
  list.filter.workflow = workflow.id;
  select_held(list.filter);
  do {
    const auto page = s.ask<task_page>(list);
    if (!page)
      return page.error();
    for (const auto& task : page->tasks)
      held.insert(task.spec.id);
    list.before = page->next;
  } while (list.before);
  return held;
}

response workflow_response(const caf::expected<workflow_record>& workflow, const std::set<task_id>& held = {}) {
  if (!workflow)
    return error_response(workflow.error());
  response out;
  append_workflow(out.body, *workflow, true, held);
  return out;
}

response no_such_workflow(const request& x) {
  return error_response(404, "not_found", "no workflow has the id \"" + x.values.front() + "\"; an id is a UUID");
}

response create_workflow(service& s, const request& x) {
  workflow_body body;
  body.now = now();
  auto check = [](const workflow_body& read, error_list& errors) {
    if (!read.has_name)
      refuse_missing(place{}, errors, "name");
    if (!read.has_tasks)
      refuse_missing(place{}, errors, "tasks");
    if (read.declines_compensation && !read.compensating.empty())
      errors.add(place{}.child("compensate"), "value_error",
                 "expected true or no value, because a task has a compensating task; got false");
  };
  if (auto error = read_body(x, workflow_rules, body, check))
    return std::move(*error);
  for (auto& member : body.request.tasks) {
    if (auto refused = limit_task(x.who, member.task))
      return error_response(*refused);
    add_trace_context(x.trace, member.task);
  }
  for (auto& [position, undo] : body.compensating) {
    if (auto refused = limit_task(x.who, undo))
      return error_response(*refused);
    auto& step = body.request.tasks[position].task;
    auto spec = std::make_shared<task_spec>(*step.spec);
    spec->further.set(compensating_task, undo);
    step.spec = std::move(spec);
  }
  auto workflow = s.ask<workflow_record>(std::move(body.request));
  auto out = workflow_response(workflow);
  if (workflow)
    out.header("Location", std::string{api_root} + "/workflows/" + to_string(workflow->id));
  return out;
}

response list_workflows(service& s, const request& x) {
  error_list errors;
  list_workflows_request list;
  int64_t limit = list.limit;
  x.parameters.read_integer("limit", 1, 1000, limit, errors);
  list.limit = static_cast<uint32_t>(limit);
  if (const auto* cursor = x.parameters.find("cursor")) {
    list.before = parse_task_id(*cursor);
    if (!list.before)
      errors.add(place{place::document::query}.child("cursor"), "value_error",
                 "expected the `next` value of the previous page");
  }
  if (!errors.empty())
    return error_response(errors);
  if (auto refusal = read_consistency(x, list.level))
    return std::move(*refusal);
  auto page = s.ask<workflow_page>(list);
  if (!page)
    return error_response(page.error());
  response out;
  object_writer json{out.body};
  auto& workflows = json.member("workflows");
  append_array(workflows, page->workflows, [&](const workflow_record& w) { append_workflow(workflows, w, false); });
  json.text_or_null("next", page->next ? to_string(*page->next) : std::string{}).close();
  return out;
}

response get_workflow(service& s, const request& x) {
  auto id = id_of(x);
  if (!id)
    return no_such_workflow(x);
  get_workflow_request get{*id};
  if (auto refusal = read_consistency(x, get.level))
    return std::move(*refusal);
  const auto workflow = s.ask<workflow_record>(get);
  const auto held = workflow ? held_members(s, *workflow) : std::set<task_id>{};
  return held ? workflow_response(workflow, *held) : error_response(held.error());
}

constexpr std::array<field_rule<cancel_workflow_request>, 1> cancel_workflow_rules{{
  {"reason", [](const input& in, cancel_workflow_request& x) { read_text(in, 0, limits::message_bytes, x.reason); }},
}};

response cancel_workflow(service& s, const request& x) {
  auto id = id_of(x);
  if (!id)
    return no_such_workflow(x);
  cancel_workflow_request cancel;
  cancel.id = *id;
  if (!x.body.empty())
    if (auto error = read_body(x, cancel_workflow_rules, cancel))
      return std::move(*error);
  cancel.reason = signed_reason(x.who, std::move(cancel.reason));
  return workflow_response(s.ask<workflow_record>(std::move(cancel)));
}

response retry_workflow(service& s, const request& x) {
  auto id = id_of(x);
  if (!id)
    return no_such_workflow(x);
  retry_workflow_request retry{*id};
  if (auto error = read_retry_body(x, retry.options))
    return std::move(*error);
  auto workflow = s.ask<workflow_record>(std::move(retry));
  return workflow ? workflow_response(workflow) : error_response(retry_problem(describe(workflow.error())));
}

} // namespace

std::vector<route> workflow_routes() {
  std::vector<route> rows{
    route{"POST", "/api/overwatch/workflows", needs::task_operator, create_workflow}
      .named("createWorkflow", "Submit a workflow")
      .details("Atomic: either all tasks are stored or none.")
      .needs_body("NewWorkflow")
      .example("release", R"({"name": "release", "compensate": true, "tasks": [{"name": "build",
        "payload": {"command": "build"}}, {"name": "publish", "depends_on": ["build"],
        "payload": {"command": "publish"}}]})")
      .returns(200, "Workflow", "The workflow.")
      .with_header(location_header())
      .fails_with({507}),
    route{"GET", "/api/overwatch/workflows", needs::viewer, list_workflows}
      .named("listWorkflows", "List workflows, newest first")
      .takes(consistency_parameter())
      .takes(in_query("limit", "integer", "Maximum number of workflows per page.").between(1, 1000).by_default("50"))
      .takes(cursor_parameter())
      .returns(200, "Workflows", "One page of results."),
    route{"GET", "/api/overwatch/workflows/{id}", needs::viewer, get_workflow}
      .named("getWorkflow", "Get a workflow")
      .takes({workflow_id_parameter(), consistency_parameter()})
      .returns(200, "Workflow", "The workflow with its tasks.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/workflows/{id}/cancel", needs::operator_, cancel_workflow}
      .named("cancelWorkflow", "Cancel every unfinished task of a workflow")
      .takes(workflow_id_parameter())
      .allows_body("Cancel")
      .example("reason", R"({"reason": "no longer needed"})")
      .returns(200, "Workflow", "The workflow.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/workflows/{id}/retry", needs::task_operator, retry_workflow}
      .named("retryWorkflow", "Rerun the failed, cancelled and undone tasks of a workflow, and the tasks after them")
      .details("The workflow keeps its id; each task that is rerun gets a new one. Returns 409 if there is nothing to "
               "rerun, if compensation is in progress or has failed, or if a task that is needed has been deleted.")
      .takes(workflow_id_parameter())
      .allows_body("Retry")
      .returns(200, "Workflow", "The workflow.")
      .fails_with({404, 409, 507}),
  };
  return tagged("workflows", std::move(rows));
}

} // namespace overwatch::http
