#include "runtime/monitoring/notify/receivers.hpp"

#include "config/text/json.hpp"
#include "runtime/monitoring/notify/apprise.hpp"
#include "runtime/monitoring/notify/courier.hpp"
#include "runtime/monitoring/notify/receiver_directory.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <memory>

namespace overwatch {

namespace {

health_status severity_of(const std::string& name) {
  auto found = std::find(health_status_names.begin(), health_status_names.end(), name);
  return found == health_status_names.end() ? health_status::degraded
                                            : static_cast<health_status>(found - health_status_names.begin());
}

// A task of its own, so that the other recipients get no duplicates and later notifications do not wait.
caf::expected<submit_receipt> submit_for_deferred(const attempt_context& ctx,
                                                  const std::vector<std::string>& addresses) {
  const auto& first = ctx.task();
  task_spec spec;
  spec.name = first.name;
  spec.task_type = first.task_type;
  spec.importance = first.importance;
  spec.timeout = first.timeout;
  spec.retry = first.retry;
  spec.deadline = first.deadline;
  spec.scheduled_at = now() + first.retry.base;
  spec.unique_key = "notification:deferred:" + to_string(first.id);
  return ctx.node().submit(ctx, std::move(spec), restrict_notification(ctx.payload(), addresses));
}

outcome run_notification(const attempt_context& ctx, const receiver_directory& receivers) {
  alert_message message;
  if (auto wrong = read_notification(ctx.payload(), message); !wrong.empty())
    return outcome::failed_for_good(wrong);
  message.id = to_string(ctx.task().id);
  message.time = ctx.task().created_at;
  const auto found = receivers.courier_for(message.receiver, message.destination);
  if (!found) // another node may be able to use it, or this one later
    return outcome::failed(describe(found.error()).message);
  const auto& postman = *found;
  auto result = postman.deliver(message, {[&ctx] { return ctx.stopping(); }, ctx.stop_fd()});
  boost::json::object said{{"receiver", message.receiver},
                           {"kind", postman.options().receivers.at(message.receiver).kind},
                           {"answer", result.answer}};
  if (result.taken) {
    if (!result.deferred.empty()) {
      auto rest = submit_for_deferred(ctx, result.deferred);
      if (!rest) // duplicates for the others are better than a lost mail
        return outcome::failed(result.problem +
                                 "; cannot schedule a retry for these recipients: " + describe(rest.error()).message,
                               json_of(said));
      said["retry_task"] = to_string(rest->id);
    }
    if (!result.problem.empty()) {
      said["problem"] = result.problem;
      ctx.log(log_level::warning, result.problem);
    }
    ctx.log(log_level::info, "notification delivered to " + message.receiver, json_of(said));
    return outcome::completed(json_of(said));
  }
  auto end = outcome::failed("delivery to " + message.receiver + " failed: " + result.problem, json_of(said));
  end.retryable = result.again;
  if (result.retry_after > milliseconds{0}) // the receiver's later notifications depend on this task, so they wait too
    end.retry_after = std::max(result.retry_after, ctx.task().retry.base);
  return end;
}

} // namespace

receiver_rule rule_of(const std::string& name, const receiver_settings& x) {
  receiver_rule rule{name,     severity_of(x.from), x.after,     x.group_wait, x.group_interval,
                     x.repeat, x.monitors,          x.schedules, x.tags};
  rule.tracks_groups = x.kind == "webhook";
  if (x.kind == "webhook" && x.body.empty())
    rule.most_listed = max_told_alerts;
  if (x.kind == "alertmanager" || x.kind == "syslog") // they have no way to show that alerts were left out
    rule.most_alerts = max_told_alerts;
  if (x.kind == "alertmanager") { // it groups and repeats by itself
    rule.group_wait = std::chrono::seconds{1};
    rule.group_interval = std::chrono::seconds{10};
    rule.repeat = {};
  }
  if (x.kind == "apprise" && apprise_opens_incidents(x.url)) // a URL in a file is only known at the delivery
    rule.repeat = {};
  return rule;
}

std::vector<receiver_rule> receiver_rules(const settings& config) {
  std::vector<receiver_rule> result;
  for (const auto& [name, x] : config.receivers)
    result.push_back(rule_of(name, x));
  return result;
}

receiver_terms receiver_terms_of(const settings& config) {
  receiver_terms result{receiver_policy_of(config), {}, rule_of};
  for (const auto& [name, x] : config.receivers)
    result.configured.push_back({name, x.kind, routing_options_of(x)});
  return result;
}

std::map<std::string, std::string> receiver_kinds(const settings& config) {
  std::map<std::string, std::string> result;
  for (const auto& [name, x] : config.receivers)
    result[name] = x.kind;
  return result;
}

void add_notification_handler(handler_registry& registry, const settings& config,
                              std::shared_ptr<const receiver_view> managed) {
  handler_options options;
  options.description = "Sends alerts to a receiver.";
  // Each receiver has one delivery at a time, so one that hangs delays no other. An unused slot has no thread.
  options.slots = static_cast<uint32_t>(config.receivers.size() + max_managed_receivers + 1);
  auto receivers = std::make_shared<const receiver_directory>(
    make_courier_options(config), make_managed_delivery_options(config, std::move(managed)));
  registry.add(
    std::string{notification_type},
    [receivers](const attempt_context& ctx) { return run_notification(ctx, *receivers); }, options);
}

} // namespace overwatch
