#include "runtime/monitoring/notify/notifier.hpp"

#include "config/monitors/alert_selectors.hpp"
#include "config/log/log.hpp"
#include "config/settings/value_lists.hpp"
#include "messages/guarded_name.hpp"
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

// The paths of files may differ between servers.
std::map<std::string, std::string> receiver_fingerprints(settings config) {
  std::map<std::string, std::string> result;
  for (auto& [name, x] : config.receivers) {
    for (auto* path : {&x.url_file, &x.token_file, &x.password_file, &x.ca_file})
      *path = path->empty() ? "" : "set";
    put_receiver_request values{name};
    for (const auto& option : receiver_options())
      values.options.emplace(option.name, value_text(option.field(x)));
    result["receivers." + name] = fingerprint_of(values);
  }
  const auto policy = receiver_policy_of(config);
  result["notify.managed-receivers"] = policy.enabled ? "yes" : "no";
  result["notify.allowed-hosts"] = list_text(policy.allowed_hosts);
  result["notify.apprise-schemes"] = list_text(policy.apprise_schemes);
  result["notify.secrets-dir"] = policy.secrets_dir.empty() ? "" : "set";
  return result;
}

std::string key_of(const alert_record& x) { return x.resource_type + '\n' + x.resource_id + '\n' + x.metric; }

} // namespace

notifier_options make_notifier_options(const settings& config, const std::string& node, uint64_t seed) {
  notifier_options x;
  x.receivers = make_courier_options(config);
  x.node = node;
  x.seed = seed;
  x.managed = make_managed_delivery_options(config, nullptr);
  x.fingerprints = receiver_fingerprints(config);
  return x;
}

void notifier_state::set_up(pointer self, notifier_options options) {
  self_ = self;
  options_ = std::move(options);
  receivers_ = std::make_shared<const receiver_directory>(options_.receivers, options_.managed);
  ids_ = task_id_generator{options_.seed};
}

errand_request notifier_state::errand_for(const alert_message& x) const {
  return {[receivers = receivers_, x](const stop_signal& stop) { return receivers->deliver(x, stop); }};
}

// A receiver that this server cannot use is a result of the test. An unknown one or an invalid draft is an error.
template <class Reply, class Answer>
caf::result<Reply> notifier_state::run_test(const test_receiver_request& x, bool resolves, Answer answer) {
  if (trials_under_way_ >= options_.max_trials)
    return make_error(ec::overloaded, std::to_string(trials_under_way_) +
                                        " test notifications are still pending: try again in a minute");
  ++trials_under_way_;
  auto promise = self_->make_response_promise<Reply>();
  auto message = trial_for(x.name, options_.node, options_.clock());
  message.id = to_string(ids_.next(message.time, control_partition));
  auto found = std::make_shared<caf::expected<courier>>(make_error(ec::unavailable, "the test did not start"));
  auto run = [receivers = receivers_, x, message, found](const stop_signal& stop) {
    *found = receivers->courier_for(x);
    return *found ? (*found)->deliver(message, stop) : delivery::failed(describe(found->error()).message, true);
  };
  self_->request(trials_.runner_for(self_), trials_limit, errand_request{run})
    .then(
      [this, promise, found, message, resolves, answer](const errand_reply& reply) mutable {
        --trials_under_way_;
        const auto& result = reply.result;
        const auto* separator = result.problem.empty() || result.answer.empty() ? "" : ": ";
        if (!*found && describe(found->error()).code != ec::unavailable)
          promise.deliver(found->error());
        else // the problem of a failure has the receiver's reason
          promise.deliver(
            answer(result.taken, result.taken ? result.problem + separator + result.answer : result.problem));
        if (result.taken && resolves)
          resolve_test(**found, std::move(message));
      },
      [this, promise](caf::error& error) mutable {
        --trials_under_way_;
        promise.deliver(std::move(error));
      });
  return promise;
}

// Otherwise the test would stay open as an incident there.
void notifier_state::resolve_test(const courier& postman, alert_message x) {
  if (const auto& kind = postman.options().receivers.at(x.receiver).kind; kind != "alertmanager" && kind != "webhook")
    return;
  x.time = options_.clock();
  x.id = to_string(ids_.next(x.time, control_partition));
  auto& alert = x.alerts.front();
  alert.state = alert_state::resolved;
  alert.resolved_at = alert.changed_at = x.time;
  auto run = [postman, x](const stop_signal& stop) { return postman.deliver(x, stop); };
  auto report = [receiver = x.receiver](const std::string& problem) {
    if (!problem.empty())
      log_line(severity::warning, "notify", "failed to resolve a test notification",
               {{"receiver", receiver}, {"reason", problem}});
  };
  self_->request(trials_.runner_for(self_), trials_limit, errand_request{run})
    .then([report](const errand_reply& reply) { report(reply.result.problem); },
          [report](const caf::error& error) { report(describe(error).message); });
}

caf::result<try_receiver_reply> notifier_state::try_receiver(const try_receiver_request& x) {
  return run_test<try_receiver_reply>({x.receiver}, false, [](bool taken, std::string answer) {
    return try_receiver_reply{taken, std::move(answer)};
  });
}

caf::result<test_receiver_reply> notifier_state::test_receiver(const test_receiver_request& x) {
  const auto time = self_->clock().now();
  while (!tested_at_.empty() && time - tested_at_.front() >= std::chrono::minutes{1})
    tested_at_.pop_front();
  if (tested_at_.size() >= options_.max_tests_per_minute)
    return make_error(ec::overloaded, "the limit of " + std::to_string(options_.max_tests_per_minute) +
                                        " test notifications per minute is reached: try again in a minute");
  tested_at_.push_back(time);
  return run_test<test_receiver_reply>(x, true, [node = options_.node](bool taken, std::string answer) {
    return test_receiver_reply{{{node, true, taken, std::move(answer)}}};
  });
}

// The end of what a receiver was not told of is no news to it, nor is a repetition within the quiet time. An alert that
// returns is news at once, because the receiver has an all-clear. If it keeps returning, it is sent less often.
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
  constexpr milliseconds flapping_pause = std::chrono::minutes{5};
  const auto is_recurrence = found != told_.end() && found->second.over;
  if (is_recurrence)
    quiet = found->second.is_recurrence ? std::min(quiet, flapping_pause) : milliseconds{0};
  if (found != told_.end() && quiet.count() > 0 && time - found->second.fired_at < quiet)
    return false;
  told_[key] = {time, false, is_recurrence};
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
  const alert_source source{false, std::string{name_of(monitor_kind::node)}}; // like the node's other alerts
  for (const auto& [name, receiver] : receivers_->in_force()) {
    auto rule = rule_of(name, receiver);
    auto is_due = is_over(x.alert) || x.alert.started_at + rule.after <= message.time;
    // Alertmanager resolves an alert that is not repeated.
    auto quiet = receiver.kind == "alertmanager" ? milliseconds{0} : options_.quiet;
    const auto told = told_.find(name + '\n' + key_of(x.alert));
    const auto is_reminder = !is_over(x.alert) && told != told_.end() && !told->second.over;
    if (!is_severe_enough(x.alert.severity, rule) || !selects_source(rule, source) || !is_due ||
        !is_news(name, x.alert, quiet))
      continue;
    message.receiver = name;
    message.id = to_string(ids_.next(message.time, control_partition));
    const auto waited = waiting_.size();
    forget_older(message);
    message.reason = is_reminder && waiting_.size() == waited ? "still open" : ""; // or the first never arrived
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
  if (receivers_->in_force().count(found->second.message.receiver) == 0) { // it was removed or paused
    waiting_.erase(found);
    return;
  }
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
    [=](const test_receiver_request& x) { return self->state.test_receiver(x); },
    [=](const receiver_files_request&) { return self->state.files(); },
    [=](const urgent_alert& x) { self->state.tell(x); },
    [=](caf::tick_atom, uint64_t number) { self->state.send(number); },
  };
}

} // namespace overwatch
