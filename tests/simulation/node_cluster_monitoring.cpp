
#include "tests/simulation/node_cluster.hpp"

#include "messages/heartbeat.hpp"
#include "tests/simulation/simulated_monitoring.hpp"
#include "tests/support/virtual_time.hpp"

#include <algorithm>

/// A run in which monitored things fail and recover while the cluster does.
namespace overwatch::simulation {

namespace {

constexpr milliseconds until_set_up{30'000};
constexpr milliseconds until_notified{60'000}; ///< from the cluster's recovery
constexpr milliseconds heartbeat_interval{5'000};
constexpr milliseconds reload_interval{5'000};
constexpr milliseconds one_second{1'000};
constexpr double too_many_orders = 1'000;

/// Sends a request through `node`. `done` is set if it succeeds.
template <class Reply, class Request>
void send_through(node_world& world, simulated_node& node, Request what, const std::shared_ptr<bool>& done) {
  node.call([&world, front = node.front(), life = node.life().id(), what, done](caf::event_based_actor* self) {
    self->request(front, until_set_up, what)
      .then([&world, life, done](Reply&) { *done = *done || world.net.living(life) != nullptr; },
            [](const caf::error&) {});
  });
}

put_monitor_request simulated_monitor(const std::string& id) {
  put_monitor_request x{id, {}, {}};
  x.definition.target = id;
  x.definition.kind = id == monitored::backup ? monitor_kind::heartbeat : monitor_kind::service;
  x.definition.interval = id == monitored::backup ? heartbeat_interval : one_second;
  if (id == monitored::site || id == monitored::backup)
    return x;
  auto task = std::make_shared<task_spec>();
  task->name = id;
  task->task_type = repair_type;
  x.definition.repair = {{std::move(task), std::make_shared<const std::string>("{}")}, "{}", 2, one_second};
  return x;
}

// A value has the time at which it was sent, so that a delayed request cannot replace a newer value.
push_metrics_request orders_value(const char* metric, double value, milliseconds sent) {
  auto time = test::virtual_beginning - std::chrono::hours{1} + sent;
  return {{{"custom", monitored::orders, metric, value, {}, std::nullopt, time}}};
}

} // namespace

template <class Reply, class Request>
void node_cluster::ask_until_done(const Request& what) {
  auto done = std::make_shared<bool>(false);
  for (auto begin = world_.time.now(); !*done; advance()) {
    if (world_.time.now() > begin + until_set_up)
      throw broken_rule{"a healthy cluster does not answer:" + describe()};
    if ((world_.time.now() - begin) % one_second == milliseconds{0})
      send_through<Reply>(world_, *nodes_.begin()->second, what, done);
  }
}

// Only the first push has the threshold.
void node_cluster::set_up_monitors() {
  put_silence_request quiet{"upgrade", {}};
  quiet.what.monitor = monitored::silenced;
  quiet.what.reason = "upgrade";
  quiet.what.starts_at = test::virtual_beginning;
  quiet.what.ends_at = test::virtual_beginning + std::chrono::hours{1};
  ask_until_done<silence_record>(quiet);
  for (const auto* id : {monitored::site, monitored::app, monitored::glitchy, monitored::silenced, monitored::backup})
    ask_until_done<monitor_record>(simulated_monitor(id));
  auto first = orders_value("waiting", 0, world_.time.now());
  first.metrics.front().limits.emplace().critical = too_many_orders;
  ask_until_done<resources_state_reply>(first);
}

// Every 10 ms. With `lasting`, things fail and do not recover.
void node_cluster::change_monitored(bool lasting) {
  auto& random = world_.random;
  auto& health = *world_.health;
  for (const auto* id : {monitored::site, monitored::app, monitored::silenced})
    if (random.one_in(health.is_broken(id) ? 1'500 : 300))
      health.set_broken(id, lasting || !health.is_broken(id));
  auto* via = any_that_is_up();
  if (via == nullptr)
    return;
  auto ignored = std::make_shared<bool>();
  auto push = [&](push_metrics_request what, const std::shared_ptr<bool>& done) {
    send_through<resources_state_reply>(world_, *via, std::move(what), done);
  };
  if (random.one_in(100))
    push(orders_value("shipped", 1, world_.time.now()), ignored);
  if (!*orders_broken_ && random.one_in(300))
    push(orders_value("waiting", 2 * too_many_orders, world_.time.now()), orders_broken_);
  if (!lasting && random.one_in(1'500)) {
    orders_broken_ = std::make_shared<bool>(false);
    health.sent_good(monitored::orders);
    push(orders_value("waiting", 0, world_.time.now()), ignored);
  }
  if (!lasting && random.one_in(1'000)) {
    health.sent_good(monitored::backup);
    push({{{"heartbeat", monitored::backup, {}, std::nullopt, {}, std::nullopt, std::nullopt}}}, ignored);
  }
}

// Every 10 ms.
void node_cluster::disturb_monitoring() {
  auto& random = world_.random;
  if (random.one_in(600))
    fail_network();
  if (random.one_in(heal_one_in_))
    world_.net.heal();
  if (random.one_in(300))
    crash_or_start();
  if (random.one_in(300))
    fail_disk();
  if (auto* x = random.one_in(400) ? any_that_is_up() : nullptr) {
    ++report_.changes;
    clients_.transfer(*x, control_partition);
  }
}

// For longer than a notification may take.
void node_cluster::block_all_slots() {
  submit_request blockers;
  for (size_t i = 0; i < nodes_.size() * 2 * slots_of_pool; ++i) {
    auto spec = std::make_shared<task_spec>();
    spec->name = "blocker";
    spec->task_type = i % 2 == 0 ? "work" : "drill";
    blockers.tasks.push_back({std::move(spec), std::make_shared<const std::string>("{}")});
  }
  ask_until_done<submit_reply>(blockers);
  for (auto end = world_.time.now() + 15 * one_second; world_.time.now() < end;)
    advance();
}

void node_cluster::await_notifications(const std::vector<std::pair<std::string, std::string>>& expected) {
  auto is_missing = [this](const auto& x) { return !world_.health->knows_of_failure(x.first, x.second); };
  for (auto end = world_.time.now() + until_notified;; advance()) {
    auto missing = std::ranges::find_if(expected, is_missing);
    if (missing == expected.end())
      return;
    if (world_.time.now() > end)
      throw broken_rule{"the failure of " + missing->second + " did not reach " + missing->first + describe()};
    if (world_.time.now().count() % 5'000 == 0)
      clients_.submit_many(*nodes_.begin()->second, control_partition, slots_of_node * nodes_.size());
  }
}

// A service must be down for longer than the time between two reloads. A daily heartbeat flaps, and its repair fails.
void node_cluster::fail_during_reloads() {
  auto slow = simulated_monitor(monitored::site);
  slow.name = slow.definition.target = "slow";
  slow.definition.limits = {{"up", {comparison::below, std::nullopt, 0.0, std::nullopt, 2 * reload_interval}, {}}};
  ask_until_done<monitor_record>(slow);
  world_.health->set_broken(slow.name, true);

  auto daily = simulated_monitor(monitored::daily);
  daily.definition.kind = monitor_kind::heartbeat;
  daily.definition.interval = std::chrono::hours{25};
  ask_until_done<monitor_record>(daily);
  auto ping = [&](std::string_view signal) {
    ask_until_done<resources_state_reply>(push_metrics_request{
      {{"heartbeat", daily.name, std::string{signal}, std::nullopt, {}, std::nullopt, std::nullopt}}});
  };
  for (auto runs = world_.random.number(0, 4); runs > 0; --runs) {
    ping(ping_fail);
    world_.health->sent_good(daily.name);
    ping({});
  }
  ping(ping_fail);

  for (auto end = world_.time.now() + until_notified;
       !world_.health->knows_of_failure("mail", slow.name) || !world_.health->knows_of_failure("mail", daily.name);
       advance()) {
    if (world_.time.now() > end)
      throw broken_rule{"a failure did not reach mail during reloads" + describe()};
    if (world_.time.now() % reload_interval == milliseconds{0})
      for (auto& [name, node] : nodes_)
        node->reload();
  }
}

cluster_report node_cluster::run_monitoring() {
  set_up_monitors();
  auto lasting_from = world_.time.now() + faulty_;
  for (auto end = lasting_from + faulty_; world_.time.now() < end;) {
    advance();
    if (world_.time.now().count() % 10 == 0) {
      change_monitored(world_.time.now() >= lasting_from);
      disturb_monitoring();
    }
  }
  heal();
  world_.health->set_broken(monitored::site, true);
  world_.health->set_broken(monitored::app, true);
  if (!*orders_broken_)
    ask_until_done<resources_state_reply>(orders_value("waiting", 2 * too_many_orders, world_.time.now()));
  await_notifications({{"mail", monitored::site},
                       {"mail", monitored::app},
                       {"mail", monitored::orders},
                       {"mail", monitored::backup},
                       {"pager", monitored::orders}});
  fail_during_reloads();
  block_all_slots();
  push_metrics_request late{{{"custom", "invoices", "waiting", too_many_orders, {}, metric_limits{}, std::nullopt}}};
  late.metrics.front().limits->critical = too_many_orders;
  ask_until_done<resources_state_reply>(late);
  await_notifications(
    {{"mail", "invoices"}, {"pager", "invoices"}, {"pager", monitored::site}, {"pager", monitored::backup}});
  report_.resolutions = world_.health->resolutions();
  report_.repairs = world_.health->repairs;
  report_.digest = world_.net.digest();
  return report_;
}

} // namespace overwatch::simulation
