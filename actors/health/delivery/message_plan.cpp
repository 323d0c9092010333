#include "actors/health/delivery/message_plan.hpp"

#include "actors/health/alerts/alert_text.hpp"

#include <algorithm>

namespace overwatch {

namespace {

void record_mutes(const delivery_plan& plan, alert_book& alerts, timestamp now) {
  for (const auto& [id, receiver] : plan.toggled) {
    auto& memory = alerts.edit(id).edit_memory_of(receiver);
    memory.is_muted = !memory.is_muted;
    if (!memory.is_muted)
      memory.free_since = now;
  }
  for (const auto& [id, mute] : plan.held_by) {
    auto& alert = alerts.edit(id);
    if (alert.record.held_by.empty())
      alert.tell(alert_step::silenced, now, mute);
    alert.record.held_by = mute;
  }
}

void drop_debts(const delivery_plan& plan, alert_book& alerts, timestamp now) {
  for (const auto& id : plan.forgiven)
    alerts.edit(id).memory.owed.clear();
  for (const auto& [id, receiver] : plan.abandoned) {
    auto& alert = alerts.edit(id);
    auto& all = alert.memory.receivers;
    all.erase(std::find_if(all.begin(), all.end(), [name = receiver](const auto& x) { return x.receiver == name; }));
    alert.tell(alert_step::not_told, now,
               receiver + ": no further retries after " + std::to_string(keep_telling_for.count()) + " hours");
  }
}

void end_backoff(receiver_memory& x, timestamp now) {
  x.rejections = 1;
  x.last_rejected_at = now - first_resend_pause;
}

const receiver_rule* find_receiver_rule(const std::vector<receiver_rule>& all, const std::string& name) {
  const auto found = std::find_if(all.begin(), all.end(), [&](const auto& x) { return x.name == name; });
  return found == all.end() ? nullptr : &*found;
}

bool has_undelivered(const alert_book& alerts, const std::string& receiver) {
  for (const auto& id : alerts.active())
    if (const auto* to = alerts.find(id)->memory_of(receiver);
        to != nullptr && (!to->pending.empty() || to->needs_retry()))
      return true;
  return false;
}

} // namespace

void message_plan::load(const kept_alert& x) {
  for (const auto& to : x.memory.receivers)
    if (const auto* word = to.expected(); word != nullptr && word->severity != health_status::healthy) {
      auto& last = last_[{to.receiver, x.memory.group}];
      last = std::max(last, word->time);
    }
}

delivery_facts message_plan::facts(const alert_book& alerts, timestamp now) const {
  auto mutes_of = [this, &alerts, now](const kept_alert& x) {
    auto mutes = holds_.mutes_of(alerts, x, now);
    mutes.is_replaying = is_replaying_(x, now);
    return mutes;
  };
  auto is_selected = [this](const receiver_rule& to, const alert_record& x) { return routing_.is_selected(to, x); };
  return {&receivers_, &alerts, &last_, mutes_of, is_selected, started_, now};
}

void message_plan::receivers_changed(const std::vector<receiver_rule>& before, timestamp now) {
  health_.set_receivers(receivers_, now);
  for (auto i = last_.begin(); i != last_.end();) {
    const auto* was = find_receiver_rule(before, i->first.first);
    const auto* to = find_receiver_rule(receivers_, i->first.first);
    i = was != nullptr && to != nullptr && was->destination == to->destination ? std::next(i) : last_.erase(i);
  }
}

std::set<task_id> message_plan::take_obsolete(alert_book& alerts, timestamp now) {
  std::set<task_id> result;
  for (const auto& id : alerts.active())
    for (size_t i = alerts.find(id)->memory.receivers.size(); i-- > 0;) {
      const auto& memory = alerts.find(id)->memory.receivers[i];
      const auto* to = find_receiver_rule(receivers_, memory.receiver);
      const auto has_sent = memory.expected() != nullptr || memory.rejections > 0;
      const auto is_obsolete = to == nullptr || (has_sent && to->destination != memory.destination);
      if (!is_obsolete && (!to->is_paused || memory.pending.empty()))
        continue;
      auto& all = alerts.edit(id).memory.receivers;
      while (!all[i].pending.empty()) {
        const auto task = all[i].pending.front().task;
        result.insert(task);
        all[i].finish(task, false, "the receiver was paused", now);
      }
      if (is_obsolete) {
        last_.erase({memory.receiver, alerts.find(id)->memory.group});
        all.erase(all.begin() + static_cast<std::ptrdiff_t>(i));
      }
    }
  return result;
}

std::vector<message_plan::message> message_plan::take_due(alert_book& alerts, timestamp now, size_t most_alerts) {
  forget_old_calls(now);
  health_.look(alerts, now);
  const auto plan = reconcile(facts(alerts, now), most_alerts);
  next_ = plan.next;
  record_mutes(plan, alerts, now);
  drop_debts(plan, alerts, now);
  std::vector<message> result;
  for (const auto& x : plan.notifications)
    result.push_back(make_message(x, alerts, now));
  return result;
}

// Those that delay nothing any more: groups come and go with resources.
void message_plan::forget_old_calls(timestamp now) {
  for (const auto& to : receivers_)
    for (auto i = last_.lower_bound({to.name, {}}); i != last_.end() && i->first.first == to.name;)
      i = now - i->second > to.group_interval ? last_.erase(i) : std::next(i);
}

message_plan::message message_plan::make_message(const planned_notification& x, alert_book& alerts, timestamp now) {
  const auto& to = *x.to;
  message next;
  next.what.receiver = to.name;
  next.what.group = x.group;
  next.what.reason = x.reason;
  next.what.destination = to.destination;
  for (const auto& id : x.alerts) {
    auto& alert = alerts.edit(id);
    const auto& record = alert.record;
    next.what.alerts.push_back(record);
    next.what.contexts[id] = routing_.context_of(record);
    next.words.emplace_back(id, alert_word{to.name, alert.is_open() ? record.severity : health_status::healthy,
                                           record.flapping, alert.memory.gave_up, now});
    alert.edit_memory_of(to.name).destination = to.destination;
    auto& owed = alert.memory.owed;
    owed.erase(std::remove(owed.begin(), owed.end(), to.name), owed.end());
    auto& merged = alert.memory.merged_for;
    merged.erase(std::remove(merged.begin(), merged.end(), to.name), merged.end());
    if (to.tracks_groups && x.group == group_of_many)
      merged.push_back(to.name);
    if (const auto* word = alert.edit_memory_of(to.name).expected();
        word != nullptr && word->severity != health_status::healthy && word->severity != record.severity)
      next.what.earlier_severity[id] = word->severity;
    if (alert.is_open()) // a resolution delays nothing that is new
      last_[{to.name, alert.memory.group}] = now;
  }
  return next;
}

void message_plan::attempt_failed(alert_book& alerts, const task_id& task, const std::string& error, timestamp now) {
  for (const auto& id : alerts.alerts_of_task(task))
    if (const auto* to = alerts.find(id)->memory_of_task(task)) {
      retrying_.insert(task);
      health_.failed(alerts, to->receiver, error, now);
      return;
    }
}

void message_plan::task_ended(alert_book& alerts, const task_id& task, bool completed, const std::string& error,
                              timestamp now) {
  const auto why = error.empty() ? "the notification was cancelled" : cut(error, max_story_text);
  const auto is_replaced = replaced_.erase(task) > 0 && !completed;
  retrying_.erase(task);
  std::string receiver;
  for (const auto& id : alerts.alerts_of_task(task)) {
    const auto* to = alerts.find(id)->memory_of_task(task);
    if (to == nullptr)
      continue;
    receiver = to->receiver;
    auto& alert = alerts.edit(id);
    if (completed)
      alert.tell(alert_step::told, now, receiver, {}, task);
    else if (!is_replaced && to->error != why) // retries must not push everything else out of the timeline
      alert.tell(alert_step::not_told, now, receiver + ": " + why, {}, task);
    auto& memory = alert.edit_memory_of(receiver);
    memory.finish(task, completed, why, now);
    if (is_replaced)
      end_backoff(memory, now);
  }
  if (receiver.empty() || is_replaced)
    return;
  if (completed)
    health_.accepted(alerts, receiver, now);
  else
    health_.failed(alerts, receiver, error, now);
}

// The time of a task's retry cannot be changed. A new task also has the alerts' current state.
std::vector<task_id> message_plan::end_pause(alert_book& alerts, const std::string& receiver, timestamp now) {
  std::map<std::string, std::set<task_id>> pending;
  for (const auto& id : std::set<task_id>{alerts.active()})
    for (const auto& to : alerts.find(id)->memory.receivers) {
      if (!receiver.empty() && to.receiver != receiver)
        continue;
      for (const auto& x : to.pending)
        pending[to.receiver].insert(x.task);
      if (to.needs_retry())
        end_backoff(alerts.edit(id).edit_memory_of(to.receiver), now);
    }
  std::vector<task_id> result;
  for (const auto& [name, tasks] : pending)
    if (std::any_of(tasks.begin(), tasks.end(), [this](const auto& x) { return retrying_.count(x) > 0; }))
      result.insert(result.end(), tasks.rbegin(), tasks.rend());
  replaced_.insert(result.begin(), result.end());
  return result;
}

void message_plan::repeated(alert_book& alerts, const std::string& receiver, const std::string& error, timestamp now) {
  if (!error.empty())
    health_.failed(alerts, receiver, error, now);
  else if (!has_undelivered(alerts, receiver))
    health_.accepted(alerts, receiver, now);
}

// The failed attempts of a task that goes on are not stored in its alerts, because it may have a thousand.
deliveries_reply message_plan::describe(const alert_book& alerts, const std::vector<task_id>& ids,
                                        timestamp now) const {
  deliveries_reply reply{health_.list(alerts), describe_deliveries(facts(alerts, now), ids)};
  for (auto& alert : reply.alerts) {
    auto context = routing_.context_of(alerts.find(alert.alert)->record);
    alert.description = std::move(context.description);
    alert.tags = std::move(context.tags);
    for (auto& x : alert.receivers)
      if (auto error = x.task.is_nil() ? std::string{} : health_.error_of(x.receiver);
          !error.empty() && x.state != delivery_state::muted) {
        x.state = delivery_state::retrying;
        x.error = std::move(error);
      }
  }
  return reply;
}

void message_plan::move_times(std::chrono::microseconds by) {
  for (auto& [key, time] : last_)
    time += by;
  health_.move_times(by);
  started_ += by;
  next_ = timestamp::max();
}

} // namespace overwatch
