#include "actors/health/alerts/schedule_alerts.hpp"

#include "actors/health/alerts/alert_text.hpp"
#include "actors/health/alerts/problem_report.hpp"
#include "actors/seams/notification.hpp"
#include "config/monitors/alert_selectors.hpp"
#include "config/text/run_note.hpp"
#include "messages/codec.hpp"
#include "messages/declarations.hpp"
#include "messages/edge.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace overwatch {

namespace {

constexpr auto longest_start_delay = std::chrono::minutes{10};
constexpr auto longest_start_delay_behind = std::chrono::minutes{1}; // once a later run is due as well
constexpr auto late_run_interval = std::chrono::seconds{10};         // between two requests for one schedule

// Where runs may overlap, one is hung once it has lasted this long, and either number of later runs is reached.
constexpr auto shortest_hang = std::chrono::minutes{1};
constexpr std::ptrdiff_t later_runs_due = 10;
constexpr std::ptrdiff_t later_runs_ended = 3;

constexpr size_t max_late_runs = 200; // requests at once

/// Neither member is set if the history allows no conclusion.
struct schedule_verdict {
  std::optional<schedule_alerts::problem> problem{};
  bool succeeded = false;
};

schedule_verdict overrun_verdict(const schedule_slot& run) {
  return {{{"a run was still unfinished when the next one was due", run.time, run.task}}};
}

schedule_verdict unstarted_verdict(const schedule_slot& x) {
  if (x.how == slot_outcome::refused)
    return {{{"a run could not be submitted: " + x.note, x.time}}};
  return {{{x.count == 1 ? "a run was missed" : std::to_string(x.count) + " runs were missed", x.time}}};
}

// The newest outcome decides. An overrun counts until its run has completed or failed; a failure outranks it.
schedule_verdict verdict_of(const schedule_record& x) {
  schedule_verdict overrun;
  auto is_behind = false; // a newer slot was skipped or waits
  size_t unfinished = 0;
  for (const auto& slot : x.history) {
    if (slot.how == slot_outcome::skipped || slot.how == slot_outcome::waiting) {
      is_behind = true;
      continue;
    }
    if (slot.how != slot_outcome::submitted) // an older release may have left many runs without an outcome
      return unfinished <= 1 && !overrun.problem ? unstarted_verdict(slot) : overrun;
    auto run = read_run_note(slot.note);
    if (run && run->status == name_of(task_status::failed))
      return {{{"a run failed: " + run->error, slot.time, slot.task, run->output}}};
    if (!run || run->status == name_of(task_status::cancelled)) {
      if (is_behind && !overrun.problem && !slot.by_hand && (run || slot.task == x.last_task))
        overrun = overrun_verdict(slot);
      unfinished += run ? 0 : 1;
    } else if (!(slot.by_hand && is_behind)) { // a manual run does not end another run's overrun
      overrun.succeeded = !overrun.problem && run->status == name_of(task_status::completed);
      break;
    }
    is_behind = is_behind && slot.by_hand;
  }
  return overrun;
}

// The failures and overruns of a schedule that runs on each node are in the histories of the nodes.
void drop_problems_of_nodes(std::vector<schedule_slot>& history) {
  auto is_of_node = [](const schedule_slot& x) {
    const auto run = x.task.is_nil() ? std::nullopt : read_run_note(x.note);
    return x.how == slot_outcome::skipped || (run && run->status == name_of(task_status::failed));
  };
  std::erase_if(history, is_of_node);
}

const kept_alert* alert_of_schedule(const alert_book& alerts, const std::string& name, const std::string& node) {
  const auto* x = alerts.of_schedule(name, node);
  return x != nullptr && is_schedule_alert(x->record) ? x : nullptr;
}

void report_schedule(const std::string& name, const std::string& node, const std::string& problem, alert_book& alerts,
                     timestamp now) {
  if (const auto* x = alert_of_schedule(alerts, name, node);
      !node.empty() && problem.empty() && (x == nullptr || !(x->is_open() || x->memory.dismissed)))
    return; // the usual run must not cost more while other nodes have alerts
  report_problem(alerts, schedule_resource_type, name, node, problem, now);
}

/// False: too many alerts are open.
bool raise_for_schedule(const std::string& name, const std::string& node, const schedule_alerts::problem& x,
                        alert_book& alerts, timestamp now) {
  auto message =
    title_of(std::string{schedule_resource_type}, name) + (node.empty() ? "" : " on node " + node) + ": " + x.text;
  if (const auto* known = alert_of_schedule(alerts, name, node)) {
    auto is_same = known->record.reading.time == x.slot && known->record.message == message;
    if (is_same && (known->is_open() ? known->seen == health_status::unhealthy : known->memory.dismissed))
      return true;
    if (known->memory.dismissed) // a person resolved it for an earlier run
      alerts.edit(known->record.id).memory.dismissed = false;
  }
  report_schedule(name, node, x.text, alerts, now);
  const auto* raised = alert_of_schedule(alerts, name, node);
  if (raised == nullptr || !raised->is_open())
    return false;
  auto& record = alerts.edit(raised->record.id).record;
  record.message = std::move(message);
  record.reading.time = x.slot;
  record.reading.note = x.output;
  auto line = std::ranges::find_if(std::views::reverse(record.story),
                                   [](const auto& entry) { return entry.step == alert_step::raised; });
  if (line != record.story.rend())
    line->task = x.task;
  return true;
}

} // namespace

task_id run_of(const alert_record& x) {
  auto line = std::ranges::find_if(std::views::reverse(x.story),
                                   [](const auto& entry) { return entry.step == alert_step::raised; });
  return line == x.story.rend() ? task_id{} : line->task;
}

bool schedule_alerts::set(const std::string& name, const std::string* document) {
  changed_.insert(name);
  if (document == nullptr) {
    schedules_.erase(name);
    with_unstarted_.erase(name);
    return true;
  }
  auto& known = schedules_[name];
  schedule_record record;
  if (!decode(*document, record) || !record.definition.task.spec)
    return false;
  if (undeclared_time_of(record.definition)) // it will have no run that could end its alert
    return set(name, nullptr);
  known.description = cut(record.definition.description, max_context_description);
  known.tags = record.definition.task.spec->tags;
  known.follow_runs(record);
  if (!known.unstarted.empty())
    with_unstarted_.insert(name);
  known.is_per_node = record.definition.task.spec->further.get(on_each_node).value_or(false);
  if (known.is_per_node)
    drop_problems_of_nodes(record.history);
  else if (nodes_.contains(name)) // the edge node that fires it knows which run overruns
    record.history.clear();
  auto verdict = verdict_of(record);
  known.problem_slot = verdict.problem ? std::optional{verdict.problem->slot} : std::nullopt;
  if (known.oldest == start_state::stalled && known.problem_slot < known.unstarted.front().time)
    verdict.problem.reset(); // the alert describes the newer problem
  if (verdict.problem || verdict.succeeded)
    known.to_resolve = verdict.succeeded;
  if (verdict.problem)
    known.to_raise = std::move(verdict.problem);
  return true;
}

bool schedule_alerts::set_node(const std::string& name, const std::string& node, const std::string* document) {
  changed_.insert(name);
  auto& news = node_news_[name][node];
  if (document == nullptr) {
    news = {std::nullopt, true};
    if (const auto known = nodes_.find(name);
        known != nodes_.end() && known->second.erase(node) > 0 && known->second.empty())
      nodes_.erase(known);
    return true;
  }
  nodes_[name].insert(node);
  node_history stored;
  if (!decode(*document, stored))
    return false;
  schedule_record record;
  record.history = std::move(stored.history);
  const auto last = std::ranges::find_if(record.history, [](const auto& x) { return !x.task.is_nil() && !x.by_hand; });
  record.last_task = last == record.history.end() ? task_id{} : last->task;
  auto verdict = verdict_of(record);
  if (verdict.problem || verdict.succeeded)
    news.to_resolve = verdict.succeeded;
  if (verdict.problem)
    news.to_raise = std::move(verdict.problem);
  return true;
}

void schedule_alerts::entry::follow_runs(const schedule_record& x) {
  const auto before = std::exchange(unstarted, {});
  const auto started_before = std::exchange(started, {});
  const auto& spec = *x.definition.task.spec;
  const auto may_overlap = x.definition.overlap == overlap_policy::allow;
  is_meant_to_wait = !spec.required_gates.empty() || !spec.depends_on.empty();
  overlapping.clear();
  if (may_overlap || !is_meant_to_wait) {
    auto is_oldest = [&](const schedule_slot& slot) { return slot.task == before.front().task; };
    if (!before.empty() && std::ranges::none_of(x.history, is_oldest))
      unstarted.push_back(before.front()); // it has waited for longer than the history reaches back
    for (const auto& slot : std::views::reverse(x.history)) {
      newest_slot = std::max(newest_slot, slot.time);
      if (may_overlap && !slot.task.is_nil() && !slot.by_hand)
        overlapping[slot.time] |= !slot.note.empty();
      if (slot.task.is_nil() || !slot.note.empty())
        continue;
      if (const auto run = started_before.find(slot.task); run != started_before.end())
        started.insert(*run);
      else
        unstarted.push_back(slot);
    }
  }
  if (before.empty() || unstarted.empty() || before.front().task != unstarted.front().task)
    oldest = start_state::unknown;
}

bool schedule_alerts::entry::is_late(timestamp since, timestamp now) const {
  return now - since >= (newest_slot > since ? longest_start_delay_behind : longest_start_delay);
}

bool schedule_alerts::entry::may_be_stalled(timestamp now) const {
  return oldest == start_state::stalled ||
         (oldest == start_state::unknown && !unstarted.empty() && is_late(unstarted.front().time, now));
}

std::optional<schedule_alerts::problem> schedule_alerts::entry::hung_run() const {
  for (const auto& [task, run] : started) {
    if (!run.since || newest_slot - *run.since < shortest_hang)
      continue;
    const auto later = overlapping.upper_bound(*run.since);
    if (std::distance(later, overlapping.end()) >= later_runs_due ||
        std::count_if(later, overlapping.end(), [](const auto& x) { return x.second; }) >= later_runs_ended)
      return problem{"a run has lasted for several periods and may be hung", run.slot, task};
  }
  return std::nullopt;
}

std::vector<schedule_alerts::late_run> schedule_alerts::take_late_runs(timestamp now) {
  std::vector<late_run> result;
  for (auto name = with_unstarted_.begin(); name != with_unstarted_.end() && result.size() < max_late_runs;) {
    auto& known = schedules_.at(*name);
    if (known.unstarted.empty()) {
      name = with_unstarted_.erase(name);
      continue;
    }
    const auto may_ask = now >= known.ask_at || known.ask_at - now > late_run_interval; // or the clock was set back
    if (const auto& run = known.unstarted.front(); may_ask && known.is_late(run.time, now)) {
      known.ask_at = now + late_run_interval;
      result.push_back({*name, run.task});
    }
    ++name;
  }
  return result;
}

void schedule_alerts::take_run_state(const late_run& x, const run_state& state, timestamp now) {
  const auto found = schedules_.find(x.schedule);
  if (found == schedules_.end() || found->second.unstarted.empty() || found->second.unstarted.front().task != x.task)
    return;
  auto& known = found->second;
  changed_.insert(x.schedule);
  if (!state.waits_since) {
    known.started[x.task] = {known.unstarted.front().time, state.runs_since};
    known.unstarted.erase(known.unstarted.begin());
    known.oldest = start_state::unknown;
    known.ask_at = now;
    return;
  }
  known.oldest =
    !known.is_meant_to_wait && known.is_late(*state.waits_since, now) ? start_state::stalled : start_state::waits;
  if (const auto slot = known.unstarted.front().time; known.oldest == start_state::stalled && known.problem_slot < slot)
    known.to_raise =
      problem{"a run has not started; `overwatch why " + to_string(x.task) + "` shows what it waits for", slot, x.task};
}

void schedule_alerts::look(alert_book& alerts, timestamp now) {
  if (std::exchange(first_look_, false)) // their schedules may have been removed under another leader
    for (const auto& id : alerts.active())
      if (const auto& record = alerts.find(id)->record; is_schedule_alert(record)) {
        changed_.insert(record.resource_id);
        if (!record.node.empty()) // it ends unless the node has a history
          node_news_[record.resource_id].try_emplace(record.node, node_news{std::nullopt, true});
      }
  for (const auto& name : std::exchange(changed_, {}))
    update(name, alerts, now);
}

void schedule_alerts::update(const std::string& name, alert_book& alerts, timestamp now) {
  auto end = [&](const std::string& why) {
    node_news_.erase(name);
    const auto all = alerts.of_resource(std::string{schedule_resource_type}, name);
    if (std::ranges::any_of(all, [](const auto* x) { return x->is_open() && is_schedule_alert(x->record); }))
      alerts.forget(std::string{schedule_resource_type}, name, why, now);
  };
  auto found = schedules_.find(name);
  if (found == schedules_.end()) {
    end("the schedule was removed");
    return;
  }
  auto& known = found->second;
  if (std::ranges::find(known.tags, no_alert_tag) != known.tags.end()) {
    known.to_raise.reset();
    end("the schedule's alerts were turned off");
    return;
  }
  update_nodes(name, known, alerts, now);
  if (auto problem = std::exchange(known.to_raise, std::nullopt)) {
    if (!raise_for_schedule(name, {}, *problem, alerts, now) && !known.to_resolve)
      known.to_raise = std::move(problem); // until there is room
    if (known.to_raise || known.to_resolve)
      changed_.insert(name);
  } else if (const auto hung = known.hung_run()) {
    if (!known.problem_slot && known.oldest != start_state::stalled &&
        !raise_for_schedule(name, {}, *hung, alerts, now))
      changed_.insert(name); // until there is room
  } else if (!known.may_be_stalled(now) && std::exchange(known.to_resolve, false)) {
    report_schedule(name, {}, {}, alerts, now);
  }
}

void schedule_alerts::update_nodes(const std::string& name, entry& known, alert_book& alerts, timestamp now) {
  if (!known.is_per_node)
    for (const auto* x : alerts.of_resource(std::string{schedule_resource_type}, name))
      if (!x->record.node.empty())
        report_schedule(name, x->record.node, {}, alerts, now);
  auto all = node_news_.extract(name);
  if (!all)
    return;
  for (auto& [node, news] : all.mapped()) {
    if (!known.is_per_node) { // it has one node, and one alert
      if (const auto its = nodes_.find(name); its == nodes_.end() || !its->second.contains(node))
        continue;
      if (news.to_raise || news.to_resolve)
        known.to_resolve = news.to_resolve;
      if (news.to_raise)
        known.to_raise = std::move(news.to_raise);
    } else if (news.to_raise) {
      if (raise_for_schedule(name, node, *news.to_raise, alerts, now) || news.to_resolve)
        news.to_raise.reset();
      if (news.to_raise || news.to_resolve) {
        node_news_[name][node] = std::move(news);
        changed_.insert(name);
      }
    } else if (news.to_resolve) {
      report_schedule(name, node, {}, alerts, now);
    }
  }
}

std::vector<std::string> schedule_alerts::tags_of(const std::string& name) const {
  auto found = schedules_.find(name);
  return found == schedules_.end() ? std::vector<std::string>{} : found->second.tags;
}

std::string schedule_alerts::description_of(const std::string& name) const {
  const auto found = schedules_.find(name);
  return found == schedules_.end() ? std::string{} : found->second.description;
}

} // namespace overwatch
