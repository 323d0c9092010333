#include "runtime/monitoring/notify/node_watch.hpp"

#include "config/log/log.hpp"
#include "config/log/long_work.hpp"
#include "messages/delivery.hpp"
#include "runtime/monitoring/notify/secrets.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace overwatch {

namespace {

constexpr milliseconds answer_limit{5'000};
constexpr milliseconds beat_limit{60'000};

/// Asks with GET, which every such watcher takes.
delivery send_heartbeat(const std::string& url, const std::string& file, const stop_check& stop) {
  std::string problem;
  web_request x;
  x.method = "GET";
  x.server.url = read_secret(url, file, problem);
  if (!problem.empty())
    return delivery::failed(problem, true);
  auto reply = ask_web(x, stop);
  if (reply.status >= 200 && reply.status < 300)
    return {true, false, {}, {}};
  return delivery::failed(reply.status == 0 ? reply.problem : "HTTP " + std::to_string(reply.status), true);
}

} // namespace

node_watch_options make_node_watch_options(const settings& config, const std::string& node) {
  node_watch_options x;
  x.node = node;
  x.heartbeat_url = config.notify.heartbeat_url;
  x.heartbeat_url_file = config.notify.heartbeat_url_file;
  return x;
}

void node_watch_state::set_up(pointer self, node_watch_options options, gateway_actor front, notifier_actor notifier) {
  self_ = self;
  options_ = std::move(options);
  front_ = std::move(front);
  notifier_ = std::move(notifier);
  alarms_ = node_alarms{options_.node};
}

// The requests are independent, because only the status waits for the disk. The other one may then show the cause.
void node_watch_state::look() {
  self_->delayed_send(self_, options_.look_interval, caf::tick_atom::value);
  const auto found = std::make_shared<node_check>();
  const auto count_down = [this, found, missing = std::make_shared<int>(2)] {
    if (--*missing > 0)
      return;
    found->is_migrating = !list_long_work(long_work::effect::blocks_requests).empty();
    judge(*found);
  };
  const auto without_response = [count_down](const caf::error&) { count_down(); };
  self_->request(front_, answer_limit, status_request{})
    .then(
      [found, count_down](node_status& x) {
        found->status = std::move(x);
        count_down();
      },
      without_response);
  self_->request(front_, answer_limit, cluster_request{})
    .then(
      [found, count_down](cluster_status& x) {
        found->cluster = std::move(x);
        count_down();
      },
      without_response);
}

void node_watch_state::judge(const node_check& x) {
  if (is_stopping_ || (x.status && x.status->stopping))
    return;
  auto time = options_.clock();
  auto found = alarms_.judge(x, time);
  auto is_due = [time](const std::optional<timestamp>& last, milliseconds interval) {
    return !last || time - *last >= interval || time < *last;
  };
  auto says_all = is_due(said_at_, options_.alarm_interval);
  for (const auto& alert : found)
    if (says_all || alert.changed_at == time) // new, or over
      self_->send(notifier_, urgent_alert{alert});
  if (says_all)
    said_at_ = time;
  if (x.status && x.status->ready && x.cluster && found.empty() && is_due(beat_at_, options_.heartbeat_interval)) {
    beat_at_ = time;
    beat_unless_receivers_fail();
  }
}

// If no receiver works, only the missing heartbeat can alert somebody. Without a response the last one stands.
void node_watch_state::beat_unless_receivers_fail() {
  if (options_.heartbeat_url.empty() && options_.heartbeat_url_file.empty())
    return;
  auto decide = [this](bool all_fail) {
    if (std::exchange(all_receivers_fail_, all_fail) != all_fail && all_fail)
      log_line(severity::error, "notify", "all receivers are failing; heartbeats to notify.heartbeat-url stop");
    if (!all_fail)
      beat();
  };
  self_->request(front_, answer_limit, deliveries_request{})
    .then(
      [decide](const deliveries_reply& x) {
        decide(!x.receivers.empty() && std::all_of(x.receivers.begin(), x.receivers.end(),
                                                   [](const auto& one) { return one.failing_since.has_value(); }));
      },
      [this, decide](const caf::error&) { decide(all_receivers_fail_); });
}

void node_watch_state::beat() {
  auto run = [url = options_.heartbeat_url, file = options_.heartbeat_url_file](const stop_signal& stop) {
    return send_heartbeat(url, file, stop.asked);
  };
  self_->request(errands_.runner_for(self_), beat_limit, errand_request{run})
    .then(
      [this](const errand_reply& reply) {
        if (reply.result.taken != is_heard_)
          log_line(reply.result.taken ? severity::info : severity::warning, "notify",
                   reply.result.taken ? "heartbeats to notify.heartbeat-url succeed again"
                                      : "heartbeat to notify.heartbeat-url failed",
                   {{"reason", reply.result.problem}});
        is_heard_ = reply.result.taken;
      },
      [](const caf::error&) {});
}

node_watch_actor::behavior_type node_watch(node_watch_state::pointer self, node_watch_options options,
                                           gateway_actor front, notifier_actor notifier) {
  self->state.set_up(self, std::move(options), std::move(front), std::move(notifier));
  self->delayed_send(self, self->state.options().look_interval, caf::tick_atom::value);
  return {[=](caf::tick_atom) { self->state.look(); }, [=](caf::leave_atom) { self->state.leave(); }};
}

} // namespace overwatch
