#include "runtime/monitoring/notify/alert_reminder.hpp"

#include "actors/health/alert_selection.hpp"
#include "config/log/log.hpp"
#include "runtime/monitoring/notify/alertmanager_json.hpp"
#include "runtime/monitoring/notify/receivers.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr milliseconds gather_limit{10'000};
constexpr milliseconds remind_limit{600'000}; // of all receivers, one after the other
constexpr uint32_t page_size = 1'000;
constexpr uint32_t ended_alerts = 200; // the newest of those that are over: others were told once, which is enough
constexpr size_t most_alerts = 10'000;
constexpr const char* kind = "alertmanager";

const alert_entry* find_step(const alert_record& x, alert_step step) {
  auto found = std::find_if(x.story.begin(), x.story.end(), [&](const auto& entry) { return entry.step == step; });
  return found == x.story.end() ? nullptr : &*found;
}

} // namespace

bool has_alertmanager(const settings& config) {
  return std::any_of(config.receivers.begin(), config.receivers.end(),
                     [](const auto& one) { return one.second.kind == kind; });
}

bool needs_reminder(const alert_record& x, const receiver_rule& rule, timestamp now) {
  if (is_over(x) && x.resolved_at.value_or(x.changed_at) + alertmanager_echo < now)
    return false;
  auto was_sent = [&](const alert_entry& line) {
    return line.step == alert_step::told && (selects_all(rule) || line.text == rule.name);
  };
  if (std::none_of(x.story.begin(), x.story.end(), was_sent))
    return false; // it is held back or not selected, or its first message is still on its way
  if (!is_severe_enough(x.severity, rule))
    return false;
  auto due = x.started_at + rule.after;
  const auto* taken = find_step(x, alert_step::acknowledged);
  return due <= now && (taken == nullptr || due <= taken->time);
}

void alert_reminder_state::set_up(pointer self, alert_reminder_options options, gateway_actor front) {
  self_ = self;
  options_ = std::move(options);
  front_ = std::move(front);
  courier_ = std::make_shared<const courier>(options_.receivers);
}

void alert_reminder_state::look() {
  self_->delayed_send(self_, options_.interval, caf::tick_atom::value);
  self_->request(front_, gather_limit, cluster_request{})
    .then(
      [this](const cluster_status& cluster) {
        if (!cluster.partitions.empty() && cluster.partitions.front().leader == options_.node)
          gather({}, {});
      },
      [](const caf::error&) {});
}

void alert_reminder_state::gather(std::vector<alert_record> before, std::optional<task_id> older_than) {
  alerts_request x;
  x.states = {alert_state::open, alert_state::acknowledged};
  x.limit = page_size;
  x.before = older_than;
  self_->request(front_, gather_limit, x)
    .then(
      [this, all = std::move(before)](alert_page& page) mutable {
        all.insert(all.end(), std::make_move_iterator(page.alerts.begin()), std::make_move_iterator(page.alerts.end()));
        if (page.next && all.size() < most_alerts)
          gather(std::move(all), page.next);
        else
          add_ended(std::move(all));
      },
      [](const caf::error&) {}); // the next look is soon enough: Alertmanager waits for four minutes
}

void alert_reminder_state::add_ended(std::vector<alert_record> open) {
  alerts_request x;
  x.states = {alert_state::resolved};
  x.limit = ended_alerts;
  self_->request(front_, gather_limit, x)
    .then(
      [this, all = std::move(open)](alert_page& page) mutable {
        all.insert(all.end(), std::make_move_iterator(page.alerts.begin()), std::make_move_iterator(page.alerts.end()));
        remind(all);
      },
      [](const caf::error&) {});
}

void alert_reminder_state::remind(const std::vector<alert_record>& alerts) {
  if (under_way_ > 0)
    return; // receivers that do not answer must not make a queue
  for (const auto& [name, receiver] : options_.receivers.receivers) {
    std::vector<alert_record> due;
    if (receiver.kind == kind)
      std::copy_if(
        alerts.begin(), alerts.end(), std::back_inserter(due),
        [this, to = rule_of(name, receiver)](const auto& x) { return needs_reminder(x, to, options_.clock()); });
    if (due.empty())
      continue;
    auto run = [courier = courier_, due, to = name](const stop_signal& stop) {
      return courier->remind_alertmanager(to, due, stop.asked);
    };
    ++under_way_;
    self_->request(errands_.runner_for(self_), remind_limit, errand_request{run})
      .then(
        [this, to = name](const errand_reply& reply) {
          --under_way_;
          if (!reply.result.taken)
            log_line(severity::warning, "notify", "failed to resend open alerts to Alertmanager",
                     {{"receiver", to}, {"reason", reply.result.problem}});
        },
        [this](const caf::error&) { --under_way_; });
  }
}

alert_reminder_actor::behavior_type alert_reminder(alert_reminder_state::pointer self, alert_reminder_options options,
                                                   gateway_actor front) {
  self->state.set_up(self, std::move(options), std::move(front));
  self->delayed_send(self, self->state.options().interval, caf::tick_atom::value);
  return {[=](caf::tick_atom) { self->state.look(); }};
}

} // namespace overwatch
