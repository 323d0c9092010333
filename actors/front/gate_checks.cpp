#include "actors/front/gate_checks.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/values/undeclared_gate.hpp"
#include "messages/declarations.hpp"
#include "messages/definition_pause.hpp"
#include "messages/guarded_name.hpp"

#include <algorithm>
#include <memory>

namespace overwatch {

namespace {

using gate_names = std::vector<std::string>;

answer<done> patience(gateway_context& gateway) {
  constexpr milliseconds shortest{50};
  return gateway.pause(std::max(shortest, gateway.options.declaration_patience));
}

bool is_being_deleted(const gateway_context& gateway, const std::string& gate) {
  return std::ranges::any_of(gateway.gate_deletions, [&](const auto& deletion) {
    const auto name = deletion.lock();
    return name && *name == gate;
  });
}

gate_names gates_of_commands(const std::vector<command>& commands) {
  gate_names result;
  auto add = [&](const submission& x) {
    if (x.spec)
      result.append_range(x.spec->required_gates);
  };
  for (const auto& x : commands)
    if (const auto* submit = std::get_if<submit_command>(&x))
      add(submit->task);
    else if (const auto* workflow = std::get_if<workflow_command>(&x))
      std::ranges::for_each(workflow->tasks, add);
    else if (const auto* write = std::get_if<write_steps_request>(&x))
      std::ranges::for_each(write->steps, add, &step_write::task);
  return result;
}

gate_names gates_of_template(const submission& x) { return x.spec ? x.spec->required_gates : gate_names{}; }

gate_names gates_of(const gateway_context&, const schedule_definition& x) { return gates_of_template(x.task); }
gate_names gates_of(const gateway_context&, const monitor_definition& x) { return gates_of_template(x.repair.task); }
gate_names gates_of(const gateway_context&, const rollout_definition& x) { return gates_of_template(x.task); }

// The generator reports a task that cannot be read.
gate_names gates_of(const gateway_context& gateway, const rule_definition& x) {
  if (x.task_json.empty() || !gateway.options.parse_task)
    return {};
  const auto task = gateway.options.parse_task(x.task_json);
  return task ? gates_of_template(*task) : gate_names{};
}

std::string name_without_guard(std::string name) {
  definition_guard::take_from(name);
  return name;
}

std::string name_of_record(const rollout_record& x) { return to_string(x.id); }
std::string name_of_record(const auto& x) { return x.name; }

} // namespace

// -- tasks ---------------------------------------------------------------------

answer<propose_reply> gate_checks::propose(propose_request x, caf::duration limit) {
  return gates_of_commands(x.commands).empty() ? propose_now(std::move(x), limit)
                                               : propose_with_gates(std::move(x), limit);
}

answer<propose_reply> gate_checks::propose_now(propose_request x, caf::duration limit) {
  return gateway_.send<propose_reply>(caf::actor_cast<caf::actor>(gateway_.links.scheduler),
                                      caf::make_message(std::move(x)), limit, false);
}

answer<propose_reply> gate_checks::propose_after_deletions(propose_request x, caf::duration limit) {
  const auto gates = gates_of_commands(x.commands);
  while (std::ranges::any_of(gates, [this](const auto& gate) { return is_being_deleted(gateway_, gate); }))
    co_await patience(gateway_);
  co_return co_await propose_now(std::move(x), limit);
}

answer<propose_reply> gate_checks::propose_with_gates(propose_request x, caf::duration limit) {
  auto reply = co_await propose_after_deletions(x, limit);
  if (!gateway_.may_await_declaration() ||
      std::ranges::none_of(reply.results, is_undeclared_gate, &command_result::error))
    co_return reply;
  auto all = std::exchange(x.commands, {});
  std::vector<size_t> refused; // also for another reason, such as a dependency on a refused task
  for (size_t i = 0; i < all.size(); ++i)
    if (reply.results[i].error) {
      x.commands.push_back(std::move(all[i]));
      refused.push_back(i);
    }
  co_await patience(gateway_);
  auto second = co_await propose_after_deletions(std::move(x), limit);
  for (size_t i = 0; i < refused.size(); ++i)
    reply.results[refused[i]] = std::move(second.results[i]);
  co_return reply;
}

answer<why_reply> gate_checks::explain(why_request x) {
  auto reply = co_await gateway_.read(gateway_.links.scheduler, x);
  const auto gate = reply.data.find("name");
  if (reply.kind != wait_kind::gate || gate == reply.data.end())
    co_return reply;
  const document_request request{document_kind::gate, gate->second};
  const auto stored = co_await gateway_.ask(gateway_.links.replica, request).or_error();
  if (!stored && describe(stored.error()).code == ec::not_found)
    reply.sentence = "Waiting for gate " + gate->second + ", which is not declared. `overwatch gates set` declares it.";
  co_return reply;
}

// -- definitions ---------------------------------------------------------------

answer<done> gate_checks::check_declared(gate_names gates, std::string field, gate_names tolerated) {
  if (gates.empty()) {
    co_await gateway_.when_current();
    co_return done{};
  }
  for (auto may_wait = true;; may_wait = false) {
    const auto declared = co_await gateway_.read(gateway_.links.gates, gates_request{});
    const auto missing = std::ranges::find_if(gates, [&](const std::string& name) {
      return (!std::ranges::contains(declared.gates, name, &gate_record::name) || is_being_deleted(gateway_, name)) &&
             !std::ranges::contains(tolerated, name);
    });
    if (missing == gates.end())
      co_return done{};
    if (!may_wait || !gateway_.may_await_declaration()) {
      std::set<std::string> others;
      for (const auto& gate : declared.gates)
        if (gate.name != *missing)
          others.insert(gate.name);
      const auto fault = undeclared_gate(*missing, static_cast<size_t>(missing - gates.begin()), others);
      co_return make_error(fault.code, fault.message, field + fault.field);
    }
    co_await patience(gateway_);
  }
}

answer<gate_names> gate_checks::stored_gates(put_schedule_request x) {
  const schedule_request request{name_without_guard(x.name)};
  const auto stored = co_await gateway_.ask(gateway_.links.generator, request).or_error();
  co_return stored ? gates_of(gateway_, stored->definition) : gate_names{};
}

answer<gate_names> gate_checks::stored_gates(put_monitor_request x) {
  const monitors_request request{name_without_guard(x.name)};
  const auto stored = co_await gateway_.ask(gateway_.links.health, request).or_error();
  co_return stored && stored->monitors.size() == 1 ? gates_of(gateway_, stored->monitors.front().definition)
                                                   : gate_names{};
}

answer<gate_names> gate_checks::stored_gates(put_rule_request x) {
  const rule_request request{name_without_guard(x.name)};
  const auto stored = co_await gateway_.ask(gateway_.links.generator, request).or_error();
  co_return stored ? gates_of(gateway_, stored->definition) : gate_names{};
}

// A definition whose gate is missing can still be paused. Until the format has risen, a server may resume a definition
// with a put that has no condition.
template <class Record, class Owner, class Request>
answer<Record> gate_checks::save(Owner owner, Request x, std::string field) {
  const auto gates = gates_of(gateway_, x.definition);
  gate_names tolerated;
  if (is_paused(x.definition) && !gates.empty())
    tolerated = co_await stored_gates(x);
  co_await check_declared(gates, std::move(field), std::move(tolerated));
  if (!x.name.contains(guard_separator) && co_await gateway_.read_format() >= type_rules_format)
    x.name = with_guard(std::move(x.name), keeps_pause_guard);
  co_return co_await gateway_.ask(owner, std::move(x));
}

answer<schedule_record> gate_checks::pass(put_schedule_request x) {
  return save<schedule_record>(gateway_.links.generator, std::move(x), "/task");
}

answer<monitor_record> gate_checks::pass(put_monitor_request x) {
  return save<monitor_record>(gateway_.links.health, std::move(x), "/repair/task");
}

answer<rule_record> gate_checks::pass(put_rule_request x) {
  return save<rule_record>(gateway_.links.generator, std::move(x), "/task");
}

answer<rollout_record> gate_checks::pass(create_rollout_request x) {
  co_await check_declared(gates_of(gateway_, x.definition), "/task");
  co_return co_await gateway_.ask(gateway_.links.rollouts, std::move(x));
}

// -- deletions -----------------------------------------------------------------

answer<std::string> gate_checks::find_user(std::string gate) {
  const auto& links = gateway_.links;
  std::string user;
  const auto has_user = [&](const std::string& kind, const auto& records) {
    const auto found = std::ranges::find_if(
      records, [&](const auto& x) { return std::ranges::contains(gates_of(gateway_, x.definition), gate); });
    if (found != records.end())
      user = kind + " \"" + name_of_record(*found) + "\" requires it: change or end that first";
    return !user.empty();
  };
  auto schedules = (co_await gateway_.ask(links.generator, schedules_request{})).schedules;
  std::erase_if(schedules, [](const auto& x) { return undeclared_time_of(x.definition).has_value(); });
  if (has_user("schedule", schedules))
    co_return user;
  if (has_user("rule", (co_await gateway_.ask(links.generator, rules_request{})).rules))
    co_return user;
  if (has_user("monitor", (co_await gateway_.ask(links.health, monitors_request{})).monitors))
    co_return user;
  if (has_user("rollout", (co_await gateway_.ask(links.rollouts, rollouts_request{true})).rollouts))
    co_return user;

  // As a batch, this command overtakes none of the submits that were proposed before the deletion began.
  const propose_request barrier{.commands = {continue_command{}}, .is_batch = true};
  co_await gateway_.ask(links.scheduler, barrier);
  list_request search{{}, 1, {}};
  search.filter.statuses = {task_status::pending, task_status::queued, task_status::running, task_status::retrying};
  search.filter.required_gate = gate;
  const auto front = links.front ? links.front : caf::actor_cast<partition_gateway_actor>(gateway_.self);
  do { // a page can be empty because its search was cut short
    const auto page = co_await gateway_.ask(front, search);
    if (!page.tasks.empty())
      co_return "the unfinished task " + to_string(page.tasks.front().spec.id) +
        " requires it: wait for such tasks, or cancel them; `overwatch list-tasks --required-gate " +
        strings::shell_quoted(gate) + "` lists them";
    search.before = page.next;
  } while (search.before);
  co_return user;
}

// The gate counts as being deleted until this coroutine ends.
answer<gate_record> gate_checks::pass(remove_gate_request x) {
  const auto gate = std::make_shared<std::string>(x.name);
  definition_guard::take_from(*gate);
  std::erase_if(gateway_.gate_deletions, [](const auto& deletion) { return deletion.expired(); });
  gateway_.gate_deletions.emplace_back(gate);
  const auto declared = co_await gateway_.read(gateway_.links.gates, gates_request{});
  if (std::ranges::contains(declared.gates, *gate, &gate_record::name)) // otherwise the gate manager reports that
    if (const auto user = co_await find_user(*gate); !user.empty())
      co_return make_error(ec::conflict, "gate \"" + *gate + "\" cannot be deleted, because " + user, "/name");
  co_return co_await gateway_.ask(gateway_.links.gates, std::move(x));
}

} // namespace overwatch
