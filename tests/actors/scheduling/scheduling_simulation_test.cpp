// The real scheduler, state machine and log against `scheduling_model`, with random tasks, workers and faults.
// OVERWATCH_SCHEDULING_SEEDS=FIRST-LAST runs other seeds.

#include "actors/state/values/constraint_class.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "actors/state/values/worker_exclusions.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/lock_order.hpp"
#include "messages/task_rank.hpp"
#include "messages/worker.hpp"
#include "tests/actors/scheduling/control_node.hpp"
#include "tests/actors/scheduling/scheduling_model.hpp"
#include "tests/support/file_content.hpp"
#include "tests/support/worker_ids.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <random>
#include <regex>

namespace overwatch::test {

namespace {

using namespace std::chrono_literals;

// What the value of a field is drawn from.
struct field_dice {
  std::mt19937_64 engine;
  timestamp now{};
  std::vector<task_id> earlier{};
  bool has_newest_format = true;

  uint32_t below(size_t n) { return static_cast<uint32_t>(engine() % n); }
  std::string name(const std::string& prefix, uint32_t n) { return prefix + std::to_string(below(n)); }
  concurrency_limit concurrency(const std::string& prefix) {
    const auto limit = 1 + below(3);
    return {prefix + std::to_string(limit), limit};
  }
  rate_limit rate(const std::string& prefix) {
    const auto limit = 1 + 2 * below(2);
    return {prefix + std::to_string(limit), limit, 2s};
  }
};

struct generated_field {
  std::vector<std::string> names;
  void (*set)(task_spec&, field_dice&);
};

const std::vector<generated_field>& generated_fields() {
  static const std::vector<generated_field> all{
    {{"task_type"}, [](task_spec& x, field_dice&) { x.task_type = "other"; }},
    {{"subsystem"}, [](task_spec& x, field_dice& r) { x.subsystem = r.name("s", 2); }},
    {{"importance"}, [](task_spec& x, field_dice& r) { x.importance = static_cast<priority>(r.below(5)); }},
    {{"task_rank"},
     [](task_spec& x, field_dice& r) { x.further.set(task_rank, static_cast<uint8_t>(1 + r.below(2))); }},
    {{"fairness_key"}, [](task_spec& x, field_dice& r) { x.fairness_key = r.name("tenant", 3); }},
    {{"scheduled_at"}, [](task_spec& x, field_dice& r) { x.scheduled_at = r.now + 1ms * r.below(3'000); }},
    {{"deadline"}, [](task_spec& x, field_dice& r) { x.deadline = r.now + 1s * (4 + r.below(30)); }},
    {{"retry", "resumes_locks"},
     [](task_spec& x, field_dice& r) {
       x.retry = {3, backoff_kind::fixed, 500ms * r.below(3)};
     }},
    {{"required_gates", "on_closed_gate", "cancel_on_gate_close"},
     [](task_spec& x, field_dice& r) {
       x.required_gates = {r.name("gate", 2)};
       x.on_closed_gate = r.below(4) == 0 ? gate_policy::fail : gate_policy::wait;
       x.cancel_on_gate_close = r.below(4) == 0;
     }},
    {{"depends_on", "on_dependency_failure"},
     [](task_spec& x, field_dice& r) {
       if (!r.earlier.empty())
         x.depends_on = {r.earlier[r.below(r.earlier.size())]};
       x.on_dependency_failure = static_cast<dependency_policy>(r.below(3));
     }},
    {{"resources"}, [](task_spec& x, field_dice& r) { x.resources.memory_mb = 100 * (1 + r.below(12)); }},
    {{"resources"}, [](task_spec& x, field_dice& r) { (r.below(2) == 0 ? x.resources.cpu : x.resources.io) = 0.5; }},
    {{"resources", "keep_order"},
     [](task_spec& x, field_dice& r) {
       for (auto n = 1 + r.below(2); n > 0; --n)
         x.resources.exclusive.push_back(r.name("name", 4));
       if (r.has_newest_format && r.earlier.size() % 3 == 0) // without a draw, so that the kept seeds stay the same
         x.further.set(keep_order, true);
     }},
    {{"placement"}, [](task_spec& x, field_dice& r) { x.placement.labels["region"] = r.name("r", 3); }},
    {{"placement"}, [](task_spec& x, field_dice& r) { x.placement.node = r.name("n", 4); }},
    {{"concurrency", "more_concurrency"},
     [](task_spec& x, field_dice& r) {
       x.concurrency = r.concurrency("c");
       if (r.below(2) == 0)
         x.further.set(more_concurrency, {r.concurrency("d")});
     }},
    {{"rate", "more_rates"},
     [](task_spec& x, field_dice& r) {
       x.rate = r.rate("r");
       if (r.below(3) == 0)
         x.further.set(more_rates, {r.rate("s")});
     }},
    {{"snapshot"}, [](task_spec& x, field_dice& r) { x.snapshot.keys = {r.name("app", 2)}; }},
    {{"cache"},
     [](task_spec& x, field_dice& r) {
       x.cache = {r.name("result", 8), 1s};
     }},
    {{"unique_key", "unique_for", "on_conflict", "succession_of_key"},
     [](task_spec& x, field_dice& r) {
       if (r.below(4) == 0)
         x.unique_for = 2s;
       x.unique_key = r.name(x.unique_for ? "timed" : "unique", 3);
       if (const auto policy = static_cast<conflict_policy>(r.below(3)); policy != conflict_policy::keep)
         x.further.set(on_conflict, {policy, 1s});
     }},
  };
  return all;
}

// They do not decide when or where a queued task starts, or act only through a generated field.
constexpr std::string_view irrelevant_fields =
  " id name description tags assigned_to context timeout origin created_at keep_snapshot workflow further"
  " relative_times imported_at past_attempts parent_task rollback_of task_generation resumed_from"
  " earlier_children retry_of retried_by retry_ancestors kept_since compensating_task compensates compensated_by"
  " on_each_node on_exhausted held_task skipped_undos unreached_steps"
  " several_signals running_steps cancel_discards retry_obstacle"
  " undo_owed kept_for_workflow later_changes restores_automatically precedes_restores"
  " records_paths cause_of_undo has_restored_keys latest_undo workflow_ancestor works_for_ancestor"
  " submit_signal keep_locks has_kept_locks unsettled may_owe signal_successor"
  " unfit_signal restarts_children outdated_attempt uncounted_attempts dropped_by home_of_schedule"
  " checks_gates cancel_requested_at added_gates share_keys limited_submitter undeclared_since"
  " placed_by_receiver database_overtaken_by completed_on_version"
  " replaced_by first_replaced key_version earlier_failures ";

// No client sets them; `store_pinning_step` does.
constexpr std::string_view fields_of_pins = "pinned_version pin_is_due accepts_pins ";

class SchedulingSimulationTest : public control_node {
protected:
  using model_task = scheduling_model::task;

  struct played_worker {
    pool_actor pool;
    std::map<task_id, assignment> attempts;
  };

  // Every fourth seed has tasks that differ only in their tenant. `start_rule_test.cpp` checks the turns.
  void run_seed(uint64_t seed) {
    crash(memory_store::survival::all);
    db = std::make_unique<memory_store>();
    dice = {std::mt19937_64{seed}};
    model = {};
    played.clear();
    exclusions.clear();
    parked_at_start.clear();
    values.clear();
    may_be_late.clear();
    patched.clear();
    history.clear();
    uniform = seed % 4 == 0;
    scheduling.waiting.ready = {2 + dice.below(6), dice.below(4) == 0 ? 0s : 2s};
    if (seed % 3 == 0)
      scheduling.waiting.ready = {};
    model.ageing_step = scheduling.waiting.ready.ageing_step;
    scheduling.waiting.timer_window = 4;
    scheduling.reserve_after = 3s;
    scheduling.max_lost = 100;
    odds.clear();
    for (size_t i = 0; i < generated_fields().size(); ++i)
      odds.push_back(dice.below(3) == 0 ? 1 + dice.below(3) : 0);
    common = {};
    choose_common_limits();
    scheduling.needed_format = [](const command&) { return first_format; };
    start();
    for (const auto* gate : {"gate0", "gate1"})
      set_gate(gate, true);
    if (seed % 4 == 1)
      begin_in_an_earlier_format();
    for (int step = 0; step < 70 && !HasFailure(); ++step) {
      SCOPED_TRACE("step " + std::to_string(step));
      act();
    }
    drain();
    if (HasFailure())
      std::cout << history;
  }

  // The log begins with the submits of an earlier release. The next leader has to take over what waits.
  void begin_in_an_earlier_format() {
    propose(setting_command{std::string{format_setting}, std::to_string(queue_format - 1)});
    is_recovering = has_earlier_format = true;
    for (int step = 0; step < 4; ++step)
      submit_some();
    has_earlier_format = false;
    restart();
  }

  void choose_common_limits() {
    common.task_type = "noop";
    if (uniform && dice.below(2) == 0)
      common.concurrency = dice.concurrency("c");
    if (uniform && dice.below(2) == 0)
      common.rate = dice.rate("r");
    if (uniform && dice.below(4) == 0)
      common.resources.memory_mb = 300;
  }

  void act() {
    const auto kind = dice.below(uniform ? 80 : has_versions ? 130 : 112);
    note("action " + std::to_string(kind));
    if (kind < 20)
      submit_some();
    else if (kind < 55)
      end_attempt();
    else if (kind < 65)
      wait(1ms * dice.below(2'500));
    else if (kind < 76)
      change_workers();
    else if (kind < 80)
      restart();
    else if (kind < 90)
      change_task();
    else if (kind < 94)
      switch_gate(dice.name("gate", 2), dice.below(2) == 0);
    else if (kind < 100)
      change_limit();
    else if (kind < 106)
      switch_tenant(dice.name("tenant", 3), dice.below(2) == 0);
    else if (kind < 112)
      run_now();
    else if (kind < 122)
      unpin_task();
    else
      switch_exclusion();
    wait(5ms);
    is_recovering = false;
    EXPECT_EQ(model.stalled(), "");
  }

  // -- what clients, operators and workers do

  void submit_some() {
    dice.now = time();
    dice.has_newest_format = !has_earlier_format;
    const auto tenant = dice.name("tenant", 3);
    auto draw = [&] {
      auto spec = common;
      spec.fairness_key = uniform ? tenant : "";
      for (size_t i = 0; i < odds.size() && !uniform; ++i)
        if (dice.below(4) < odds[i])
          generated_fields()[i].set(spec, dice);
      if (const auto& x = spec.further;
          has_earlier_format && (x.get(more_concurrency) || x.get(more_rates) || x.get(on_conflict)))
        spec.further = {};
      return spec;
    };
    const auto is_backlog = dice.below(3) == 0;
    const auto first = draw();
    const auto ids = submit_many(is_backlog ? 4 + dice.below(10) : 1 + dice.below(3), [&](task_spec& x, size_t n) {
      x = is_backlog ? first : draw();
      x.name = std::to_string(dice.earlier.size() + n);
    });
    for (const auto& id : ids) {
      model.tasks.try_emplace(id);
      dice.earlier.push_back(id);
    }
    observe();
  }

  void end_attempt() {
    std::vector<std::pair<std::string, task_id>> all;
    for (const auto& [node, worker] : played)
      for (const auto& [id, attempt] : worker.attempts)
        all.emplace_back(node, id);
    if (all.empty())
      return;
    const auto [node, id] = all[dice.below(all.size())];
    auto outcome =
      outcome_of(played[node].attempts.at(id), dice.below(5) == 0 ? violation::exception : violation::none);
    outcome.requeue = !uniform && dice.below(10) == 0;
    outcome.result = std::make_shared<const std::string>("1");
    auto pin = model.tasks.at(id).spec.further.get(pinned_version).value_or("");
    if (has_versions && model.tasks.at(id).spec.snapshot.keys.empty() && dice.below(2) == 0) {
      store_pinning_step(outcome);
      pin = model.workers[node].version;
    }
    played[node].attempts.erase(id);
    model.workers[node].running.erase(id);
    report(played[node].pool, std::move(outcome));
    observe();
    if (const auto& task = model.tasks.at(id); !is_terminal(task.state.status)) {
      EXPECT_EQ(task.spec.further.get(pinned_version).value_or(""), pin) << "task " << task.spec.name;
    }
  }

  // The attempt is handed back, so that its task goes on. A task with a snapshot can have no steps.
  void store_pinning_step(attempt_outcome& outcome) {
    step_write step{step_kind::run, std::to_string(outcome.fence.attempt), "1"};
    step.pins = true;
    EXPECT_FALSE(propose(write_steps_request{outcome.id, outcome.fence, {step}}).error);
    outcome.requeue = true;
  }

  void unpin_task() {
    std::vector<task_id> pinned;
    for (const auto& [id, task] : model.tasks)
      if (task.spec.further.get(pinned_version))
        pinned.push_back(id);
    if (pinned.empty())
      return;
    const auto id = pinned[dice.below(pinned.size())];
    model.tasks.at(id).moved = true;
    EXPECT_FALSE(propose(unpin_request{id}).error);
    observe();
  }

  void switch_exclusion() {
    const auto key = dice.below(2) == 0 ? std::string{retired_versions_setting} + dice.name("v", 2)
                                        : std::string{drained_workers_setting} + dice.name("n", 4);
    const auto excludes = exclusions.erase(key) == 0 && exclusions.insert(key).second;
    note(key + (excludes ? " set" : " cleared"));
    for (auto& [node, worker] : model.workers) {
      const auto before = worker;
      follow_exclusions(worker);
      if (worker.is_drained && !before.is_drained)
        model.departures.push_back({before, time()});
    }
    propose(setting_command{key, excludes ? encode_exclusion({time(), {"noop", "other"}}) : ""});
    observe();
  }

  void follow_exclusions(scheduling_model::worker& x) const {
    x.is_retired = exclusions.contains(std::string{retired_versions_setting} + x.version);
    x.is_drained = exclusions.contains(std::string{drained_workers_setting} + x.node);
  }

  void wait(milliseconds duration) {
    for (; duration > 0ms; duration -= 250ms) {
      advance(std::min<milliseconds>(duration, 250ms));
      for (int round = 0; round < 20; ++round) // timers that are due together take several pages
        advance(0ms);
      observe();
    }
  }

  void change_workers(bool may_disconnect = true) {
    const auto node = dice.name("n", 4);
    if (!played.contains(node)) {
      scheduling_model::worker x;
      x.node = node;
      x.task_type = !uniform && dice.below(4) == 0 ? "other" : "noop";
      x.subsystem = !uniform && dice.below(5) == 0 ? dice.name("s", 2) : "";
      x.labels["region"] = dice.name("r", 3);
      x.slots = 1 + dice.below(3);
      x.prefetch = dice.below(4) == 0 ? 2 : 0;
      x.memory_mb = 500 * (1 + dice.below(3));
      x.version = has_versions && dice.below(5) > 0 ? dice.name("v", 2) : "";
      follow_exclusions(x);
      connect(model.workers[node] = x);
    } else if (may_disconnect && dice.below(2) == 0) {
      disconnect(node);
    }
  }

  void connect(const scheduling_model::worker& x) {
    note(
      fmt::format("worker {} {} slots {} prefetch {} memory {}", x.node, x.version, x.slots, x.prefetch, x.memory_mb));
    pool_offer first{x.task_type, x.node, x.slots + x.prefetch, true};
    first.name = x.prefetch > 0 ? x.node + ':' + prefetch_marker(x.prefetch) : "";
    if (has_versions)
      first.name = attached_worker_id(x.node, {x.node, {}, x.version}, x.prefetch);
    for (const auto& [id, attempt] : played[x.node].attempts)
      first.held.push_back({id, attempt.fence, false, attempt.task.spec->deadline});
    caf::anon_send(links.scheduler, node_capacity{x.node, 1'000, 4, x.memory_mb, x.labels});
    played[x.node].pool =
      play(std::move(first), x.subsystem.empty() ? std::vector<std::string>{} : std::vector{x.subsystem});
    observe();
  }

  void disconnect(const std::string& node) {
    caf::anon_send_exit(played[node].pool, caf::exit_reason::remote_link_unreachable);
    played.erase(node);
    for (auto& [name, other] : model.workers) // its reservation moves to one of them, perhaps only for a moment
      if (!other.reserved_for)
        other.reserved_for = model.workers.at(node).reserved_for;
    model.departures.push_back({model.workers.at(node), time()});
    model.workers.erase(node);
    settle();
    observe();
    wait(has_versions ? 8s : 6s); // its attempts are lost by then
  }

  // The next leader has only the store and the log. It recovers until the timers of the downtime have fired, in the
  // order of their times and not that of the queue.
  void restart() {
    crash(dice.below(2) == 0 ? memory_store::survival::all : memory_store::survival::some, dice.engine());
    advance(1s * dice.below(8));
    start();
    for (auto& [node, worker] : played)
      worker.pool = nullptr;
    is_recovering = true;
    model.elected = time();
    for (const auto& [node, worker] : model.workers)
      connect(worker);
  }

  void change_task() {
    if (dice.earlier.empty())
      return;
    const auto id = dice.earlier[dice.earlier.size() - 1 - dice.below(std::min<size_t>(dice.earlier.size(), 20))];
    patch_command patch;
    patch.id = id;
    if (dice.below(2) == 0)
      patch.importance = static_cast<priority>(dice.below(5));
    else
      patch.scheduled_at = std::optional<timestamp>{time() + 1s * dice.below(3)};
    model.tasks.at(id).moved = true;
    patched.insert(id);
    propose(dice.below(2) == 0 ? command{cancel_command{id, "test"}} : command{patch});
    observe();
  }

  void switch_gate(const std::string& name, bool open) {
    set_gate(name, open);
    if (open)
      model.closed_gates.erase(name);
    else
      model.closed_gates.insert(name);
    observe();
  }

  void switch_tenant(const std::string& key, bool paused) {
    if (paused)
      model.paused_tenants.insert(key);
    else
      model.paused_tenants.erase(key);
    EXPECT_EQ(ask<paused_tenants_reply>(gateway_handle, pause_tenant_request{key, paused}).tenants.size(),
              model.paused_tenants.size());
    observe();
  }

  void run_now() {
    std::vector<task_id> delayed;
    for (const auto& [id, task] : model.tasks)
      if (!is_terminal(task.state.status) && model.obstacle(task, -5ms) == "its time")
        delayed.push_back(id);
    if (delayed.empty())
      return;
    const auto id = delayed[dice.below(delayed.size())];
    EXPECT_FALSE(propose(run_now_request{id}).error);
    observe();
    const auto& task = model.tasks.at(id); // its new start is the log's time, which can be slightly ahead
    EXPECT_NE(model.obstacle(task, -1ms), "its time");
  }

  void change_limit() {
    change_limit_request x;
    x.kind = static_cast<limit_kind>(dice.below(3));
    x.key =
      std::array{dice.concurrency("c").key, dice.name("name", 4), dice.rate("r").key}[static_cast<size_t>(x.kind)];
    const auto action = dice.below(4);
    x.reset = action == 0;
    if (action == 1)
      x.paused = dice.below(2) == 0;
    else if (action == 2 && x.kind == limit_kind::concurrency)
      x.limit = 1 + dice.below(4);
    else if (action > 0)
      x.hold = 2s;
    change_limit(x);
  }

  void change_limit(const change_limit_request& x) {
    auto& changed = model.changed[std::string{name_of(x.kind)} + ':' + x.key];
    changed = x.reset ? scheduling_model::changed_limit{} : changed;
    changed.limit = x.limit.value_or(changed.limit);
    changed.paused = x.paused.value_or(changed.paused);
    changed.held_until = x.hold ? time() + *x.hold : x.paused == false ? timestamp{} : changed.held_until;
    ask<limit_page>(gateway_handle, x);
    observe();
  }

  // With all obstacles gone, the backlog runs out, and the limits' queues leave nothing in the store.
  void drain() {
    if (HasFailure())
      return;
    SCOPED_TRACE("drain");
    for (const auto& gate : std::set{model.closed_gates})
      switch_gate(gate, true);
    for (const auto& tenant : std::set{model.paused_tenants})
      switch_tenant(tenant, false);
    for (const auto& [name, change] : std::map{model.changed})
      change_limit({record_of_limit(name).kind, record_of_limit(name).key, true});
    for (int step = 0; step < 40 && !HasFailure(); ++step) {
      end_attempt();
      wait(step % 4 == 0 ? 695ms : 0ms);
      wait(5ms); // as after an action: the log's time can be slightly ahead, and so can a timer that is due at once
      EXPECT_EQ(model.stalled(), "");
    }
    auto has_queued_lock = [](const auto& x) {
      return x.second.state.status == task_status::queued && !locks_of(x.second.spec).empty();
    };
    if (std::ranges::any_of(model.tasks, has_queued_lock)) {
      wait(scheduling_model::patience + 255ms); // no task waits for a worker to return after that
      EXPECT_EQ(model.stalled(), "");
    }
    propose_request all;
    for (const auto& [id, task] : model.tasks)
      all.commands.emplace_back(cancel_command{id, "the end"});
    ask<propose_reply>(links.scheduler, all);
    for (const auto& [node, worker] : played)
      for (const auto& [id, attempt] : worker.attempts)
        report(worker.pool, outcome_of(attempt));
    ask<uint64_t>(links.replica, flush_request{});
    const auto prefix = keys::prefix(control_partition, 'W');
    const auto left = db->scan(key_space::state, prefix, keys::after_prefix(prefix));
    EXPECT_FALSE(left->valid()) << left->key();
    for (const auto& [version, usage] : ask<worker_versions_reply>(links.replica, worker_versions_request{}).versions)
      EXPECT_EQ(usage.pinned, 0U) << version;
  }

  // -- checks

  void update(model_task& task, model_task next) {
    const auto keeps_arrival = has_users_name(next.spec) && next.state.fence.attempt > 0 && task.arrival;
    next.arrival = keeps_arrival ? task.arrival : next.state.queued_at;
    if (next.spec.further.get(resumes_locks) && next.state.status != task_status::retrying)
      next.backoff_ended = task.backoff_ended.value_or(time());
    if (const auto text = summary_of(next); text != summary_of(task))
      note(text);
    task = std::move(next);
  }

  bool may_have_moved(const task_spec& spec) const {
    return spec.further.get(succession_of_key) || model.paused_tenants.contains(spec.fairness_key);
  }

  static std::string summary_of(const model_task& x) {
    const auto& spec = x.spec;
    const auto& state = x.state;
    auto text = "task " + spec.name + ' ' + std::string{name_of(state.status)} + " '" + state.waits_for + "' " +
                spec.task_type + ' ' + std::string{name_of(spec.importance)} + ' ' + spec.fairness_key + " order " +
                std::to_string(state.order) + " due " + milliseconds_of(state.due.value_or(timestamp{})) + " class " +
                std::to_string(constraint_class_of(spec) % 1'000) + ' ' + state.node + ' ' +
                spec.further.get(pinned_version).value_or("");
    if (const auto& size = spec.resources; size.cpu + size.io > 0 || size.memory_mb > 0)
      text += fmt::format(" cpu {} io {} memory {}", size.cpu, size.io, size.memory_mb);
    for (const auto& limit : shared_limits_of(spec))
      text += ' ' + limit.reason;
    for (const auto* names : {&spec.required_gates, &spec.snapshot.keys})
      text += names->empty() ? "" : ' ' + names->front();
    return text;
  }

  static std::string milliseconds_of(timestamp x) { return std::to_string(x.time_since_epoch() / 1ms % 1'000'000); }
  void note(const std::string& text) { history += milliseconds_of(time()) + ' ' + text + '\n'; }

  void observe() {
    const auto before = model;
    auto* actor = caf::actor_cast<caf::abstract_actor*>(links.replica);
    const auto& tasks = dynamic_cast<replica_interface::stateful_pointer<replica_state>>(actor)->state.machine->tasks();
    model.now = time();
    for (auto& [id, task] : model.tasks)
      if (const auto stored = is_terminal(task.state.status) ? std::nullopt : tasks.peek(id))
        update(task, {*stored->spec, stored->state, task.moved || may_have_moved(*stored->spec)});
    std::vector<std::pair<std::string, assignment>> started;
    for (const auto& [node, worker] : played)
      for (auto& x : worker.pool ? take_assigned(worker.pool) : std::vector<assignment>{})
        started.emplace_back(node, std::move(x));
    for (const auto& [node, x] : started)
      put_before_its_start(model.tasks.at(x.task.spec->id), before.tasks.at(x.task.spec->id));
    for (auto& [node, worker] : model.workers)
      worker.reserved_for.reset();
    for (const auto& [node, x] : started)
      check_start(node, x);
    for (const auto& node : ask<resources_reply>(links.scheduler, resources_request{}).nodes)
      if (model.workers.contains(node.node))
        model.workers[node.node].reserved_for = node.reserved_for;
    for (const auto& [node, x] : started) {
      check_order(before, node, x.task.spec->id, started.size() == 1);
      if (!common.concurrency.key.empty() && common.concurrency.limit == 1)
        check_arrival_order(model.tasks.at(x.task.spec->id));
      check_lock_order(before, model.tasks.at(x.task.spec->id));
      write_values(before, model.tasks.at(x.task.spec->id));
    }
  }

  // A start removes the mark of a retry, which a backoff of 0 has set only since the last observation.
  static void put_before_its_start(model_task& task, const model_task& before) {
    task.state.status = task_status::queued;
    const auto has_failed =
      task.state.failures > before.state.failures || task.state.lost_in_a_row > before.state.lost_in_a_row;
    if (before.spec.further.get(resumes_locks) || (has_failed && has_users_name(task.spec)))
      task.spec.further.set(resumes_locks, true);
  }

  void check_start(const std::string& node, const assignment& x) {
    auto& task = model.tasks.at(x.task.spec->id);
    auto& worker = model.workers.at(node);
    EXPECT_EQ(model.obstacle(task, -5ms), "") << "task " << task.spec.name << " has started";
    EXPECT_TRUE(model.fits(task, worker)) << "task " << task.spec.name << " has started on " << node;
    EXPECT_LT(worker.running.size(), worker.slots + worker.prefetch);
    const auto& key = task.spec.unique_key;
    for (const auto& [id, other] : model.tasks)
      if (!key.empty() && !task.spec.unique_for && other.spec.unique_key == key) {
        EXPECT_NE(other.state.status, task_status::running) << task.spec.name << " overlaps " << other.spec.name;
      }
    task.state.status = task_status::running;
    worker.running.insert(task.spec.id);
    played[node].attempts[task.spec.id] = x;
    for (const auto& rate : rate_limits_of(task.spec))
      model.starts[rate.key].push_back(x.started_at);
    ++starts;
  }

  // A limit lets its next tasks go one log entry after a start, so their order is exact only for a single start.
  void check_order(const scheduling_model& before, const std::string& node, const task_id& id, bool is_only_start) {
    const auto& task = model.tasks.at(id);
    auto worker = model.workers.at(node);
    worker.running.erase(id);
    add_refused_starts(before, worker);
    // An interrupted attempt returns to its position, in front of the tasks that were parked when it started.
    auto& parked_now = parked_at_start[{id, task.state.queued_at}];
    const auto has_passed = parked_now;
    for (const auto& [other_id, other] : before.tasks) {
      const auto& later = model.tasks.at(other_id);
      if (!other.state.waits_for.empty() && !later.state.waits_for.empty())
        parked_now.insert(other_id);
      if (has_passed.contains(other_id) && later.spec.importance == task.spec.importance)
        continue;
      if (other.state.status != task_status::queued || later.state.status != task_status::queued ||
          !model.goes_before(later, task) || (has_ordered_name(other.spec) && (!is_only_start || shares_limit(later))))
        continue;
      if (!is_only_start && !before.goes_before(other, task)) // another of these starts may have led its class
        continue;
      const auto fitted = !before.workers.contains(node) || before.fits(other, before.workers.at(node));
      EXPECT_FALSE(fitted && !is_recovering && model.fits(later, worker) && before.obstacle(other, 100ms).empty() &&
                   model.obstacle(later, 100ms).empty() && before.in_front_of(other, true).empty() &&
                   model.in_front_of(later, true).empty())
        << "task " << task.spec.name << " has started before " << other.spec.name;
    }
  }

  // A start that a limit refuses has held its resources while the other starts of its log entry were chosen.
  void add_refused_starts(const scheduling_model& before, scheduling_model::worker& worker) const {
    auto unloaded = worker;
    unloaded.running.clear();
    for (const auto& [id, task] : model.tasks)
      if (wait_of(task.state).parks() && task.state.order > 0 && model.fits(task, unloaded) &&
          before.tasks.at(id).state.status == task_status::queued && before.tasks.at(id).state.waits_for.empty())
        worker.running.insert(id);
  }

  // Then it may be that other tenant's turn under the limit.
  bool shares_limit(const model_task& x) const {
    for (const auto& [id, other] : model.tasks)
      if (other.state.status == task_status::queued && other.spec.fairness_key != x.spec.fairness_key)
        for (const auto& limit : shared_limits_of(other.spec))
          for (const auto& own : shared_limits_of(x.spec))
            if (limit.reason == own.reason)
              return true;
    return false;
  }

  // An older task counts if it was queued before the action. The tasks of a resumed tenant return only after it.
  void check_lock_order(const scheduling_model& before, const model_task& task) {
    auto both = model;
    for (auto& [id, other] : both.tasks)
      if (other.state.status == task_status::queued && (before.tasks.at(id).state.status != task_status::queued ||
                                                        before.paused_tenants.contains(other.spec.fairness_key)))
        other.state.status = task_status::pending;
    EXPECT_EQ(has_earlier_format ? "" : both.in_front_of(task, false), "")
      << "task " << task.spec.name << " has passed it under a lock";
  }

  // Each attempt writes under its exclusive names. It may overwrite a younger task's value only if it has stepped aside
  // for that task, which it has not if both have returned at once.
  void write_values(const scheduling_model& before, const model_task& task) {
    const auto& id = task.spec.id;
    if (patched.contains(id)) // it may have had another priority
      return;
    if (task.arrival < task.spec.created_at) // a replacement is younger than the position that it has taken over
      may_be_late.insert(id);
    for (const auto& name : task.spec.resources.exclusive) {
      const auto lock = "exclusive:" + name;
      auto& youngest = values[{name, task.spec.importance, task.spec.further.get(task_rank).value_or(0)}];
      EXPECT_TRUE(youngest.first <= task.arrival || may_be_late.contains(id))
        << "task " << task.spec.name << " overwrites the value of " << youngest.second << " under " << name;
      youngest = std::max(youngest, std::pair{task.arrival, task.spec.name});
      const auto could_run = before.can_run(before.tasks.at(id), lock, false);
      for (const auto& [other_id, other] : model.tasks)
        if (other.arrival < task.arrival && std::ranges::contains(other.spec.resources.exclusive, name) &&
            (!model.can_run(other, lock, false) || (could_run && !before.can_run(other, lock, false))))
          may_be_late.insert(other_id);
    }
  }

  // A pinned task steps aside while its version has no worker. `check_lock_order` knows when that is.
  void check_arrival_order(const model_task& task) {
    for (const auto& [id, other] : model.tasks)
      EXPECT_FALSE(other.state.status == task_status::queued && other.state.queued_at < task.state.queued_at &&
                   !other.spec.further.get(pinned_version))
        << "task " << task.spec.name << " has started before " << other.spec.name;
  }

  field_dice dice{std::mt19937_64{0}};
  scheduling_model model;
  std::map<std::string, played_worker> played; // by node
  std::vector<uint32_t> odds;                  // of each generated field, in quarters
  task_spec common;
  bool uniform = false;
  bool has_versions = false;        // without them, the kept seeds draw the same numbers
  std::set<std::string> exclusions; // the settings of retired versions and drained workers
  bool is_recovering = false;
  bool has_earlier_format = false;
  std::map<std::pair<task_id, std::optional<timestamp>>, std::set<task_id>> parked_at_start; // by id and `queued_at`
  // The arrival and the name of the youngest task that has written, by exclusive name, priority and rank.
  std::map<std::tuple<std::string, priority, uint8_t>, std::pair<std::optional<timestamp>, std::string>> values;
  std::set<task_id> may_be_late; // they have stepped aside for a younger task
  std::set<task_id> patched;
  uint64_t starts = 0;
  std::string history; // printed after a failure
};

} // namespace

TEST_F(SchedulingSimulationTest, TheSchedulerFollowsTheModel) {
  const auto [first, last] = scheduling_seeds(16, 200);
  for (auto seed = first; seed <= last && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    run_seed(seed);
  }
  EXPECT_TRUE(HasFailure() || starts >= last - first) << "hardly anything ran";
}

TEST_F(SchedulingSimulationTest, TheSchedulerFollowsTheModelWithWorkerVersions) {
  has_versions = true;
  replication.standalone = true; // so that it can pin from its first log entry on
  const auto [first, last] = scheduling_seeds(16, 200);
  for (auto seed = first; seed <= last && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    if (seed % 4 != 1) // those begin in a format without pins
      run_seed(seed);
  }
  run_seed(81000080); // it found a pinned task that started from its former queue
}

// They found a retry that a closed gate put in front of older tasks, released attempts that lost their positions under
// a rate or at a gate, ranks that used up each other's rounds, tasks of an earlier format that were counted as new ones
// or overtaken, unblocked tasks that went too far forward, a crowded window that let lower priorities pass, a
// tenant that is passed three times after it has started ahead of its turn, one that arrives behind admitted tasks,
// younger tasks of another class that started while a page was on its way, a reservation that a turn took away,
// reservations that overrode a rank or a turn, a young task that used an aged one's pass, older tasks that were hidden
// behind another tenant, a full page or another pool, two contested classes in one queue, a task of an earlier format
// that lost its lock while it waited for a scope, a start that was refused for a task without a worker, a returning
// node whose slots were taken before its parked tasks were ready, a refused task of an earlier format that younger
// ones passed, a task that was offered and refused without end, a ready task of an earlier format that its limit
// did not know, a young task that took the age of another limit's tasks or of a backlog that had ended, a critical
// task that was passed because no page had been asked for it, and a task of an earlier format that lost its position at
// a gate. The last seed has an order between sizes that is not promised.
TEST_F(SchedulingSimulationTest, SeedsThatFoundFaultsPass) {
  for (const uint64_t seed :
       {2221,      2385,      770,       3301,      5743,      7509,      23108,     23627,     31709,
        33010,     33127,     476409127, 473511068, 478005188, 119060191, 783083098, 783083497, 783083646,
        783084334, 783084501, 783084763, 411000393, 411000671, 512000315, 512000542, 105000705, 105001530,
        199210250, 897910905, 247910072, 247910405, 7005161,   363449531, 500239270, 449987689, 613000747}) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    run_seed(seed);
  }
}

TEST(SchedulingFieldsTest, EveryTaskFieldIsGeneratedOrListedAsIrrelevant) {
  const auto messages = std::filesystem::path{PROJECT_DIRECTORY} / "messages";
  std::vector<std::string> fields;
  auto collect = [&](const std::string& text, const std::regex& pattern) {
    for (std::sregex_iterator i{text.begin(), text.end(), pattern}; i != std::sregex_iterator{}; ++i)
      fields.push_back((*i)[1]);
  };
  const auto task = support::file_content(messages / "task.hpp");
  const auto begin = task.find("struct task_spec {");
  collect(task.substr(begin, task.find("\n};", begin) - begin), std::regex{R"(\n  [\w:<>, ]+? (\w+)(;| =|\{))"});
  for (const auto& file : std::filesystem::directory_iterator{messages})
    if (const auto text = file.path().extension() == ".hpp" ? support::file_content(file.path()) : "";
        text.contains("constexpr further_field<"))
      collect(text, std::regex{R"(constexpr further_field<.*> (\w+)\{)"});
  ASSERT_GT(fields.size(), 50u);
  auto known = std::string{irrelevant_fields}.append(fields_of_pins);
  for (const auto& field : generated_fields())
    for (const auto& name : field.names)
      known += name + ' ';
  for (const auto& name : fields)
    EXPECT_NE(known.find(' ' + name + ' '), std::string::npos)
      << name << ": add it to generated_fields and the model, or to irrelevant_fields";
}

} // namespace overwatch::test
