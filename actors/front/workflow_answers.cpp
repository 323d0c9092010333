#include "actors/front/workflow_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "actors/state/values/workflow_order.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "messages/compensation.hpp"
#include "messages/receiving_server.hpp"
#include "messages/required_gates.hpp"
#include "messages/snapshot_scope.hpp"

#include <algorithm>

namespace overwatch {

namespace {

// Removes it from the step, whose other extension fields have a smaller limit.
std::optional<submission> take_compensating_task(submission& step) {
  if (!step.spec || !has_compensating_task(*step.spec))
    return std::nullopt;
  auto spec = std::make_shared<task_spec>(*step.spec);
  step.spec = spec;
  return spec->further.take(compensating_task);
}

failure check_compensating_task(const submission& x) {
  const auto& spec = *x.spec;
  if (auto bytes = encode(spec).size() + x.payload->size(); bytes > max_compensation_bytes)
    return {ec::invalid, "/payload",
            "the compensating task has " + std::to_string(bytes) + " bytes; at most " +
              std::to_string(max_compensation_bytes) + " are allowed: pass larger data in the result of its step"};
  const std::initializer_list<std::pair<const char*, bool>> refused{{"/depends_on", !spec.depends_on.empty()},
                                                                    {"/scheduled_at", spec.scheduled_at.has_value()},
                                                                    {"/deadline", spec.deadline.has_value()},
                                                                    {"/unique_key", !spec.unique_key.empty()},
                                                                    {"/cache", !spec.cache.key.empty()}};
  for (const auto& [field, is_set] : refused)
    if (is_set)
      return {ec::invalid, field, "a compensating task always runs when its step is undone: omit this field"};
  return {};
}

} // namespace

failure workflow_answers::check_step(submission x) const {
  auto undo = take_compensating_task(x);
  if (auto fault = gateway_.check_task(x); fault || !undo)
    return fault;
  if (x.spec->keep_snapshot.count() > 0)
    return {ec::invalid, "/keep_snapshot", "cannot be combined with a compensating task: omit one of them"};
  auto fault = gateway_.check_task(*undo);
  if (!fault)
    fault = check_compensating_task(*undo);
  fault.field = "/compensation" + fault.field;
  return fault;
}

failure workflow_answers::check(const submit_workflow_request& x) const {
  if (x.name.empty() || x.name.size() > task_limits::name_bytes)
    return {ec::invalid, "/name", "give the workflow a name of 1 to 256 bytes"};
  if (x.tasks.empty() || x.tasks.size() > task_limits::workflow_tasks)
    return {ec::invalid, "/tasks",
            std::to_string(x.tasks.size()) + " tasks; a workflow has 1 to " +
              std::to_string(task_limits::workflow_tasks)};
  for (size_t i = 0; i < x.tasks.size(); ++i) {
    const auto& task = x.tasks[i].task;
    if (auto fault = check_step(task)) {
      fault.field = "/tasks/" + std::to_string(i) + fault.field;
      return fault;
    }
  }
  return {};
}

workflow_command workflow_answers::command_for(submit_workflow_request x, const std::vector<size_t>& order) {
  auto time = gateway_.options.clock();
  workflow_command command;
  auto& record = command.record;
  record.id = x.id.is_nil() ? gateway_.ids.next(time, gateway_.options.partition) : x.id;
  record.name = x.name;
  x.compensate = x.compensate || std::any_of(x.tasks.begin(), x.tasks.end(),
                                             [](const auto& one) { return has_compensating_task(*one.task.spec); });
  record.compensation = x.compensate ? compensation_status::ready : compensation_status::off;
  std::map<std::string, task_id> ids;
  for (auto i : order) {
    auto& member = x.tasks[i];
    auto spec = std::make_shared<task_spec>(*member.task.spec);
    spec->id = gateway_.ids.next(time, gateway_.options.partition);
    count_from(time, *spec);
    spec->created_at = time;
    spec->workflow = record.id;
    remove_task_links(*spec);
    ask_for_gate_check(*spec);
    spec->depends_on.reserve(spec->depends_on.size() + member.depends_on.size());
    for (const auto& parent : member.depends_on)
      spec->depends_on.push_back(ids.at(parent));
    if (x.compensate && has_snapshot_scope(*spec) && spec->keep_snapshot.count() == 0 && !has_compensating_task(*spec))
      spec->keep_snapshot = gateway_.options.keep_for_compensation;
    ids[member.name] = spec->id;
    record.tasks.push_back(
      {member.name, spec->id, task_status::pending, rollback_status::none, std::move(member.depends_on)});
    command.tasks.push_back({std::move(spec), member.task.payload});
  }
  return command;
}

answer<workflow_record> workflow_answers::submit(submit_workflow_request x) {
  const auto is_known = [&] {
    return std::ranges::all_of(x.tasks, [this](const auto& one) {
      auto undo = one.task.spec ? one.task.spec->further.get(compensating_task) : std::nullopt;
      return gateway_.knows(one.task) && (!undo || gateway_.knows(*undo));
    });
  };
  if (!is_known() || std::ranges::any_of(x.tasks, [](const auto& one) { return is_placed_by_receiver(one.task); }))
    co_await gateway_.when_declared(is_known);
  if (auto fault = check(x))
    co_return make_error(fault);
  const auto order = order_of_tasks(x.tasks);
  if (!order)
    co_return order.error();
  auto workflow = command_for(std::move(x), *order);
  const get_workflow_request stored{workflow.record.id};
  co_await first_accepted(intake_.propose(std::move(workflow), order->size()));
  co_return co_await gateway_.ask(gateway_.links.replica, stored);
}

answer<workflow_record> workflow_answers::cancel(cancel_workflow_request x) {
  co_await gateway_.change(cancel_workflow_command{x.id, x.reason});
  co_return co_await gateway_.ask(gateway_.links.replica, get_workflow_request{x.id});
}

} // namespace overwatch
