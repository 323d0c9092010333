#include "actors/automation/gate_manager.hpp"

#include "actors/automation/document_log.hpp"
#include "actors/automation/gate_rules.hpp"
#include "actors/automation/named_metrics.hpp"
#include "actors/automation/open_hours.hpp"
#include "actors/events/all_stats.hpp"
#include "actors/state/documents/gate_setting.hpp"
#include "actors/state/documents/stored_gate.hpp"
#include "config/text/nearest_name.hpp"
#include "messages/codec.hpp"
#include "messages/guarded_name.hpp"

#include <caf/typed_response_promise.hpp>

#include <algorithm>
#include <cmath>
#include <ranges>

namespace overwatch {

namespace {

constexpr auto itself = "gate_manager";

template <class Gates>
const gate_record* gate_record_in(const Gates& gates, const std::string& name) {
  auto found = gates.find(name);
  return found == gates.end() ? nullptr : &found->second.record;
}

bool is_of_tasks(const std::string& metric) {
  return metric == "queue_depth" || metric == "running_tasks" || metric == "failure_percent";
}

bool is_of_machines(const gate_definition& x) {
  return x.kind == gate_kind::health && !is_of_tasks(x.closes_while.metric) &&
         !is_resource_metric(x.closes_while.metric);
}

caf::error no_such_gate(const std::string& name, const std::set<std::string>& declared) {
  return make_error(ec::not_found, "there is no gate \"" + name.substr(0, max_gate_name_bytes) + '"' +
                                     strings::nearest_name_hint(name, declared));
}

} // namespace

gate_manager_state::gate_manager_state()
  : changes_{
      document_kind::gate,
      {max_waiting_gate_changes, max_gates},
      [this](std::vector<command> commands, std::function<void(document_changes::results)> done) {
        propose_together(self_, scheduler_, options_.request_timeout, std::move(commands), std::move(done));
      },
      [this](const std::string& gate, const std::shared_ptr<const std::string>& value) { take(gate, value.get()); }} {}

void gate_manager_state::set_up(pointer self, gate_manager_options options, scheduler_actor scheduler,
                                std::vector<replica_actor> replicas) {
  self_ = self;
  options_ = std::move(options);
  scheduler_ = std::move(scheduler);
  replicas_ = std::move(replicas);
  self_->send(replicas_[control_partition], caf::monitor_atom::value, caf::actor_cast<caf::strong_actor_ptr>(self_));
  load();
}

// -- loading -------------------------------------------------------------------

void gate_manager_state::load() {
  if (!options_.other_nodes) {
    load_gates();
    return;
  }
  auto take_all = [this](const auto& settings) {
    for (const auto& [key, value] : settings)
      take_setting(key, value);
    load_gates();
  };
  load_settings(self_, replicas_[control_partition], options_.request_timeout, take_all,
                [this] { wake_at(options_.clock() + options_.interval); });
}

void gate_manager_state::take_setting(const std::string& key, const std::string& value) {
  auto name = gate_of_setting(key);
  if (name && value.empty())
    closed_on_.erase(*name);
  else if (name)
    closed_on_[*name] = decode_gate_nodes(value);
}

void gate_manager_state::load_gates() {
  load_documents(
    self_, replicas_[control_partition], options_.request_timeout, document_kind::gate,
    [this](const document& x) { take(x.name, x.value.get()); },
    [this](const caf::error& fault) {
      if (fault) {
        wake_at(options_.clock() + options_.interval);
        return;
      }
      loaded_ = true;
      for (const auto& what : std::exchange(until_loaded_, {}))
        what();
    });
}

void gate_manager_state::when_loaded(std::function<void()> what) {
  if (loaded_)
    what();
  else
    until_loaded_.push_back(std::move(what));
}

/// What the log has; null: nothing.
void gate_manager_state::take(const std::string& name, const std::string* value) {
  if (value == nullptr)
    gates_.erase(name);
  else
    adopt(name, read_gate(name, *value));
}

void gate_manager_state::applied(const applied_entry& entry) {
  for (const auto& [key, value] : entry.settings)
    take_setting(key, value);
  for (const auto& x : entry.documents)
    changes_.applied(x);
}

// -- requests ------------------------------------------------------------------

caf::result<gates_reply> gate_manager_state::list() {
  if (until_loaded_.size() >= max_waiting_gate_changes)
    return make_error(ec::overloaded, "gates are still loading; try again");
  auto promise = self_->make_response_promise<gates_reply>();
  when_loaded([this, promise]() mutable {
    gates_reply reply;
    for (const auto& [name, x] : gates_)
      reply.gates.push_back(x.record);
    promise.deliver(std::move(reply));
  });
  return promise;
}

caf::result<gate_readings_reply> gate_manager_state::list_readings() {
  if (!loaded_)
    return make_error(ec::unavailable, "gates are still loading; try again");
  gate_readings_reply reply;
  for (auto& [name, x] : gates_) {
    const auto& definition = x.record.definition;
    if (definition.kind != gate_kind::health)
      continue;
    const auto& metric = definition.closes_while.metric;
    const auto is_of_resource = is_resource_metric(metric);
    if (is_of_resource && options_.metric) // a new gate has not been evaluated yet
      note_value(x, options_.metric(metric));
    auto age = std::chrono::duration_cast<milliseconds>(self_->clock().now() - x.valued_at);
    if (x.value && is_of_resource && options_.measured_at)
      if (const auto time = options_.measured_at(metric))
        age = std::max(milliseconds{0}, std::chrono::duration_cast<milliseconds>(options_.clock() - *time));
    reply.gates[name] = {metric, x.value, age, x.on_nodes.empty() ? std::string{} : options_.node};
  }
  return reply;
}

caf::result<gate_record> gate_manager_state::change(set_gate_request x) {
  return enqueue(std::move(x), &gate_manager_state::change_now);
}

caf::result<gate_record> gate_manager_state::remove(const remove_gate_request& x) {
  return enqueue(x, &gate_manager_state::remove_now);
}

template <class Request>
caf::result<gate_record> gate_manager_state::enqueue(Request x,
                                                     void (gate_manager_state::*change)(const Request&, gate_promise)) {
  auto too_many = make_error(ec::overloaded, "too many gate changes are pending; try again");
  if (until_loaded_.size() >= max_waiting_gate_changes)
    return too_many;
  auto promise = self_->make_response_promise<gate_record>();
  const auto guard = definition_guard::take_from(x.name);
  auto work = [this, x, guard, change, promise]() mutable {
    if (auto fault = guard.check(gate_record_in(gates_, x.name)))
      promise.deliver(make_error(fault));
    else
      (this->*change)(x, promise);
  };
  when_loaded([this, name = x.name, work, promise, too_many]() mutable {
    if (!changes_.when_idle(name, std::move(work)))
      promise.deliver(std::move(too_many));
  });
  return promise;
}

void gate_manager_state::change_now(const set_gate_request& x, gate_promise promise) {
  const auto* present = gate_record_in(gates_, x.name);
  if (present == nullptr && gates_.size() + creating_ >= max_gates) {
    promise.deliver(make_error(
      ec::invalid, "the limit of " + std::to_string(max_gates) + " gates is reached; remove one first", "/name"));
    return;
  }
  auto changed = changed_gate(present, x, options_.clock());
  if (!changed) {
    promise.deliver(std::move(changed.error()));
  } else if (present != nullptr && encode(*changed) == encode(*present)) {
    answer(promise, *present); // an earlier one may not be everywhere yet
  } else {
    store(x.name, *changed, [this, promise, record = *changed](const caf::error& fault) mutable {
      if (fault)
        promise.deliver(fault);
      else
        answer(promise, std::move(record));
    });
  }
}

void gate_manager_state::remove_now(const remove_gate_request& x, gate_promise promise) {
  const auto& name = x.name;
  auto found = gates_.find(name);
  if (found == gates_.end()) {
    promise.deliver(no_such_gate(name, std::ranges::to<std::set>(std::views::keys(gates_))));
    return;
  }
  store(name, std::nullopt, [this, promise, record = found->second.record](const caf::error& fault) mutable {
    if (fault)
      promise.deliver(fault);
    else
      answer(promise, std::move(record));
  });
}

// -- changes -------------------------------------------------------------------

/// Without `record` the gate is removed. Without `closed_on` those nodes stay, if it is still about machines.
void gate_manager_state::store(const std::string& name, std::optional<gate_record> record,
                               std::function<void(const caf::error&)> done,
                               std::optional<std::set<std::string>> closed_on) {
  if (closed_on_.count(name) > 0 && !(record && is_of_machines(record->definition)))
    closed_on.emplace();
  std::vector<command> commands;
  if (closed_on)
    commands.emplace_back(setting_command{gate_nodes_setting(name), encode_gate_nodes(*closed_on)});
  auto value = record ? std::optional{encode(*record)} : std::nullopt;
  size_t creates = gates_.count(name) == 0 ? 1 : 0;
  creating_ += creates;
  changes_.propose(name, std::move(value), std::move(commands),
                   [this, name, record = std::move(record), creates, done](document_changes::results outcome) {
                     creating_ -= creates;
                     if (outcome && record)
                       adopt(name, *record);
                     else if (outcome)
                       gates_.erase(name);
                     done(outcome ? caf::error{} : outcome.error());
                   });
}

void gate_manager_state::answer(gate_promise promise, gate_record record) {
  if (!options_.mirror) {
    promise.deliver(std::move(record));
    return;
  }
  self_->request(options_.mirror, options_.request_timeout, settle_request{})
    .then([promise, record = std::move(record)](uint64_t) mutable { promise.deliver(std::move(record)); },
          [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
}

void gate_manager_state::adopt(const std::string& name, gate_record record) {
  auto [i, is_new] = gates_.try_emplace(name);
  auto& x = i->second;
  if (is_new || x.record.definition.kind != record.definition.kind ||
      x.record.definition.closes_while.metric != record.definition.closes_while.metric) {
    x.value.reset();
    x.valued_at = self_->clock().now();
  }
  is_new = is_new || encode(x.record.definition) != encode(record.definition);
  x.record = std::move(record);
  if (!is_new) {
    if (x.zone)
      wake_at(options_.clock()); // an edge may have passed meanwhile
    return;
  }
  x.condition = {!x.record.open, std::nullopt};
  x.on_nodes.clear();
  x.zone.reset();
  x.next_edge.reset();
  if (x.record.definition.kind == gate_kind::health)
    wake_at(next_look_);
  if (x.record.definition.kind != gate_kind::window)
    return;
  if (auto zone = time_zone::find(x.record.definition.time_zone)) {
    x.zone = *zone;
    wake_at(options_.clock());
  }
}

// -- judging -------------------------------------------------------------------

void gate_manager_state::tick(uint64_t generation) {
  if (generation != generation_)
    return; // an earlier wake-up took its place
  wakes_at_.reset();
  auto now = options_.clock();
  if (!loaded_) {
    load();
    return;
  }
  if (auto step = watch_clock_.look(now, self_->clock().now())) {
    next_look_ = now;
    for (auto& [name, x] : gates_) {
      x.next_edge.reset();
      if (x.condition.since)
        *x.condition.since += step->by();
      for (auto& [node, state] : x.on_nodes)
        if (state.since)
          *state.since += step->by();
    }
  }
  judge_windows();
  if (now >= next_look_ && !reading_)
    look_at_health();
  wake_for_next();
}

void gate_manager_state::judge_windows() {
  auto now = options_.clock();
  for (auto& [name, x] : gates_) {
    if (!x.zone)
      continue;
    if (!x.next_edge || *x.next_edge <= now) {
      const auto& windows = x.record.definition.windows;
      x.in_window = is_open(windows, *x.zone, now);
      x.next_edge = next_change(windows, *x.zone, now).value_or(timestamp::max());
    }
    if (x.in_window != x.record.open && !changes_.busy(name))
      switch_to(x, x.in_window, x.in_window ? "a time window started" : "the time window ended");
  }
}

void gate_manager_state::look_at_health() {
  auto host = false;
  auto tasks = false;
  auto failures = false;
  auto resources = false;
  readings values;
  for (const auto& [name, x] : gates_) {
    const auto& definition = x.record.definition;
    if (definition.kind != gate_kind::health)
      continue;
    const auto& metric = definition.closes_while.metric;
    if (is_resource_metric(metric)) {
      resources = true;
      if (auto value = options_.metric ? options_.metric(metric) : std::nullopt)
        values[metric] = *value;
      continue;
    }
    (is_of_tasks(metric) ? tasks : host) = true;
    failures = failures || metric == "failure_percent";
  }
  if (!failures)
    failures_.clear();
  if (!host && !tasks && !resources)
    return;
  next_look_ = options_.clock() + options_.interval;
  if (host && options_.sample)
    values.merge(options_.sample());
  if (!tasks) {
    judge_health(values);
    return;
  }
  reading_ = true;
  ask_all_stats(self_, replicas_, options_.request_timeout,
                [this, values](const std::optional<stats_reply>& stats) mutable {
                  reading_ = false;
                  if (stats)
                    values.merge(tasks_of(*stats));
                  judge_health(values);
                  wake_for_next();
                });
}

gate_manager_state::readings gate_manager_state::tasks_of(const stats_reply& stats) {
  uint64_t queued = 0;
  uint64_t running = 0;
  for (const auto& x : stats.counts) {
    queued += x.status == task_status::queued ? x.count : 0;
    running += x.status == task_status::running ? x.count : 0;
  }
  auto ended = stats.completed + stats.failed + stats.cancelled;
  return {{"queue_depth", static_cast<double>(queued)},
          {"running_tasks", static_cast<double>(running)},
          {"failure_percent", failures_.add(options_.clock(), stats.failed, ended)}};
}

void gate_manager_state::note_value(gate& x, std::optional<double> value) {
  x.value = value && !std::isnan(*value) ? value : std::nullopt;
  if (x.value)
    x.valued_at = self_->clock().now();
}

void gate_manager_state::judge_health(const readings& values) {
  auto now = options_.clock();
  auto loads = options_.other_nodes ? options_.other_nodes() : node_loads{};
  for (auto& [name, x] : gates_) {
    if (x.record.definition.kind != gate_kind::health)
      continue;
    auto condition = x.record.definition.closes_while;
    auto found = values.find(condition.metric);
    auto value = found == values.end() ? std::nullopt : std::optional{found->second};
    note_value(x, value);
    if (changes_.busy(name))
      continue;
    condition.margin = margin_in_reach(condition);
    if (is_of_machines(x.record.definition) && (!loads || !loads->empty() || closed_on_.count(name) > 0)) {
      if (loads)
        judge_on_nodes(x, condition, *loads, values);
      continue;
    }
    x.on_nodes.clear();
    x.condition = step(condition, x.condition, value, now);
    if (x.condition.holding == x.record.open)
      switch_to(x, !x.condition.holding, sentence_of(condition, x.condition.holding, value));
  }
}

void gate_manager_state::judge_on_nodes(gate& x, const metric_condition& condition, const node_loads& loads,
                                        const readings& own) {
  auto stored = closed_on_.find(x.record.name);
  const auto before = stored == closed_on_.end() ? std::set<std::string>{} : stored->second;
  auto states = std::exchange(x.on_nodes, {});
  std::set<std::string> closed_on;
  std::string reason;
  auto judge = [&](const std::string& node, const readings& values) {
    auto was_closed = !x.record.open || before.count(node) > 0;
    auto found = values.find(condition.metric);
    auto value = found == values.end() ? std::nullopt : std::optional{found->second};
    const auto& state = x.on_nodes[node] =
      step(condition, states.try_emplace(node, condition_state{was_closed, std::nullopt}).first->second, value,
           options_.clock());
    if (state.holding)
      closed_on.insert(node);
    if (state.holding != was_closed)
      reason += (reason.empty() ? "" : "; ") + std::string{state.holding ? "closed on " : "open on "} + node + ": " +
                sentence_of(condition, state.holding, value);
  };
  judge(options_.node, own);
  for (const auto& [node, load] : loads) // a node of the previous release goes by the leader's values
    judge(node, !load ? readings{} : load->empty() ? own : *load);
  auto open = closed_on.size() < x.on_nodes.size();
  x.condition = {!open, std::nullopt};
  if (loads.empty())
    closed_on.clear();
  if (open != x.record.open || closed_on != before)
    switch_to(x, open, reason.empty() ? "the reachable nodes changed" : reason, std::move(closed_on));
}

void gate_manager_state::switch_to(const gate& x, bool open, std::string reason,
                                   std::optional<std::set<std::string>> closed_on) {
  auto record = x.record;
  auto name = record.name;
  switch_gate(record, open, itself, std::move(reason), options_.clock());
  store(
    name, std::move(record),
    [this](const caf::error& fault) {
      if (fault)
        wake_at(options_.clock() + options_.interval); // again
    },
    std::move(closed_on));
}

// -- the timer -----------------------------------------------------------------

void gate_manager_state::wake_at(timestamp time) {
  auto now = options_.clock();
  time = std::clamp(time, now, now + longest_gate_sleep);
  if (wakes_at_ && *wakes_at_ <= time)
    return;
  wakes_at_ = time;
  self_->delayed_send(self_, time - now, caf::tick_atom::value, ++generation_);
}

void gate_manager_state::wake_for_next() {
  std::optional<timestamp> next;
  for (const auto& [name, x] : gates_) {
    auto health = x.record.definition.kind == gate_kind::health;
    auto due = health && !reading_ ? std::optional{next_look_} : x.next_edge;
    if (due && (!next || *due < *next))
      next = due;
  }
  if (next)
    wake_at(*next);
}

// -- the actor -----------------------------------------------------------------

gate_manager_actor::behavior_type gate_manager(gate_manager_state::pointer self, gate_manager_options options,
                                               scheduler_actor scheduler, std::vector<replica_actor> replicas) {
  self->state.set_up(self, std::move(options), std::move(scheduler), std::move(replicas));
  return {
    [=](const gates_request&) { return self->state.list(); },
    [=](set_gate_request& x) { return self->state.change(std::move(x)); },
    [=](const remove_gate_request& x) { return self->state.remove(x); },
    [=](const gate_readings_request&) { return self->state.list_readings(); },
    [=](const applied_ptr& x) { self->state.applied(*x); },
    [=](caf::tick_atom, uint64_t generation) { self->state.tick(generation); },
  };
}

gate_manager_actor spawn_gate_manager(caf::actor_system& system, gate_manager_options options,
                                      scheduler_actor scheduler, std::vector<replica_actor> replicas) {
  return system.spawn(gate_manager, std::move(options), std::move(scheduler), std::move(replicas));
}

} // namespace overwatch
