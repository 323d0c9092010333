#include "http/api/described_bodies.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/retries.hpp"
#include "http/json/task_json.hpp"
#include "http/json/task_reader.hpp"
#include "messages/compensation.hpp"
#include "messages/fields/workflow_graph.hpp"
#include "messages/front_bytes.hpp"
#include "messages/held_tasks.hpp"

#include <algorithm>
#include <set>

/// Workflows: submit, list, get, cancel and retry.
namespace overwatch::http {

response no_such_workflow(const request& x) {
  return error_response(404, "not_found", "no workflow has the id \"" + x.values.front() + "\"; an id is a UUID");
}

namespace {

namespace limits = task_limits;

struct workflow_body {
  submit_workflow_request request;
  timestamp now;
  std::map<size_t, submission> compensating; // by the position of its step
};

void add_fault(const input& in, fields::graph_fault fault) {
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
  for (auto& fault : fields::check_graph(x.request.tasks).faults)
    add_fault(in, std::move(fault));
}

constexpr std::array<field_rule<workflow_body>, 1> own_workflow_members{{{"tasks", read_tasks}}};

void append_workflow(std::string& out, const workflow_record& x, const std::set<task_id>& held) {
  object_writer json{out};
  add_fields(json, fields::workflow_state_fields(), x);
  json.array("tasks", x.tasks, [&held](std::string& list, const workflow_member& task) {
    object_writer member{list};
    add_fields(member, fields::workflow_member_fields(), task).boolean("held", held.count(task.id) > 0).close();
  });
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
  append_workflow(out.body, *workflow, held);
  return out;
}

// In a cluster, a later task or attempt would not find the files that an unplaced task has changed.
std::optional<response> refuse_unplaced_files(service& s, const submit_workflow_request& workflow) {
  error_list errors;
  const place root;
  const auto tasks = root.child("tasks");
  for (size_t i = 0; i < workflow.tasks.size(); ++i) {
    const auto& spec = *workflow.tasks[i].task.spec;
    if (!spec.snapshot.files.empty() && spec.placement.node.empty() && spec.placement.labels.empty())
      errors.add(tasks.child(i).child("placement"), "missing",
                 "task \"" + spec.name +
                   "\" would change files on whichever server is free: set placement.node in it, and in the tasks that "
                   "use those files");
  }
  if (errors.empty())
    return std::nullopt;
  const auto cluster = s.ask<cluster_status>(cluster_request{});
  if (!cluster)
    return error_response(cluster.error());
  return cluster->nodes.size() > 1 ? std::optional{error_response(errors)} : std::nullopt;
}

response create_workflow(service& s, const request& x) {
  workflow_body body;
  body.now = now();
  const auto read = [&](const input& in) {
    if (read_fields(in, {{fields::new_workflow_fields(), body.request}}, body.now, {own_workflow_members, body}) &&
        member_of(&in.value, "compensate") != nullptr && !body.request.compensate && !body.compensating.empty())
      in.errors.add(in.at.child("compensate"), "value_error",
                    "expected true or no value, because a task has a compensating task; got false");
  };
  if (auto error = read_body(x, read))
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
  if (auto refusal = refuse_unplaced_files(s, body.request))
    return std::move(*refusal);
  auto workflow = s.ask<workflow_record>(std::move(body.request));
  auto out = workflow_response(workflow);
  if (workflow)
    out.header("Location", std::string{api_root} + "/workflows/" + to_string(workflow->id));
  return out;
}

response list_workflows(service& s, const request& x) {
  error_list errors;
  list_workflows_request list;
  x.parameters.read_integer("limit", 1, 1000, list.limit, errors);
  list.before = x.parameters.read_cursor(errors);
  if (!errors.empty())
    return error_response(errors);
  if (auto refusal = read_consistency(x, list.level))
    return std::move(*refusal);
  auto page = s.ask<workflow_page>(list);
  if (!page)
    return error_response(page.error());
  response out;
  object_writer json{out.body};
  json.array("workflows", page->workflows, with_fields(fields::workflow_state_fields()));
  json.text_or_null("next", page->next ? to_string(*page->next) : std::string{}).close();
  return out;
}

response get_workflow(service& s, const request& x, const task_id& id) {
  get_workflow_request get{id};
  if (auto refusal = read_consistency(x, get.level))
    return std::move(*refusal);
  const auto workflow = s.ask<workflow_record>(get);
  const auto held = workflow ? held_members(s, *workflow) : std::set<task_id>{};
  return held ? workflow_response(workflow, *held) : error_response(held.error());
}

response cancel_workflow(service& s, const request& x, const task_id& id) {
  cancel_request body;
  if (auto error = read_optional_body(x, {{fields::cancel_fields(), body}}))
    return std::move(*error);
  return workflow_response(
    s.ask<workflow_record>(cancel_workflow_request{id, signed_reason(x.who, std::move(body.reason))}));
}

response retry_workflow(service& s, const request& x, const task_id& id) {
  retry_workflow_request retry{id};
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
    route{"GET", "/api/overwatch/workflows/{id}", needs::viewer, with_id<get_workflow, no_such_workflow>}
      .named("getWorkflow", "Get a workflow")
      .takes({workflow_id_parameter(), consistency_parameter()})
      .returns(200, "Workflow", "The workflow with its tasks.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/workflows/{id}/cancel", needs::operator_, with_id<cancel_workflow, no_such_workflow>}
      .named("cancelWorkflow", "Cancel every unfinished task of a workflow")
      .takes(workflow_id_parameter())
      .allows_body("Cancel")
      .example("reason", R"({"reason": "no longer needed"})")
      .returns(200, "Workflow", "The workflow.")
      .fails_with({404, 409, 507}),
    route{"POST", "/api/overwatch/workflows/{id}/retry", needs::task_operator,
          with_id<retry_workflow, no_such_workflow>}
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
