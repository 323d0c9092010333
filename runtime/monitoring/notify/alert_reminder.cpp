#include "runtime/monitoring/notify/alert_reminder.hpp"

#include "config/log/log.hpp"
#include "runtime/monitoring/notify/alertmanager_json.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr milliseconds gather_limit{10'000};
constexpr milliseconds remind_limit{600'000}; // of all receivers, one after the other
constexpr uint32_t page_size = max_delivery_alerts;
constexpr uint32_t ended_alerts = 200; // the newest of those that are over: others were told once, which is enough
constexpr const char* kind = "alertmanager";

} // namespace

bool needs_reminder(const alert_record& x, const receiver_delivery& delivery, timestamp now) {
  if (!delivery.accepted)
    return false;
  if (is_over(x))
    return now <= x.resolved_at.value_or(x.changed_at) + alertmanager_echo;
  return *delivery.accepted != health_status::healthy && delivery.state != delivery_state::not_routed;
}

void alert_reminder_state::set_up(pointer self, alert_reminder_options options, gateway_actor front) {
  self_ = self;
  options_ = std::move(options);
  front_ = std::move(front);
  receivers_ = std::make_shared<const receiver_directory>(options_.receivers, options_.managed);
}

void alert_reminder_state::look() {
  self_->delayed_send(self_, options_.interval, caf::tick_atom::value);
  alertmanagers_.clear();
  for (const auto& [receiver, x] : receivers_->in_force())
    if (x.kind == kind)
      alertmanagers_.insert(receiver);
  if (alertmanagers_.empty())
    return;
  self_->request(front_, gather_limit, cluster_request{})
    .then(
      [this](const cluster_status& cluster) {
        if (cluster.partitions.empty() || cluster.partitions.front().leader != options_.node)
          return;
        alerts_request open;
        open.limit = page_size;
        gather(open, {});
      },
      [](const caf::error&) {});
}

// After an error, the next look is soon enough: Alertmanager waits for four minutes.
void alert_reminder_state::gather(alerts_request x, due_alerts due) {
  self_->request(front_, gather_limit, x)
    .then([this, x, due = std::move(due)](alert_page& page) mutable { select(x, std::move(page), std::move(due)); },
          [](const caf::error&) {});
}

// The pages of open alerts come first, and then one of resolved alerts.
void alert_reminder_state::select(alerts_request x, alert_page page, due_alerts due) {
  deliveries_request wanted;
  for (const auto& alert : page.alerts)
    wanted.alerts.push_back(alert.id);
  self_->request(front_, gather_limit, wanted)
    .then(
      [this, x, page = std::move(page), due = std::move(due)](const deliveries_reply& reply) mutable {
        auto alert = page.alerts.begin();
        for (const auto& one : reply.alerts) {
          alert = std::find_if(alert, page.alerts.end(), [&](const auto& y) { return y.id == one.alert; });
          for (const auto& to : one.receivers)
            if (alert != page.alerts.end() && alertmanagers_.count(to.receiver) > 0 &&
                needs_reminder(*alert, to, options_.clock())) {
              auto& repeated = due[to.receiver].alerts.emplace_back(*alert);
              if (*to.accepted != health_status::healthy) // no notification would resolve another severity
                repeated.severity = *to.accepted;
              due[to.receiver].contexts[one.alert] = {one.description, one.tags};
            }
        }
        if (!x.states.empty()) {
          remind(due);
          return;
        }
        x.before = page.next;
        if (!page.next) {
          x.states = {alert_state::resolved};
          x.limit = ended_alerts;
        }
        gather(x, std::move(due));
      },
      [](const caf::error&) {});
}

void alert_reminder_state::remind(const due_alerts& all) {
  if (under_way_ > 0)
    return; // receivers that do not answer must not make a queue
  for (auto [name, message] : all) {
    message.id = "reminder";
    message.receiver = name;
    auto run = [receivers = receivers_, due = std::move(message)](const stop_signal& stop) {
      return receivers->deliver(due, stop);
    };
    ++under_way_;
    self_->request(errands_.runner_for(self_), remind_limit, errand_request{run})
      .then(
        [this, to = name](const errand_reply& reply) {
          --under_way_;
          if (!reply.result.taken)
            log_line(severity::warning, "notify", "failed to resend open alerts to Alertmanager",
                     {{"receiver", to}, {"reason", reply.result.problem}});
          report({to, reply.result.taken ? std::string{} : reply.result.problem});
        },
        [this](const caf::error&) { --under_way_; });
  }
}

// A report that is lost is replaced by that of the next repetition.
void alert_reminder_state::report(const report_repetition_request& x) {
  self_->request(front_, gather_limit, x).then([](const deliveries_reply&) {}, [](const caf::error&) {});
}

alert_reminder_actor::behavior_type alert_reminder(alert_reminder_state::pointer self, alert_reminder_options options,
                                                   gateway_actor front) {
  self->state.set_up(self, std::move(options), std::move(front));
  self->delayed_send(self, self->state.options().interval, caf::tick_atom::value);
  return {[=](caf::tick_atom) { self->state.look(); }};
}

} // namespace overwatch
