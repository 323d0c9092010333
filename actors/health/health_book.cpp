#include "actors/health/health_book.hpp"

#include "actors/health/alerts/key_alerts.hpp"
#include "actors/health/alerts/rule_alerts.hpp"
#include "actors/health/alerts/unreadable_documents.hpp"
#include "actors/health/alerts/alert_text.hpp"
#include "actors/health/checks/edge_rules.hpp"
#include "actors/health/checks/unknown_names.hpp"
#include "actors/health/alerts/uptime_samples.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr size_t most_documents = 500;            // of an entry
constexpr size_t most_notified = 1'000;           // alerts, in a pass
constexpr std::chrono::seconds node_interval{10}; // between two reports
constexpr size_t alerts_per_pause_ms = 5;         // see `begin_pass`
constexpr milliseconds longest_pass_pause{900};

alert_book::options alert_options(const std::vector<receiver_rule>& receivers) {
  alert_book::options x;
  for (const auto& one : receivers)
    if (!one.is_paused)
      x.receivers.insert(one.name);
  return x;
}

/// As the alert has it, until a node looks.
resource_state state_of(const alert_record& x) {
  resource_state result{x.monitor, x.resource_type, x.resource_id, x.node, x.severity, {}, x.changed_at, x.message};
  if (x.no_data)
    result.status = health_status::no_data;
  if (!x.metric.empty())
    result.readings.push_back(x.reading);
  else if (const auto title = title_of(x.resource_type, x.resource_id) + ": "; x.message.rfind(title, 0) == 0)
    result.problem.erase(0, title.size()); // `sentence_of` adds it again
  return result;
}

} // namespace

health_book::health_book(options x)
  : options_{std::move(x)}, monitors_{options_.checks}, plan_{options_.node, monitors_, options_.started},
    edges_{monitors_, silences_, options_.started}, pushed_{options_.node, monitors_},
    alerts_{alert_options(options_.receivers), options_.ids}, holds_{monitors_, silences_},
    messages_{options_.receivers, alert_routing{options_.receivers, alerts_, monitors_, schedules_, plan_, edges_},
              holds_,
              [this](const kept_alert& alert, timestamp now) {
                return alert.memory.on_edge && edges_.is_replaying(alert.record.node, now);
              },
              options_.started},
    tasks_{options_.write, options_.ids}, repairs_{monitors_, silences_, holds_, options_.ids}, uptime_at_{
                                                                                                  options_.started} {}

// -- loading ---------------------------------------------------------------------

void health_book::set_receivers(std::vector<receiver_rule> receivers, timestamp now) {
  const auto before = std::exchange(options_.receivers, std::move(receivers));
  alerts_.set_receivers(alert_options(options_.receivers).receivers);
  messages_.receivers_changed(before, now);
  passed_at_ = {}; // obsolete notifications are cancelled at once
}

bool health_book::load_alert(std::string_view value, timestamp now) {
  kept_alert x;
  if (!decode_alert(value, x) || !alerts_.load(value))
    return false;
  messages_.load(x);
  tasks_.load(*alerts_.find(x.record.id));
  if (is_alert_limit(x.record.resource_type, x.record.resource_id) || is_schedule_alert(x.record) ||
      is_receiver_alert(x.record) || is_document_alert(x.record) || is_rule_alert(x.record) ||
      is_home_alert(x.record) || is_key_alert(x.record) || x.memory.on_edge)
    return true;
  if (x.is_open() && x.record.metric != report_age_metric)
    resources_.expect(state_of(x.record), now);
  const auto* monitor = monitors_.find(x.record.monitor);
  if (x.is_open() && !x.record.metric.empty() && (monitor ? is_pushed(*monitor) : x.record.monitor.empty()) &&
      x.record.reading.value)
    pushed_.assume(state_of(x.record), now);
  return true;
}

std::vector<task_id> health_book::unfinished_tasks() const {
  std::set<task_id> result;
  for (const auto& id : alerts_.active()) {
    const auto& memory = alerts_.find(id)->memory;
    for (const auto& to : memory.receivers)
      for (const auto& x : to.pending)
        result.insert(x.task);
    for (const auto& x : memory.repairs)
      if (!x.ended_at)
        result.insert(x.task);
  }
  return {result.begin(), result.end()};
}

// -- what nodes say --------------------------------------------------------------

watch_orders health_book::hear(const watch_report& x, timestamp now) {
  auto orders = plan_.hear(x, now);
  see_node(x.node, now);
  show_load(x);
  // Two nodes confirm a failure at different times, so the reports of both would raise and resolve its alert in turn.
  for (const auto& state : x.resources)
    if (!plan_.has_moved(x.node, state.monitor))
      take(state, now);
  for (const auto& key : x.gone) {
    const auto* known = resources_.find(key.first, key.second);
    if (!known || known->state.node != x.node)
      continue;
    const auto& monitor = known->state.monitor;
    auto is_other_node = key.first == "node" && key.second != x.node;
    if (is_other_node || !plan_.has_current_orders(x) || !plan_.looks(x.node, monitor) ||
        has_blind_sibling(known->state))
      resources_.miss(key, now); // no check found that it is gone
    else
      forget(key, title_of(key.first, key.second) + " no longer exists", now);
  }
  if (x.all)
    resources_.miss_others(x, now);
  // It goes on from what was known: what is bad has lasted already.
  for (auto& monitor : orders.monitors) {
    auto everywhere = is_on_every_node(monitor.definition.kind) || has_node_labels(monitor.definition);
    for (auto& state : resources_of(monitor))
      if (state.status != health_status::healthy && (!everywhere || state.node == x.node))
        monitor.resources.push_back(std::move(state));
  }
  return orders;
}

void health_book::take(resource_state x, timestamp now) {
  const auto* monitor = monitors_.find(x.monitor);
  if (!x.monitor.empty() && (!monitor || monitor->paused || is_pushed(*monitor)))
    return; // the node has older orders
  if (x.resource_type == "node" && homes_.is_removed(x.resource_id))
    return; // the leader repeats what it found before the removal until its next check
  if (!monitor && pushed_.find({x.resource_type, x.resource_id}))
    return; // a former leader of the previous release still reports its pushes
  add_pushed_readings(x);
  evaluate(x, false, now);
}

void health_book::add_pushed_readings(resource_state& x) const {
  if (auto pushed = pushed_.find({x.resource_type, x.resource_id}))
    for (auto& reading : pushed->readings)
      if (std::none_of(x.readings.begin(), x.readings.end(), [&](auto& y) { return y.metric == reading.metric; })) {
        x.status = worse(x.status, reading.status);
        x.readings.push_back(std::move(reading));
      }
}

void health_book::evaluate(const resource_state& x, bool pushed, timestamp now, std::string output) {
  if (!resources_.take(x, pushed))
    return;
  if (options_.board)
    options_.board->set(x);
  auto terms = terms_of(x);
  terms.output = std::move(output);
  alerts_.see(x, terms, now);
}

// -- what programs push ------------------------------------------------------------

pushed_resources::round_result health_book::finish_round(std::vector<pushed_resources::report> reports, timestamp now) {
  auto result = pushed_.finish(std::move(reports), now);
  for (const auto& [type, id] : result.failed_runs)
    for (const auto* alert : alerts_.of_resource(type, id))
      if (alert->memory.dismissed && alert->record.metric.empty()) // a user resolved it for an earlier run
        alerts_.edit(alert->record.id).memory.dismissed = false;
  for (auto& x : result.resources)
    if (x.status != health_status::no_data) // else it is a heartbeat that has only started
      take_pushed(x, now);
  return result;
}

bool health_book::is_checked(const resource_book::key& x) const {
  const auto* known = resources_.find(x.first, x.second);
  const auto* monitor = known ? monitors_.find(known->state.monitor) : nullptr;
  return monitor && !is_pushed(*monitor) && name_of(monitor->kind) == x.first;
}

// Values that are pushed to a checked resource are further metrics of it. They never replace the check's result.
void health_book::take_pushed(resource_state& x, timestamp now) {
  auto output = take_run_output(x);
  resource_book::key key{x.resource_type, x.resource_id};
  update_.changed.push_back(x);
  if (const auto* monitor = monitors_.find(x.monitor); monitor ? monitor->paused : !x.monitor.empty())
    return; // the monitor is paused, or was removed during the round
  if (!is_checked(key)) {
    evaluate(x, true, now, std::move(output));
    return;
  }
  for (const auto& reading : x.readings)
    alerts_.see(x, reading, terms_of(x), now);
}

pushed_resources::round health_book::advance_pushed(timestamp now) {
  auto result = pushed_.pass_time(now, [this](const auto& key) { return alerts_.has_open(key.first, key.second); });
  for (const auto& key : result.removed) {
    update_.removed.push_back(key);
    if (!is_checked(key))
      forget(key, "the monitor was changed or removed", now); // expired ones have no open alert
  }
  return result;
}

std::vector<pushed_metric> health_book::take_uptime(timestamp now) {
  if (now < uptime_at_)
    return {};
  uptime_at_ = now + uptime_sample_interval;
  return uptime_samples(monitors_, resources_, plan_, edges_, now);
}

// -- resources ---------------------------------------------------------------------

resource_terms health_book::terms_of(const resource_state& x) const {
  resource_terms terms;
  terms.group = title_of(x.resource_type, x.resource_id);
  terms.on_edge = edges_.find(x.node) != nullptr;
  if (terms.on_edge || (is_part_of_node(x.resource_type) && x.resource_type != "node" && !x.node.empty()))
    terms.group = title_of("node", x.node);
  if (const auto* monitor = monitors_.find(x.monitor))
    terms.interval = monitor->interval;
  terms.is_expected = [known = resources_.find(x.resource_type, x.resource_id)](const std::string& metric) {
    return known && known->had_value.count(metric) > 0;
  };
  return terms;
}

void health_book::show_load(const watch_report& x) const {
  if (!options_.board || x.node == options_.node)
    return;
  node_load values;
  for (const auto& state : x.resources)
    if (state.monitor == node_load_monitor)
      for (const auto& reading : state.readings)
        if (reading.value)
          values[reading.metric] = *reading.value;
  options_.board->set_load(x.node, std::move(values));
}

// What a server measured before it went away is no value for a gate or a rule. It reports everything when it returns.
void health_book::show_nodes() {
  if (!options_.board)
    return;
  std::set<std::string> others;
  const auto were_away = std::exchange(away_nodes_, {});
  for (const auto& node : plan_.nodes())
    if (plan_.is_away(node))
      away_nodes_.insert(node);
    else if (node != options_.node)
      others.insert(node);
  options_.board->set_nodes(others);
  for (const auto& node : away_nodes_)
    if (were_away.count(node) == 0)
      for (const auto& [type, id] : resources_.of_node(node))
        options_.board->remove(type, id);
}

// That it is away is said once, also when another node says that it cannot be reached.
bool health_book::is_known_to_be_away(const std::string& node) const {
  auto alerts = alerts_.of_resource("node", node);
  return std::any_of(alerts.begin(), alerts.end(), [&](const auto* x) {
    return x->is_open() && x->record.metric != report_age_metric && reports_dead_node(x->record);
  });
}

void health_book::see_node(const std::string& node, timestamp now) {
  resource_state x;
  x.monitor = "node";
  x.resource_type = "node";
  x.resource_id = node;
  x.node = options_.node; // which misses it
  x.checked_at = now;
  metric_reading age;
  age.metric = report_age_metric;
  age.value = std::chrono::duration_cast<std::chrono::seconds>(plan_.silence_of(node, now)).count();
  age.unit = "s";
  age.limits.critical = away_after.count();
  age.status = plan_.is_away(node) ? health_status::critical : health_status::healthy;
  age.time = now;
  if (plan_.is_away(node))
    age.note = "the node has not reported";
  resource_terms terms;
  terms.group = title_of("node", node);
  terms.interval = node_interval;
  alerts_.see(x, age, terms, now);
}

void health_book::forget(const resource_book::key& x, const std::string& why, timestamp now) {
  if (options_.board)
    options_.board->remove(x.first, x.second);
  resources_.remove(x);
  alerts_.forget(x.first, x.second, why, now);
}

bool health_book::has_blind_sibling(const resource_state& x) const {
  const auto* monitor = monitors_.find(x.monitor);
  return resources_.has_blind_sibling(x, monitor && (is_on_every_node(monitor->kind) || has_node_labels(*monitor)));
}

// Of a resource that no node reports: did a user remove it, or did a complete check not find it?
bool health_book::is_gone(const resource_state& x, timestamp now) const {
  const auto* monitor = monitors_.find(x.monitor);
  if (!monitor || name_of(monitor->kind) != x.resource_type)
    return !x.monitor.empty();
  auto nodes = plan_.nodes();
  if (is_on_many_nodes(*monitor)) {
    if (nodes.count(x.node) == 0 || plan_.is_deselected(x.node, x.monitor))
      return true; // the node was removed or lacks the labels, or the store was restored into another cluster
    nodes = {x.node};
  }
  auto has_checked = [&](const std::string& node) {
    return plan_.looks(node, x.monitor) && plan_.reported_all_since(node, now - missed_for);
  };
  return std::any_of(nodes.begin(), nodes.end(), has_checked) && !has_blind_sibling(x);
}

void health_book::review_resources(timestamp now) {
  auto waits = [this](const resource_state& x) { return plan_.is_away(x.node); };
  for (const auto& key : resources_.lost(now, waits)) {
    const auto& [type, id] = key;
    if (!alerts_.has_open(type, id) || is_gone(resources_.find(type, id)->state, now))
      forget(key, title_of(type, id) + " no longer exists", now);
    else
      alerts_.lose_data(type, id, title_of(type, id) + " is not being checked", now);
  }
  for (const auto& [type, id] : alerts_.take_refused())
    if (const auto* known = resources_.find(type, id); known && !known->missed_since && !edges_.find(known->state.node))
      alerts_.see(known->state, terms_of(known->state), now);
  // A value that was pushed without a monitor may be obsolete, so only the next push raises its alert again.
  for (const auto& [type, id] : alerts_.take_expired(now))
    if (const auto* known = resources_.find(type, id); known && !known->missed_since && !edges_.find(known->state.node))
      if (const auto* monitor = monitors_.find(known->state.monitor); monitor && !monitor->paused)
        alerts_.see(known->state, terms_of(known->state), now);
}

void health_book::forget_node(const std::string& node, timestamp now) {
  plan_.forget(node);
  std::vector<resource_book::key> its;
  for (const auto& key : resources_.of_node(node))
    if (const auto* monitor = monitors_.find(resources_.find(key.first, key.second)->state.monitor);
        is_part_of_node(key.first) || (monitor && (has_node_labels(*monitor) || fixed_node_of(*monitor) == node)))
      its.push_back(key);
  auto why = title_of("node", node) + " was removed";
  for (const auto& key : its)
    forget(key, why, now);
  for (const auto* x : alerts_.of_resource("node", node))
    if (x->is_open())
      (void)alerts_.change({x->record.id, alert_action::resolve, {}, why}, now);
}

// -- monitors --------------------------------------------------------------------

bool health_book::monitor_changed(const std::string& name, const std::optional<monitor_document>& x, timestamp now) {
  const auto* before = monitors_.find(name);
  auto was_pushed = before && is_pushed(*before);
  monitors_.set(name, x);
  const auto* monitor = monitors_.find(name);
  const auto is_active = monitor && !monitor->paused && !is_pushed(*monitor);
  homes_.set_monitor(name, is_active ? fixed_node_of(*monitor) : std::string{}, is_active && monitor->node.empty());
  if (!monitor || monitor->paused)
    for (const auto& key : resources_.of_monitor(name)) {
      if (const auto& node = resources_.find(key.first, key.second)->state.node; !monitor && edges_.find(node))
        changed_edges_.insert(node);
      if (monitor)
        alerts_.lose_data(key.first, key.second, "the monitor is paused", now);
      else
        forget(key, "the monitor was removed", now);
    }
  return was_pushed;
}

// Those of a kind that it had before are on their way out.
std::vector<resource_state> health_book::resources_of(const monitor_record& x) const {
  std::vector<const resource_state*> all;
  for (const auto& key : resources_.of_monitor(x.name))
    if (key.first == name_of(x.definition.kind))
      all.push_back(&resources_.find(key.first, key.second)->state);
  if (auto most = max_resources_of_monitor + edges_.size(); all.size() > most) {
    std::stable_partition(all.begin(), all.end(),
                          [](const auto* one) { return one->status != health_status::healthy; });
    all.resize(most);
  }
  std::vector<resource_state> result;
  for (const auto* one : all)
    result.push_back(*one);
  return result;
}

std::vector<monitor_record> health_book::list_monitors(const std::string& name) const {
  std::vector<monitor_record> result;
  auto nodes = plan_.nodes();
  nodes.insert(options_.node);
  auto is_down = [this](const std::string& node) {
    const auto* edge = edges_.find(node);
    return edge != nullptr ? !edge->record.online : plan_.is_away(node);
  };
  auto add = [&](const std::string& monitor) {
    auto& record = result.emplace_back(monitors_.record_of(monitor));
    record.resources = resources_of(record);
    for (auto& x : record.resources)
      if (x.status == health_status::healthy && !is_pushed(record.definition) && is_down(x.node)) {
        x.status = health_status::no_data;
        x.problem = "node " + x.node + ", which checks it, is offline; the last check was healthy";
      }
    const auto& node = record.definition.node;
    if (edges_.find(node))
      say_what_is_unknown(record, {node});
    else
      say_what_is_unknown(record, nodes);
  };
  if (name.empty())
    for (const auto& x : monitors_.all())
      add(x.first);
  else if (monitors_.find(name))
    add(name);
  return result;
}

// -- alerts ----------------------------------------------------------------------

// Of a node that will not come back, whoever says that its alert is over says so.
caf::expected<alert_record> health_book::change_alert(const change_alert_request& x, timestamp now,
                                                      milliseconds lasting) {
  if (const auto* alert = alerts_.find(x.id); alert != nullptr && alert->record.metric.empty())
    if (const auto miss = pushed_.next_miss({alert->record.resource_type, alert->record.resource_id}, now))
      lasting = std::min(lasting, std::chrono::ceil<milliseconds>(*miss - now));
  auto record = alerts_.change(x, now, lasting);
  if (record && x.action == alert_action::resolve && is_receiver_alert(*record))
    messages_.forget_failures(record->resource_id, now);
  if (record && x.action == alert_action::resolve && record->metric == report_age_metric)
    plan_.forget(record->resource_id);
  return record;
}

void health_book::task_ended(const task_id& id, bool completed, const std::string& error, timestamp now) {
  tasks_.ended(id);
  messages_.task_ended(alerts_, id, completed, error, now);
  for (const auto& alert : alerts_.alerts_of_task(id))
    for (auto& repair : alerts_.edit(alert).memory.repairs)
      if (repair.task == id && !repair.ended_at) {
        repair.ended_at = now;
        repair.completed = completed;
      }
}

// The server that checks its resource is away, or has returned and not checked it yet. A restart often is the repair.
bool health_book::is_unobserved(const kept_alert& x) const {
  if (x.memory.on_edge || !x.seen)
    return false;
  const auto* known = resources_.find(x.record.resource_type, x.record.resource_id);
  return known != nullptr && !known->pushed && (known->missed_since || plan_.is_away(known->state.node));
}

// A pass visits every active alert. The pause after it grows with their number, so passes take a bounded share of the
// time, and an alert that is raised between two of them costs only its own document.
bool health_book::begin_pass(timestamp now) {
  auto pause = milliseconds{static_cast<int64_t>(alerts_.active().size() / alerts_per_pause_ms)};
  if (now >= passed_at_ && now - passed_at_ < std::min(pause, longest_pass_pause))
    return false;
  passed_at_ = now;
  return true;
}

health_book::entry health_book::take_entry(timestamp now) {
  forget_removed_edges(now);
  if (!begin_pass(now)) {
    entry result;
    add_documents(result, {});
    return result;
  }
  for (const auto& node : plan_.look(now))
    if (!is_known_to_be_away(node))
      see_node(node, now);
  show_nodes();
  review_resources(now);
  schedules_.look(alerts_, now);
  homes_.report(alerts_, now);
  look_at_edges(now);
  alerts_.look(now, [&](const kept_alert& x) { return is_stale(x, now); });
  holds_.look(alerts_, now);
  const auto is_left_alone = [&](const kept_alert& x) {
    return is_stale(x, now) || (x.memory.on_edge && repairs_on_edge(*monitors_.find(x.record.monitor), x.record.node));
  };
  auto repaired =
    repairs_.take_due(alerts_, now, is_left_alone, [this](const kept_alert& x) { return is_unobserved(x); });
  auto tasks = std::exchange(again_, {});
  tasks.insert(tasks.end(), repaired.tasks.begin(), repaired.tasks.end());
  auto say_so = std::move(repaired.alerts);
  entry result;
  for (const auto& id : messages_.take_obsolete(alerts_, now)) {
    tasks_.ended(id);
    result.commands.emplace_back(cancel_command{id, "the receiver was removed or paused, or has a new destination"});
  }
  for (const auto& message : messages_.take_due(alerts_, now, most_notified)) {
    tasks.push_back(tasks_.make(message, alerts_, now));
    for (const auto& word : message.words)
      say_so.insert(word.first);
  }
  show_open_alerts();
  result.rollbacks = std::move(repaired.rollbacks);
  result.unwanted = std::move(repaired.unwanted);
  for (auto& task : tasks)
    result.commands.emplace_back(submit_command{std::move(task), true});
  add_documents(result, std::move(say_so));
  return result;
}

// An alert is never stored before its pushed resource: the next leader would resolve it by the older value.
void health_book::add_documents(entry& x, std::set<task_id> first) {
  add_edge_documents(x, first);
  std::set<resource_book::key> with_alerts;
  for (auto& changed : alerts_.take_changed(most_documents, first)) {
    if (const auto* alert = alerts_.find(changed.id))
      with_alerts.emplace(alert->record.resource_type, alert->record.resource_id);
    x.alerts.insert(changed.id);
    x.commands.emplace_back(
      put_command{document_kind::alert, to_string(changed.id), std::move(changed.value), std::nullopt});
  }
  for (auto& put : pushed_.take_changed(most_documents, with_alerts))
    x.commands.emplace_back(std::move(put));
}

void health_book::show_open_alerts() const {
  if (!options_.board)
    return;
  std::set<std::string> names;
  for (const auto& id : alerts_.active())
    if (const auto& x = *alerts_.find(id); x.is_open())
      names.insert(x.record.monitor.empty() ? x.record.resource_type + '/' + x.record.resource_id : x.record.monitor);
  options_.board->set_open_alerts(std::move(names));
}

void health_book::refused(const submission& task, const failure& why, timestamp now) {
  if (task.spec->depends_on.empty()) {
    task_ended(task.spec->id, false, why.message, now);
    return;
  }
  auto spec = std::make_shared<task_spec>(*task.spec);
  spec->depends_on.clear();
  again_.push_back({std::move(spec), task.payload});
}

void health_book::move_times(std::chrono::microseconds by) {
  plan_.move_times(by);
  edges_.move_times(by);
  resources_.move_times(by);
  pushed_.move_times(by);
  uptime_at_ += by;
  alerts_.move_times(by);
  holds_.move_times(by);
  messages_.move_times(by);
}

} // namespace overwatch
