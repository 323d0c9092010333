#include "runtime/monitoring/notify/notifier.hpp"

#include "actors/health/delivery/alert_selection.hpp"
#include "config/log/log.hpp"
#include "runtime/monitoring/notify/receivers.hpp"

#include <caf/typed_response_promise.hpp>

#include <algorithm>

namespace overwatch {

namespace {

constexpr milliseconds trials_limit{600'000}; // more than all that may wait take
constexpr milliseconds alerts_limit{3'600'000};

alert_message trial_for(const std::string& receiver, const std::string& node, timestamp time) {
  alert_record alert;
  alert.resource_type = "overwatch";
  alert.resource_id = node;
  alert.metric = "trial";
  alert.node = node;
  alert.message = "This is a test notification. No action is required.";
  alert.started_at = time;
  alert.changed_at = time;
  alert_message result;
  result.time = time;
  result.receiver = receiver;
  result.group = node;
  result.alerts.push_back(std::move(alert));
  result.trial = true;
  return result;
}

std::string key_of(const alert_record& x) { return x.resource_type + '\n' + x.resource_id + '\n' + x.metric; }

} // namespace

notifier_options make_notifier_options(const settings& config, const std::string& node, uint64_t seed) {
  notifier_options x;
  x.receivers = make_courier_options(config);
  x.node = node;
  x.seed = seed;
  return x;
}

void notifier_state::set_up(pointer self, notifier_options options) {
  self_ = self;
  options_ = std::move(options);
  courier_ = std::make_shared<const courier>(options_.receivers);
  ids_ = task_id_generator{options_.seed};
}

errand_request notifier_state::errand_for(const alert_message& x) const {
  return {[courier = courier_, x](const stop_signal& stop) { return courier->deliver(x, stop); }};
}

caf::result<try_receiver_reply> notifier_state::try_receiver(const try_receiver_request& x) {
  if (auto unknown = courier_->why_unknown(x.receiver); !unknown.empty())
    return make_error(ec::not_found, unknown);
  if (trials_under_way_ >= options_.max_trials)
    return make_error(ec::overloaded, std::to_string(trials_under_way_) +
                                        " test notifications are still pending: try again in a minute");
  ++trials_under_way_;
  auto promise = self_->make_response_promise<try_receiver_reply>();
  auto message = trial_for(x.receiver, options_.node, options_.clock());
  message.id = to_string(ids_.next(message.time, control_partition));
  self_->request(trials_.runner_for(self_), trials_limit, errand_for(message))
    .then(
      [this, promise](const errand_reply& reply) mutable {
        --trials_under_way_;
        const auto& result = reply.result;
        const auto* separator = result.problem.empty() || result.answer.empty() ? "" : ": ";
        // The problem of a failure has the receiver's reason.
        promise.deliver(
          try_receiver_reply{result.taken, result.taken ? result.problem + separator + result.answer : result.problem});
      },
      [this, promise](caf::error& error) mutable {
        --trials_under_way_;
        promise.deliver(std::move(error));
      });
  return promise;
}

// The end of what a receiver was not told of is no news to it, nor is what comes again within the quiet time.
bool notifier_state::is_news(const std::string& receiver, const alert_record& x, milliseconds quiet) {
  auto time = options_.clock();
  auto key = receiver + '\n' + key_of(x);
  auto found = told_.find(key);
  if (is_over(x)) {
    if (found == told_.end() || found->second.over)
      return false;
    found->second.over = true;
    return true;
  }
  if (found != told_.end() && time - found->second.fired_at < quiet)
    return false;
  told_[key] = {time, false};
  return true;
}

// Whose turn comes later hears it then: who sends an alert says it again while it is true.
void notifier_state::tell(const urgent_alert& x) {
  if (is_news({}, x.alert, options_.quiet)) // to the log
    log_line(severity::warning, "notify", is_over(x.alert) ? "urgent alert resolved" : "urgent alert firing",
             {{"resource", x.alert.resource_type + "/" + x.alert.resource_id},
              {"metric", x.alert.metric},
              {"message", x.alert.message}});
  alert_message message;
  message.time = options_.clock();
  message.group = options_.node;
  message.alerts = {x.alert};
  auto as_selected = x.alert;
  as_selected.monitor = name_of(monitor_kind::node); // like the node's other alerts
  for (const auto& [name, receiver] : options_.receivers.receivers) {
    auto rule = rule_of(name, receiver);
    auto is_due = is_over(x.alert) || x.alert.started_at + rule.after <= message.time;
    // Alertmanager resolves an alert that is not repeated.
    auto quiet = receiver.kind == "alertmanager" ? milliseconds{0} : options_.quiet;
    if (!is_severe_enough(x.alert.severity, rule) || !selects(rule, as_selected, {}) || !is_due ||
        !is_news(name, x.alert, quiet))
      continue;
    message.receiver = name;
    message.id = to_string(ids_.next(message.time, control_partition));
    forget_older(message);
    waiting_[++last_number_] = {message, options_.first_pause};
    if (waiting_.size() > options_.max_waiting)
      waiting_.erase(waiting_.begin());
    send(last_number_);
  }
}

// A message that waits is overtaken by a newer one about the same, which says from when to when it was.
void notifier_state::forget_older(const alert_message& x) {
  for (auto i = waiting_.begin(); i != waiting_.end();) {
    const auto& older = i->second.message;
    auto is_same = older.receiver == x.receiver && key_of(older.alerts.front()) == key_of(x.alerts.front());
    i = is_same ? waiting_.erase(i) : std::next(i);
  }
}

void notifier_state::send(uint64_t number) {
  auto found = waiting_.find(number);
  if (found == waiting_.end())
    return;
  self_
    ->request(alerts_[found->second.message.receiver].runner_for(self_), alerts_limit,
              errand_for(found->second.message))
    .then(
      [this, number](const errand_reply& reply) {
        if (reply.result.taken && reply.result.deferred.empty())
          waiting_.erase(number);
        else
          took_none(number, reply.result);
      },
      [this, number](const caf::error& error) {
        took_none(number, delivery::failed(self_->system().render(error), true));
      });
}

void notifier_state::took_none(uint64_t number, const delivery& result) {
  auto found = waiting_.find(number);
  if (found == waiting_.end())
    return;
  log_line(severity::warning, "notify", "failed to deliver an urgent alert; retrying",
           {{"receiver", found->second.message.receiver}, {"reason", result.problem}});
  if (!result.deferred.empty())
    found->second.message.only_to = result.deferred;
  self_->delayed_send(self_, std::max(found->second.pause, result.retry_after), caf::tick_atom::value, number);
  found->second.pause = std::min(found->second.pause * 2, options_.longest_pause);
}

notifier_interface::behavior_type notifier(notifier_state::pointer self, notifier_options options) {
  self->state.set_up(self, std::move(options));
  return {
    [=](const try_receiver_request& x) { return self->state.try_receiver(x); },
    [=](const urgent_alert& x) { self->state.tell(x); },
    [=](caf::tick_atom, uint64_t number) { self->state.send(number); },
  };
}

} // namespace overwatch
