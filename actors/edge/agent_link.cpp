#include "actors/edge/agent.hpp"
#include "config/log/log.hpp"

#include <algorithm>
#include <utility>

/// The part of the agent that talks to a server.
namespace overwatch {

namespace {

constexpr milliseconds first_backoff{500};
constexpr milliseconds longest_backoff{30'000};
constexpr milliseconds reconnect_spread{2'000}; // all nodes of a server that dies come at once
constexpr unsigned final_refusals = 3;          // a server's replica may not have a new token yet
constexpr std::chrono::minutes snapshot_call_timeout{120};

} // namespace

// -- connecting ----------------------------------------------------------------

// The token's addresses may be the only ones that work from behind a NAT.
std::vector<std::string> edge_agent_state::addresses() const {
  auto result = options_.identity.addresses;
  for (const auto& address : charter_.addresses)
    if (std::ranges::find(result, address) == result.end())
      result.push_back(address);
  return result;
}

void edge_agent_state::dial() {
  const auto& identity = options_.identity;
  const auto all = addresses();
  link_.address = all.at(link_.next_address++ % all.size());
  link_.open = true;
  link_.greeted_with = own_skew();
  edge_hello hello{identity.node,    identity.credential, identity.offers_token ? identity.token : std::string{},
                   options_.version, options_.clock(),    outbox_->dropped(),
                   incarnation_,     link_.was_admitted,  standing_.epoch};
  if (standing_.refused && !identity.offers_token && !charter_.removed) { // the cluster may be from an older backup
    hello.token = identity.token;
    hello.rejoins = true;
  }
  self_->send(options_.port, edge_dial{++link_.number, link_.address, identity.fingerprint});
  self_->send(options_.port, edge_frame{link_.number, seal(encode(hello))});
  self_->send(options_.port, edge_ready{link_.number, max_hello_bytes});
}

void edge_agent_state::hang_up(const edge_hangup& x) {
  if (!link_.open || x.connection != link_.number)
    return;
  disconnect(x.reason, x.is_refusal);
  settle();
}

// The session converts deadlines with the clock offset of the login. Time synchronization often follows that closely.
void edge_agent_state::watch_clock() {
  if (link_.open && clock_shift(own_skew() - link_.greeted_with).count() != 0)
    disconnect("the clock of this node was set");
}

// It tries every address before it backs off further.
void edge_agent_state::disconnect(const std::string& reason, bool is_refusal) {
  self_->send(options_.port, edge_hangup{link_.number, reason});
  link_.open = link_.sending = false;
  link_.refusals = is_refusal ? link_.refusals + 1 : link_.refusals;
  std::uniform_real_distribution<double> share;
  auto delay = reconnect_spread * share(random_);
  if (std::exchange(link_.admitted, false)) {
    attempts_->cut_off(options_.uptime());
    if (options_.snapshotter)
      self_->send(options_.snapshotter, caf::update_atom::value, false);
    awaits_orders_until_.reset();
    log_line(severity::warning, "edge", "disconnected", {{"server", link_.address}, {"reason", reason}});
  } else {
    const auto servers = addresses().size();
    const auto rounds = std::min<size_t>(++link_.failures / servers, 8);
    if (rounds > 0) // no server is reachable, so the last orders apply
      awaits_orders_until_.reset();
    const auto backoff = link_.failures % servers == 0 ? first_backoff * (1 << rounds) : first_backoff;
    delay = std::min(backoff, longest_backoff) * (1 + share(random_)) / 2;
    if (link_.problems.size() < 2 * servers && link_.problems.insert(link_.address + reason).second)
      log_line(is_refusal ? severity::error : severity::warning, "edge", "cannot connect; retrying",
               {{"server", link_.address}, {"reason", reason}});
  }
  if (!options_.identity.joined && link_.refusals >= final_refusals && options_.on_refusal)
    options_.on_refusal(reason);
  self_->delayed_send(self_, std::chrono::duration_cast<milliseconds>(delay), caf::connect_atom::value);
}

void edge_agent_state::read(const edge_frame& x) {
  watch_clock();
  if (!link_.open || x.connection != link_.number)
    return;
  self_->send(options_.port, edge_ready{link_.number, max_orders_bytes});
  caf::error fault;
  if (!link_.admitted) {
    if (auto answer = read_message<edge_welcome>(x.bytes, max_hello_bytes))
      welcome(*answer);
    else
      fault = std::move(answer.error());
  } else if (auto orders = read_message<edge_orders>(x.bytes, max_orders_bytes)) {
    obey(*orders);
  } else {
    fault = std::move(orders.error());
  }
  if (fault)
    disconnect(describe(fault).message);
  settle();
}

void edge_agent_state::welcome(const edge_welcome& x) {
  if (x.refusal) {
    take_refusal(x);
    disconnect(x.refusal.message, x.refusal.code == ec::invalid);
    return;
  }
  auto& identity = options_.identity;
  identity.joined = true;
  const auto is_renamed = std::exchange(identity.node, x.node) != x.node;
  identity.offers_token = false;
  auto stored = identity;
  stored.credential = x.renewed.value_or(identity.credential);
  outbox_->set(edge_identity_value, encode(stored));
  // Using a credential that is not on disk would lock the node out after a restart.
  after_commit(needs::disk, [this, credential = stored.credential] { options_.identity.credential = credential; });
  link_.skew = std::chrono::duration_cast<milliseconds>(x.clock.time_since_epoch()) - options_.uptime();
  standing_ = {x.epoch, false, options_.boot, *link_.skew};
  outbox_->set(edge_standing_value, encode(standing_));
  awaits_orders_until_ = time_point::max(); // the charter follows, or the connection ends
  if (is_renamed) {
    after_commit(needs::disk, [this] { self_->quit(); });
    link_.open = false;
    return;
  }
  link_.admitted = link_.was_admitted = link_.report_due = true;
  link_.reported_full_disk.reset();
  if (options_.snapshotter)
    self_->send(options_.snapshotter, caf::update_atom::value, true);
  schedules_->repeat_news();
  link_.failures = link_.refusals = 0;
  link_.problems.clear();
  log_line(severity::info, "edge", "connected", {{"server", link_.address}, {"node", identity.node}});
  send_inventory();
}

// -- to the server -------------------------------------------------------------

void edge_agent_state::send(const edge_report& x) {
  if (link_.admitted)
    self_->send(options_.port, edge_frame{link_.number, seal(encode(x))});
}

void edge_agent_state::send_inventory() {
  auto inventory = std::make_shared<edge_inventory>(options_.inventory);
  inventory->held = attempts_->assigned();
  inventory->lists_later_changes = inventory->records_paths = static_cast<bool>(options_.snapshotter);
  edge_report report;
  report.inventory = std::move(inventory);
  send(report);
}

// The current state goes only behind all changes that led to it.
void edge_agent_state::send_outbox() {
  if (!link_.admitted)
    return;
  edge_report report;
  if (!link_.sending)
    for (auto& x : outbox_->next()) {
      if (x.boot == options_.boot) // the clock may have been wrong before the node knew
        x.entry.shift = clock_shift(*link_.skew - x.skew);
      report.entries.push_back(std::move(x.entry));
      link_.sending = true;
    }
  if (std::exchange(link_.report_due, false)) {
    report.monitor_version = monitors_->version();
    link_.owes_resources = true;
  }
  if (link_.owes_resources && outbox_->has_only_samples())
    report.resources = monitors_->current();
  if (report.resources) {
    report.monitor_version = monitors_->version();
    link_.owes_resources = false;
  }
  if (outbox_->has_only_samples())
    report.slots = schedules_->take_news();
  const auto is_full = self_->clock().now() < disk_full_until_;
  if (std::exchange(link_.reported_full_disk, is_full) != is_full)
    report.disk_full = is_full;
  if (!report.entries.empty() || report.monitor_version || !report.slots.empty() || report.disk_full)
    send(report);
}

// Only while the node keeps up with its outbox, which has the same lines.
void edge_agent_state::pass_progress(progress_batch& x) {
  auto is_own = [this](const attempt_progress& one) {
    const auto* held = attempts_->find(one.id, one.fence);
    return held == nullptr || held->own;
  };
  std::erase_if(x.attempts, is_own);
  edge_report report;
  report.progress = std::move(x);
  if (!report.progress.attempts.empty() && !link_.sending && encode(report).size() < edge_outbox::batch_bytes)
    send(report);
}

// -- from the server -----------------------------------------------------------

void edge_agent_state::obey(edge_orders& x) {
  if (x.acknowledged && std::exchange(link_.sending, false))
    for (const auto& value : outbox_->acknowledge())
      attempts_->forget(value);
  for (auto& one : x.attempts) {
    const stop_attempt back{one.task.spec->id, one.fence, cancellation::cause::shutdown};
    attempts_->assign(x.partition, std::move(one), charter_.offline);
    if (drain_.promise)
      stop(back);
  }
  for (const auto& one : x.stops)
    stop(one);
  for (const auto& one : x.deadlines)
    if (auto* held = attempts_->find(one.id, one.fence)) {
      auto spec = std::make_shared<task_spec>(*held->what.task.spec);
      spec->deadline = one.deadline;
      held->what.task.spec = spec;
      if (auto pool = options_.pools.find(spec->task_type); pool != options_.pools.end())
        self_->send(pool->second, one);
    }
  if (x.charter)
    take_charter(*x.charter);
  auto out = effects();
  if (x.monitors)
    monitors_->obey(*x.monitors, options_.clock(), out);
  apply(std::move(out));
  for (const auto& one : x.calls) {
    if (one.action == snapshot_action::ping)
      attempts_->hear_from(x.partition);
    call(one, x.undo ? *x.undo : undo_request{one.id});
  }
  for (const auto& one : x.releases)
    if (options_.snapshotter)
      self_->send(options_.snapshotter, one);
}

// The cluster would drop the snapshots of tasks that it does not know yet.
void edge_agent_state::call(const snapshot_call& x, const undo_request& undo) {
  auto answer = [this, number = x.number, connection = link_.number](failure error, std::string body) {
    edge_report report;
    report.answers.push_back({number, std::move(error), std::move(body)});
    if (connection == link_.number)
      send(report);
  };
  auto failed = [answer](const caf::error& why) { answer(describe(why), {}); };
  if (!options_.snapshotter || x.action == snapshot_action::ping) {
    answer({}, {});
  } else if (x.action == snapshot_action::restore) {
    self_->request(options_.snapshotter, snapshot_call_timeout, restore_request{x.id})
      .then([answer](const restore_reply& reply) { answer({}, encode(reply)); }, failed);
  } else if (x.action == snapshot_action::list_later_changes) {
    self_->request(options_.snapshotter, snapshot_call_timeout, later_changes_request{x.id})
      .then([answer](const later_changes_reply& reply) { answer({}, encode(reply)); }, failed);
  } else if (x.action == snapshot_action::undo) {
    self_->request(options_.snapshotter, snapshot_call_timeout, undo)
      .then([answer](const undo_reply& reply) { answer({}, encode(reply)); }, failed);
  } else {
    auto listed = [answer, own = attempts_->own_tasks()](stored_snapshots& all) {
      auto is_own = [&](const auto& one) { return std::find(own.begin(), own.end(), one.id) != own.end(); };
      std::erase_if(all.tasks, is_own);
      answer({}, encode(all));
    };
    self_->request(options_.snapshotter, snapshot_call_timeout, stored_snapshots_request{}).then(listed, failed);
  }
}

} // namespace overwatch
