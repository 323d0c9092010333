#include "actors/front/step_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/front/request_checks.hpp"
#include "actors/state/steps/retry_fields.hpp"
#include "actors/state/tasks/child_marks.hpp"
#include "actors/state/values/submission_rules.hpp"
#include "actors/state/values/undeclared_gate.hpp"
#include "actors/state/values/worker_children.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "messages/constraint_scope.hpp"
#include "messages/front_bytes.hpp"
#include "messages/hold_choices.hpp"
#include "messages/required_gates.hpp"
#include "messages/retry.hpp"
#include "messages/retry_obstacle.hpp"
#include "messages/snapshot_scope.hpp"
#include "messages/task_spread.hpp"
#include "messages/workflow_ancestor.hpp"

#include <algorithm>
#include <random>
#include <set>
#include <utility>

namespace overwatch {

namespace {

// The parent's time, and 58 bits that depend on its id, its generation and the name. The standard fixes the algorithms.
task_id derived_child_id(const task_id& parent, std::optional<uint32_t> generation, const std::string& name) {
  constexpr uint64_t sequence_bits = 0xFFF;
  const auto text = (generation ? std::to_string(*generation) + '/' : "") + to_string(parent) + name;
  const std::vector<unsigned char> bytes(text.begin(), text.end());
  std::seed_seq seed(bytes.begin(), bytes.end());
  std::mt19937_64 random{seed};
  auto id = task_id_generator{random()}.next(timestamp{}, control_partition);
  id.high = (parent.high & ~sequence_bits) | (random() & sequence_bits);
  return id;
}

// For a child in another partition: its own id, and those that it had if an earlier run of its parent submitted it.
void derive_child_ids(task_spec& child, const task_spec& parent, const std::string& name) {
  const auto generation = parent.further.get(task_generation);
  child.id = derived_child_id(parent.id, generation, name);
  if (auto runs = parent.further.get(resumed_from)) {
    for (auto& id : runs->ids)
      id = derived_child_id(id, generation, name);
    child.further.set(earlier_children, *runs);
    if (const auto keeps = parent.further.get(strict_retry); keeps && !child_marks::is_of_map(name))
      child.further.set(strict_parent, *keeps);
    if (parent.further.get(restarts_children) == true)
      child.further.set(restarts_children, true);
  }
}

std::shared_ptr<task_spec> child_spec(const task_spec& x, const task_spec& parent, timestamp now) {
  auto spec = std::make_shared<task_spec>(x);
  remove_task_links(*spec);
  ask_for_gate_check(*spec);
  spec->further.take(earlier_children);
  spec->further.take(strict_parent);
  spec->further.take(restarts_children);
  for (const auto& entry : parent.context)
    if (spec->context.size() < task_limits::list_entries)
      spec->context.insert(entry);
  if (spec->fairness_key.empty())
    spec->fairness_key = parent.fairness_key;
  spec->origin = {origin_kind::task, to_string(parent.id)};
  spec->further.set(parent_task, parent.id);
  inherit_workflow_ancestor(*spec, parent);
  if (spec->created_at == timestamp{})
    spec->created_at = now;
  count_from(now, *spec);
  return spec;
}

} // namespace

template <class Reply, class Then>
void step_answers::propose(command x, size_t tasks, caf::typed_response_promise<Reply> promise, Then then,
                           std::function<void(const failure&)> refused) {
  intake_.propose(std::move(x), tasks)
    .then(
      [promise, then, refused = std::move(refused)](propose_reply& done) mutable {
        if (auto& result = done.results.front(); !result.error)
          then(result);
        else if (refused)
          refused(result.error);
        else
          promise.deliver(make_error(result.error));
      },
      promise);
}

// The parent is held if the operator can make the node accept its child. `attempt` needs no steps.
void step_answers::refuse_write(write_steps_request attempt, const failure& why, bool needs_choice,
                                page_promise promise) {
  auto deliver = [promise, why](const command_result&) mutable { promise.deliver(make_error(why)); };
  if (!needs_choice && !is_undeclared_gate(why)) {
    deliver({});
    return;
  }
  attempt.steps = {{step_kind::hold, needs_choice ? std::string{child_marks::remote_hold} : "undeclared gate"}};
  propose(std::move(attempt), 1, promise, deliver);
}

void step_answers::store(write_steps_request x, page_promise promise) {
  auto on_refused = [this, attempt = write_steps_request{x.id, x.fence, {}, x.limits}, promise](const failure& why) {
    refuse_write(attempt, why, false, promise);
  };
  const auto count = x.steps.size();
  std::set<std::string> cancelled;
  for (const auto& step : x.steps)
    if (step.operation == step_operation::cancel && gateway_.options.partition != control_partition)
      cancelled.insert(step.name);
  auto on_accepted = [this, promise, cancelled](command_result& done) {
    std::vector<task_id> children;
    for (const auto& step : done.steps)
      if (step.kind == step_kind::child && step.status == step_status::waiting && cancelled.contains(step.name) &&
          step.child.partition() != gateway_.options.partition)
        children.push_back(step.child);
    cancel_remote_children(done.id, std::move(children), {std::move(done.steps)}, promise);
  };
  propose(std::move(x), count, promise, on_accepted, on_refused);
}

// Then delivers the page. After a failure the worker repeats its write, which cancels the rest.
void step_answers::cancel_remote_children(const task_id& parent, std::vector<task_id> children, step_page page,
                                          page_promise promise) {
  if (children.empty()) {
    promise.deliver(std::move(page));
    return;
  }
  const auto child = children.back();
  children.pop_back();
  const auto next = [this, parent, children, page, promise] {
    cancel_remote_children(parent, children, page, promise);
  };
  const auto failed = [next, promise](caf::error& why) mutable {
    if (const auto code = describe(why).code; code == ec::conflict || code == ec::not_found) // it has ended
      next();
    else
      promise.deliver(std::move(why));
  };
  const auto request = [this, failed](auto x, auto then) {
    gateway_.request(gateway_.links.front, std::move(x)).then(then, failed);
  };
  request(get_request{child}, [parent, next, request](const task_record& task) {
    if (task.spec.further.get(parent_task) != parent)
      next();
    else
      request(cancel_request{task.spec.id, "its parent task " + to_string(parent) + " cancelled it"},
              [next](const task_record&) { next(); });
  });
}

caf::result<step_page> step_answers::write(write_steps_request& x) {
  for (auto& step : x.steps) {
    step.error.resize(front_bytes(step.error, task_limits::message_bytes).size());
    step.execution = std::clamp<std::chrono::microseconds>(step.execution, {}, task_limits::max_timeout);
    step.submitted = {};
  }
  if (x.steps.front().operation == step_operation::running)
    return gateway_.read(gateway_.links.replica, x);
  auto promise = gateway_.self->make_response_promise<step_page>();
  if (std::ranges::none_of(
        x.steps, [](const auto& step) { return step.task.spec != nullptr || step.kind == step_kind::continuation; })) {
    store(std::move(x), promise);
    return promise;
  }
  auto held = std::make_shared<write_steps_request>(std::move(x));
  auto known = [this, held] {
    return std::all_of(held->steps.begin(), held->steps.end(),
                       [this](const auto& step) { return gateway_.knows(step.task); });
  };
  auto read_parent = [this, held, promise](done) {
    (gateway_.options.partition == control_partition ? gateway_.read(gateway_.links.replica, get_request{held->id})
                                                     : read_with_constraints(held))
      .then([this, held, promise](const task_record& parent) { prepare_children(held, parent, promise); }, promise);
  };
  if (known())
    read_parent({});
  else
    gateway_.when_declared(known).then(read_parent, promise);
  return promise;
}

// The limits of a child's type decide about its partition.
answer<task_record> step_answers::read_with_constraints(request_ptr x) {
  std::set<std::string> keys;
  for (const auto& step : x->steps)
    if (const auto& spec = step.task.spec) {
      keys.insert(std::string{type_constraints_setting} + spec->task_type);
      keys.insert(std::string{type_constraints_setting} + subsystem_scope(spec->task_type, spec->subsystem));
    }
  if (!keys.empty()) {
    auto settings = co_await gateway_.read_settings(std::ranges::to<std::vector>(keys));
    for (const auto& key : keys)
      gateway_.constraints.set(key, settings[key]);
  }
  co_return co_await gateway_.read(gateway_.links.replica, get_request{x->id});
}

void step_answers::prepare_children(const request_ptr& x, const task_record& parent, page_promise promise) {
  if (auto fault = check_step_writer(parent.spec, parent.state, x->fence, x->limits)) {
    promise.deliver(make_error(fault));
    return;
  }
  const auto own = gateway_.options.partition;
  const auto partitions = static_cast<uint32_t>(gateway_.links.replicas.size());
  const auto time = gateway_.options.clock();
  submit_request elsewhere;
  std::vector<size_t> positions;
  for (size_t i = 0; i < x->steps.size(); ++i) {
    auto& [spec, payload] = x->steps[i].task;
    if (x->worker_role && x->steps[i].kind == step_kind::continuation) // it chooses a payload, as for a child
      if (auto fault = check_worker_child(parent.spec, x->limits, gateway_.options.handled_types)) {
        promise.deliver(make_error(step_failure(*x, i, fault)));
        return;
      }
    if (!spec)
      continue;
    auto fault = gateway_.check_task(x->steps[i].task);
    if (!fault && x->worker_role)
      fault = check_worker_child(*spec, x->limits, gateway_.options.handled_types);
    if (fault) {
      promise.deliver(make_error(step_failure(*x, i, fault, "/task")));
      return;
    }
    auto child = child_spec(*spec, parent.spec, time);
    if (x->worker_role && !child->unique_key.empty())
      child->further.set(submitting_key, key_tag_of(parent.state.worker).value_or(""));
    const auto constraints = constraints_of(gateway_.constraints, *child);
    if (own == control_partition || (choose_partition(*child, own, partitions) != control_partition &&
                                     (!constraints || !constraints->has_limits()))) {
      child->id = gateway_.ids.next(time, own);
      spec = std::move(child);
      continue;
    }
    derive_child_ids(*child, parent.spec, x->steps[i].name);
    elsewhere.tasks.push_back({std::move(child), payload});
    positions.push_back(i);
    x->steps[i].task = {};
  }
  if (positions.empty()) {
    store(std::move(*x), std::move(promise));
    return;
  }
  auto record = [this, x, positions, promise](const submit_reply& reply) mutable {
    for (size_t i = 0; i < positions.size(); ++i) {
      if (const auto& fault = reply.receipts[i].error) {
        refuse_write({x->id, x->fence, {}, x->limits}, step_failure(*x, positions[i], fault, "/task"),
                     fault.field == retry_needs_choice_field, promise);
        return;
      }
      x->steps[positions[i]].submitted = reply.receipts[i].id;
    }
    store(std::move(*x), promise);
  };
  gateway_.ask(gateway_.links.front, std::move(elsewhere)).then(record, promise);
}

caf::result<signal_receipt> step_answers::signal(signal_request& x) {
  auto promise = gateway_.self->make_response_promise<signal_receipt>();
  propose(std::move(x), 1, promise, [promise](const command_result& done) mutable {
    promise.deliver(signal_receipt{done.existing, done.status});
  });
  return promise;
}

} // namespace overwatch
