#include "actors/front/gate_checks.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/state/values/undeclared_gate.hpp"
#include "messages/guarded_name.hpp"

#include <algorithm>
#include <memory>

namespace overwatch {

namespace {

using gate_names = std::vector<std::string>;

void after_patience(gateway_context& gateway, std::function<void()> then) {
  constexpr milliseconds shortest{50};
  gateway.undeclared.push_back(std::move(then));
  gateway.self->delayed_send(gateway.self, std::max(shortest, gateway.options.declaration_patience),
                             caf::tick_atom::value);
}

bool is_being_deleted(const gateway_context& gateway, const std::string& gate) {
  return std::ranges::any_of(gateway.gate_deletions, [&](const auto& deletion) {
    const auto name = deletion.lock();
    return name && *name == gate;
  });
}

// -- tasks ---------------------------------------------------------------------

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

// A proposal whose tasks have gates. It keeps the commands, because it may have to repeat some of them.
struct gated_proposal : std::enable_shared_from_this<gated_proposal> {
  gateway_context* gateway = nullptr;
  caf::duration limit;
  std::function<void(propose_reply&)> then;
  std::function<void(caf::error&)> failed;
  std::vector<command> commands; // that are still to be accepted
  std::vector<size_t> places;    // of those in `first_reply`
  std::optional<propose_reply> first_reply;
  bool is_batch = false;
  uint64_t client = 0;

  void send() {
    auto own = shared_from_this();
    if (std::ranges::any_of(gates_of_commands(commands), [&](const auto& x) { return is_being_deleted(*gateway, x); }))
      after_patience(*gateway, [own] { own->send(); });
    else
      on_reply(
        gateway->self->request(gateway->links.scheduler, limit,
                               propose_request{.commands = commands, .is_batch = is_batch, .client = client}),
        [own](propose_reply& reply) { own->first_reply ? own->take_second(reply) : own->take_first(reply); }, failed);
  }

  void take_first(propose_reply& reply) {
    if (!gateway->may_await_declaration() ||
        std::ranges::none_of(reply.results, is_undeclared_gate, &command_result::error)) {
      then(reply);
      return;
    }
    std::vector<command> refused; // also for another reason, such as a dependency on a refused task
    for (size_t i = 0; i < commands.size(); ++i)
      if (reply.results[i].error) {
        refused.push_back(std::move(commands[i]));
        places.push_back(i);
      }
    commands = std::move(refused);
    first_reply = std::move(reply);
    after_patience(*gateway, [own = shared_from_this()] { own->send(); });
  }

  void take_second(propose_reply& reply) {
    for (size_t i = 0; i < places.size(); ++i)
      first_reply->results[places[i]] = std::move(reply.results[i]);
    then(*first_reply);
  }
};

// -- definitions ---------------------------------------------------------------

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

template <class Definition>
bool requires_gate(const gateway_context& gateway, const Definition& x, const std::string& gate) {
  return std::ranges::contains(gates_of(gateway, x), gate);
}

// Only a run shows the tasks of a script, so a script that sets gates requires each one that it quotes.
bool requires_gate(const gateway_context& gateway, const rule_definition& x, const std::string& gate) {
  const auto is_quoted = x.make.contains('"' + gate + '"') || x.make.contains('\'' + gate + '\'');
  return (is_quoted && x.make.contains("required_gates")) || std::ranges::contains(gates_of(gateway, x), gate);
}

template <class Reply>
void with_declared_gates(gateway_context& gateway, const gate_names& gates, const std::string& field, bool may_wait,
                         const std::function<void()>& then, caf::typed_response_promise<Reply> promise) {
  auto compare = [&gateway, gates, field, may_wait, then, promise](const gates_reply& declared) mutable {
    const auto missing = std::ranges::find_if(gates, [&](const std::string& name) {
      return !std::ranges::contains(declared.gates, name, &gate_record::name) || is_being_deleted(gateway, name);
    });
    if (missing == gates.end()) {
      then();
    } else if (may_wait && gateway.may_await_declaration()) {
      after_patience(gateway, [&gateway, gates, field, then, promise] {
        with_declared_gates(gateway, gates, field, false, then, promise);
      });
    } else {
      const auto fault = undeclared_gate(*missing, static_cast<size_t>(missing - gates.begin()));
      promise.deliver(make_error(fault.code, fault.message, field + fault.field));
    }
  };
  gateway.look_up(gateway.links.gates, gates_request{}, compare, promise);
}

// `field`: where the request has its task.
template <class Reply, class Owner, class Request>
caf::result<Reply> pass_definition(gateway_context& gateway, const Owner& owner, const Request& x, const char* field) {
  const auto gates = gates_of(gateway, x.definition);
  if (gates.empty())
    return gateway.read<Reply>(owner, x);
  auto promise = gateway.self->make_response_promise<Reply>();
  auto pass = [&gateway, owner, x, promise] {
    gateway.ask(
      owner, x, [promise](Reply& reply) mutable { promise.deliver(std::move(reply)); }, promise);
  };
  with_declared_gates(gateway, gates, field, true, pass, promise);
  return promise;
}

// -- deletions -----------------------------------------------------------------

// Looks for what requires a gate, and deletes the gate if nothing does. The gate counts as being deleted for as long
// as a request of this object is open.
class gate_deletion : public std::enable_shared_from_this<gate_deletion> {
public:
  gate_deletion(gateway_context& gateway, remove_gate_request x, caf::typed_response_promise<gate_record> promise)
    : gateway_{gateway}, request_{std::move(x)}, gate_{request_.name}, promise_{std::move(promise)} {
    definition_guard::take_from(gate_);
  }

  void begin() {
    std::erase_if(gateway_.gate_deletions, [](const auto& x) { return x.expired(); });
    gateway_.gate_deletions.emplace_back(std::shared_ptr<const std::string>{shared_from_this(), &gate_});
    gateway_.look_up(
      gateway_.links.gates, gates_request{},
      [own = shared_from_this()](const gates_reply& declared) {
        if (std::ranges::contains(declared.gates, own->gate_, &gate_record::name))
          own->search_schedules();
        else
          own->remove(); // the gate manager reports that
      },
      promise_);
  }

private:
  void search_schedules() {
    search(gateway_.links.generator, schedules_request{}, &schedules_reply::schedules, "schedule",
           &gate_deletion::search_rules);
  }

  void search_rules() {
    search(gateway_.links.generator, rules_request{}, &rules_reply::rules, "rule", &gate_deletion::search_monitors);
  }

  void search_monitors() {
    search(gateway_.links.health, monitors_request{}, &monitors_reply::monitors, "monitor",
           &gate_deletion::search_rollouts);
  }

  void search_rollouts() {
    search(gateway_.links.rollouts, rollouts_request{true}, &rollouts_reply::rollouts, "rollout",
           &gate_deletion::await_submits);
  }

  static std::string name_of_record(const rollout_record& x) { return to_string(x.id); }
  static std::string name_of_record(const auto& x) { return x.name; }

  template <class Owner, class Request, class Reply, class Record>
  void search(const Owner& owner, const Request& x, std::vector<Record> Reply::*list, const char* kind,
              void (gate_deletion::*next)()) {
    auto examine = [own = shared_from_this(), list, kind, next](const Reply& reply) {
      const auto found = std::ranges::find_if(
        reply.*list, [&](const Record& y) { return requires_gate(own->gateway_, y.definition, own->gate_); });
      if (found == (reply.*list).end())
        (*own.*next)();
      else
        own->refuse(std::string{kind} + " \"" + name_of_record(*found) + "\" requires it: change or end that first");
    };
    gateway_.ask(owner, x, examine, promise_);
  }

  // As a batch, this command overtakes none of the submits that were proposed before the deletion began.
  void await_submits() {
    gateway_.ask(
      gateway_.links.scheduler, propose_request{.commands = {continue_command{}}, .is_batch = true},
      [own = shared_from_this()](const propose_reply&) { own->search_tasks({}); }, promise_);
  }

  // A page can be empty because its search was cut short.
  void search_tasks(std::optional<task_id> before) {
    list_request x{{}, 1, before};
    x.filter.statuses = {task_status::pending, task_status::queued, task_status::running, task_status::retrying};
    x.filter.required_gate = gate_;
    auto examine = [own = shared_from_this()](const task_page& page) {
      if (!page.tasks.empty())
        own->refuse("the unfinished task " + to_string(page.tasks.front().spec.id) +
                    " requires it: wait for such tasks, or cancel them; `overwatch list-tasks --required-gate " +
                    strings::shell_quoted(own->gate_) + "` lists them");
      else if (page.next)
        own->search_tasks(page.next);
      else
        own->remove();
    };
    const auto& front = gateway_.links.front;
    gateway_.ask(front ? front : caf::actor_cast<partition_gateway_actor>(gateway_.self), x, examine, promise_);
  }

  void refuse(const std::string& why) {
    promise_.deliver(make_error(ec::conflict, "gate \"" + gate_ + "\" cannot be deleted, because " + why, "/name"));
  }

  void remove() {
    gateway_.ask(
      gateway_.links.gates, request_,
      [own = shared_from_this()](gate_record& x) { own->promise_.deliver(std::move(x)); }, promise_);
  }

  gateway_context& gateway_;
  remove_gate_request request_;
  std::string gate_;
  caf::typed_response_promise<gate_record> promise_;
};

} // namespace

void propose_awaiting_gates(gateway_context& gateway, propose_request x, caf::duration limit,
                            std::function<void(propose_reply&)> then, std::function<void(caf::error&)> failed) {
  if (gates_of_commands(x.commands).empty()) {
    on_reply(gateway.self->request(gateway.links.scheduler, limit, std::move(x)), std::move(then), std::move(failed));
    return;
  }
  auto proposal = std::make_shared<gated_proposal>();
  proposal->gateway = &gateway;
  proposal->limit = limit;
  proposal->then = std::move(then);
  proposal->failed = std::move(failed);
  proposal->commands = std::move(x.commands);
  proposal->is_batch = x.is_batch;
  proposal->client = x.client;
  proposal->send();
}

caf::result<schedule_record> check_gates_and_pass(gateway_context& gateway, const put_schedule_request& x) {
  return pass_definition<schedule_record>(gateway, gateway.links.generator, x, "/task");
}

caf::result<monitor_record> check_gates_and_pass(gateway_context& gateway, const put_monitor_request& x) {
  return pass_definition<monitor_record>(gateway, gateway.links.health, x, "/repair/task");
}

caf::result<rule_record> check_gates_and_pass(gateway_context& gateway, const put_rule_request& x) {
  return pass_definition<rule_record>(gateway, gateway.links.generator, x, "/task");
}

caf::result<rollout_record> check_gates_and_pass(gateway_context& gateway, const create_rollout_request& x) {
  return pass_definition<rollout_record>(gateway, gateway.links.rollouts, x, "/task");
}

caf::result<gate_record> check_gates_and_pass(gateway_context& gateway, const remove_gate_request& x) {
  auto promise = gateway.self->make_response_promise<gate_record>();
  std::make_shared<gate_deletion>(gateway, x, promise)->begin();
  return promise;
}

} // namespace overwatch
