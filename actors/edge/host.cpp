#include "actors/edge/host.hpp"

#include "actors/automation/document_log.hpp"
#include "actors/seams/actor_list.hpp"
#include "actors/state/documents/node_history_document.hpp"
#include "actors/state/documents/server_document.hpp"
#include "config/log/log.hpp"
#include "messages/declarations.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr milliseconds host_tick{250};
constexpr unsigned max_login_conflicts = 3;
constexpr size_t max_waiting_joins = 1'000;

// The health manager's own documents begin with a slash, and change all the time.
bool concerns_monitors(const document_change& x) {
  return x.kind == document_kind::silence || (x.kind == document_kind::monitor && !x.name.starts_with('/'));
}

} // namespace

void edge_host_state::set_up(caf::event_based_actor* self, edge_host_options options) {
  self_ = self;
  options_ = std::move(options);
  self_->send(options_.replica, caf::monitor_atom::value, caf::actor_cast<caf::strong_actor_ptr>(self_));
  self_->send(self_, caf::get_atom::value);
}

// -- documents -----------------------------------------------------------------

void edge_host_state::reload() {
  if (std::exchange(loading_, true))
    return;
  auto load_rest = [this](const std::map<std::string, std::string>& settings) {
    charters_changed_ |= controls_.set_all(settings);
    load(document_kind::schedule, [this] {
      load(document_kind::edge, [this] {
        loading_ = false;
        loaded_ = true;
        tick_soon();
        find_orphans();
      });
    });
  };
  load_settings(self_, options_.replica, options_.links.request_timeout, load_rest, [this] {
    loading_ = false;
    tick_soon();
  });
}

// The replica says in one order what it has and what changes, so whatever is not seen meanwhile is gone.
void edge_host_state::load(document_kind kind, std::function<void()> then) {
  seen_.emplace();
  load_documents(
    self_, options_.replica, options_.links.request_timeout, kind,
    [this, kind](const document& x) { follow(kind, x.name, x.value.get(), x.version); },
    [this, kind, then = std::move(then)](const caf::error& fault) {
      auto seen = *std::exchange(seen_, std::nullopt);
      if (fault) {
        loading_ = false;
        tick_soon();
        return;
      }
      std::vector<std::string> gone;
      for (const auto& [key, version] : versions_)
        if (key.first == kind && !seen.contains(key.second))
          gone.push_back(key.second);
      for (const auto& document : gone)
        follow(kind, document, nullptr, 0);
      then();
    });
}

void edge_host_state::applied(const applied_entry& x) {
  for (const auto& [key, value] : x.settings)
    if (controls_.set(key, value)) {
      charters_changed_ = true;
      tick_soon();
    }
  for (const auto& change : x.documents) {
    if (change.kind == document_kind::edge || change.kind == document_kind::schedule) {
      follow(change.kind, change.name, change.value.get(), change.version);
    } else if (concerns_monitors(change)) {
      monitors_changed_ = true;
      tick_soon();
    }
  }
}

void edge_host_state::follow(document_kind kind, const std::string& document, const std::string* value,
                             uint64_t version) {
  if (kind == document_kind::edge &&
      (read_node_history_name(document) || setting_suffix(document, server_document_prefix)))
    return;
  take(kind, document, value, version);
  const auto node = kind == document_kind::edge ? setting_suffix(document, edge_node_prefix) : std::nullopt;
  if (node && value == nullptr)
    replicated_.erase(*node);
  else if (node && std::exchange(replicated_[*node], version) != version)
    check_session(*node);
}

void edge_host_state::take(document_kind kind, const std::string& document, const std::string* value,
                           uint64_t version) {
  if (seen_)
    seen_->insert(document);
  if (value == nullptr)
    versions_.erase({kind, document});
  else if (std::exchange(versions_[{kind, document}], version) == version)
    return;
  if (kind == document_kind::schedule) {
    take_schedule(document, value);
    return;
  }
  registry_.set(document, value, version);
  if (auto node = setting_suffix(document, edge_node_prefix)) {
    check_session(*node);
  } else if (!setting_suffix(document, edge_token_prefix)) {
    charters_changed_ = true;
    tick_soon();
  }
}

// Most changes of a schedule only add to its history.
void edge_host_state::take_schedule(const std::string& schedule, const std::string* value) {
  schedule_record stored;
  const auto& spec = stored.definition.task.spec;
  if (value == nullptr || !decode(*value, stored) || !spec ||
      (spec->placement.node.empty() && !spec->further.get(on_each_node))) {
    charters_changed_ |= schedules_.erase(schedule) > 0;
  } else {
    schedule_record brief;
    brief.name = schedule;
    brief.definition = std::move(stored.definition);
    brief.definition.paused = is_suspended(brief.definition);
    brief.created_at = stored.created_at;
    auto& known = schedules_[schedule];
    charters_changed_ |= encode(known) != encode(brief);
    known = std::move(brief);
  }
  if (charters_changed_)
    tick_soon();
}

edge_briefing edge_host_state::briefing_of(const edge_node_document& node) const {
  const auto& x = node.record;
  auto charter = std::make_shared<edge_charter>();
  charter->offline = x.terms.offline;
  charter->knows_full_disk = x.disk_full;
  controls_.add_to(*charter, x.node);
  for (const auto& [server, address] : registry_.servers)
    charter->addresses.push_back(address);
  for (const auto& [schedule, record] : schedules_)
    if (fires_on_edge(record.definition, x.node, x.terms.labels))
      charter->schedules.push_back(record);
  return {x.terms, std::move(charter)};
}

// The registry takes the document at once, because this server's replica may apply it later than the answer arrives.
void edge_host_state::put(put_edge_document_request x, std::function<void(const failure&)> then) {
  self_->request(options_.links.router, options_.links.request_timeout, x)
    .then(
      [this, x, then](const edge_receipt& receipt) {
        if (auto known = versions_.find({document_kind::edge, x.name});
            known == versions_.end() ? x.expected.value_or(0) == 0 : known->second < receipt.version)
          take(document_kind::edge, x.name, &x.value, receipt.version);
        then({});
      },
      [then](const caf::error& why) { then(describe(why)); });
}

// Whichever server writes its certificate first gives the cluster its identity.
void edge_host_state::announce() {
  if (registry_.certificate && !std::exchange(listens_, true)) {
    self_->send(options_.links.port, edge_listen{*registry_.certificate});
    log_line(severity::info, "edge", "accepting edge nodes", {{"address", options_.address}});
  }
  auto own = registry_.servers.find(options_.node);
  auto is_known = own != registry_.servers.end() && own->second == options_.address;
  if ((registry_.certificate && is_known) || std::exchange(announcing_, true))
    return;
  put_edge_document_request request{edge_document_name(edge_server_prefix, options_.node), options_.address, {}};
  if (is_known)
    request = {std::string{edge_certificate_name}, encode(options_.crypto.make_certificate()), 0};
  put(std::move(request), [this](const failure& fault) {
    announcing_ = false;
    if (fault)
      tick_soon();
    else
      announce();
  });
}

// -- logins --------------------------------------------------------------------

void edge_host_state::greet(const edge_frame& x) {
  login next{x.connection, {}, options_.links.clock()};
  auto hello = read_message<edge_hello>(x.bytes, max_hello_bytes);
  if (!hello) {
    end_login(next, {describe(hello.error()), {}, {}, {}});
    return;
  }
  next.hello = std::move(*hello);
  if (next.hello.rejoins && controls_.is_removed(next.hello.node))
    next.hello.token.clear();
  if (next.hello.token.empty()) {
    log_in(std::move(next));
  } else if (joins_.size() >= max_waiting_joins) {
    next.hello.token.clear();
    end_login(next, {{ec::overloaded, {}, "too many nodes are joining"}, {}, {}, {}});
  } else {
    joins_.push_back(next);
    if (joins_.size() == 1)
      log_in(std::move(next));
  }
}

void edge_host_state::log_in(login x) {
  auto step = plan_login(registry_, x.hello, options_.node, x.arrived_at, options_.crypto);
  if (step.refusal) {
    end_login(x, step);
    return;
  }
  put(step.put, [this, x, step](const failure& fault) mutable {
    if (fault ? fault.code == ec::conflict && ++x.conflicts < max_login_conflicts : !step.admitted) {
      log_in(std::move(x));
      return;
    }
    step.refusal = fault;
    end_login(x, step);
  });
}

void edge_host_state::end_login(const login& x, const login_step& step) {
  const auto& port = options_.links.port;
  if (step.refusal) {
    log_line(step.refusal.code == ec::invalid ? severity::warning : severity::debug, "edge", "refused an edge node",
             {{"node", x.hello.node}, {"reason", step.refusal.message}});
    edge_welcome refusal;
    refusal.refusal = step.refusal;
    refusal.removed = controls_.is_removed(x.hello.node) && !registry_.nodes.contains(x.hello.node);
    self_->send(port, edge_frame{x.connection, seal(encode(refusal))});
    self_->send(port, edge_hangup{x.connection, step.refusal.message});
  } else {
    const auto& node = *step.admitted;
    const auto& record = node.record;
    log_line(severity::info, "edge", "edge node connected", {{"node", record.node}, {"version", record.version}});
    auto& own = sessions_[record.node];
    if (own.handle)
      self_->send(own.handle, edge_hangup{0, "the node has connected again"});
    edge_session_options options{options_.links,
                                 x.connection,
                                 record.node,
                                 node.epoch,
                                 clock_shift(-record.clock_offset),
                                 {record.terms, nullptr},
                                 {{}, record.node, options_.links.clock(), step.renewed, node.epoch},
                                 std::max(node.remembers_since, record.joined_at),
                                 self_->address()};
    const auto stored = registry_.nodes.find(record.node);
    own = {self_->spawn<caf::linked>(edge_session, std::move(options)), node.epoch, node.first_hash,
           stored != registry_.nodes.end() ? stored->second.version : 0};
    listed(self_, own.handle, {"edge_session", record.node});
    nodes_of_sessions_[own.handle.address()] = {record.node, node.epoch};
    for (const auto& [partition, leader] : leaders_)
      self_->send(own.handle, leader);
    check_session(record.node); // it may have been removed meanwhile
  }
  if (x.hello.token.empty())
    return;
  joins_.pop_front();
  if (!joins_.empty())
    log_in(joins_.front());
}

// -- sessions ------------------------------------------------------------------

void edge_host_state::check_session(const std::string& node) {
  auto own = sessions_.find(node);
  if (own == sessions_.end())
    return;
  const auto& [handle, epoch, first_hash, login_version] = own->second;
  auto known = registry_.nodes.find(node);
  if (known == registry_.nodes.end() || known->second.value.first_hash != first_hash) {
    if (controls_.is_removed(node)) {
      auto last = std::make_shared<edge_charter>();
      last->removed = true;
      self_->send(handle, edge_briefing{{}, std::move(last)});
      // Closing at once could reset the connection before the node has read the charter.
      self_->delayed_send(handle, host_tick, edge_hangup{0, "the node was removed"});
    } else {
      self_->send(handle, edge_hangup{0, "the node was removed"});
    }
  } else if (const auto& x = known->second.value; x.epoch > epoch || (x.epoch == epoch && !x.record.online)) {
    self_->send(handle, edge_hangup{0, "the session is out of date"});
  } else if (auto local = replicated_.find(node); local != replicated_.end() && local->second >= login_version) {
    self_->send(handle, briefing_of(x)); // the replica has the login, and so every order that was given before it
  }
}

void edge_host_state::take_disk_state(const edge_disk_state& x) {
  disk_states_[x.node] = x;
  tick_soon();
}

void edge_host_state::record_disk_states() {
  for (const auto& [node, state] : std::exchange(disk_states_, {})) {
    auto known = registry_.nodes.find(node);
    if (known == registry_.nodes.end() || known->second.value.epoch != state.epoch)
      continue;
    auto document = known->second.value;
    if (std::exchange(document.record.disk_full, state.is_full) == state.is_full)
      continue;
    put({edge_document_name(edge_node_prefix, node), encode(document), known->second.version},
        [this, state = state](const failure& fault) {
          if (!fault)
            return;
          disk_states_.try_emplace(state.node, state);
          tick_soon();
        });
  }
}

void edge_host_state::join(const leader_in_sight& x) {
  leaders_[x.partition] = x;
  for (const auto& [node, own] : sessions_)
    self_->send(own.handle, x);
  if (x.partition == control_partition && x.scheduler)
    reload();
}

// Any exit that does not come from a session ends the host.
void edge_host_state::session_down(const caf::exit_msg& x) {
  auto found = nodes_of_sessions_.extract(x.source);
  if (!found) {
    self_->quit(x.reason);
    return;
  }
  const auto& [node, epoch] = found.mapped();
  log_line(severity::info, "edge", "edge node disconnected", {{"node", node}, {"reason", describe(x.reason).message}});
  auto own = sessions_.find(node);
  if (own == sessions_.end() || own->second.handle.address() != x.source)
    return;
  sessions_.erase(own);
  disconnects_[node] = {epoch, options_.links.clock()};
  tick_soon();
}

// A server that dies records no disconnects, so the others do.
void edge_host_state::find_orphans() {
  if (registry_.nodes.empty())
    return;
  self_->request(options_.links.router, options_.links.request_timeout, edges_request{})
    .then(
      [this](const edges_reply& all) {
        auto before = std::exchange(suspects_, {});
        for (const auto& one : all.nodes) {
          auto known = registry_.nodes.find(one.node);
          if (one.online || known == registry_.nodes.end() || !known->second.value.record.online)
            continue;
          suspects_[one.node] = known->second.version;
          if (before[one.node] == known->second.version)
            disconnects_.try_emplace(one.node, disconnect{known->second.value.epoch, options_.links.clock()});
        }
        tick_soon();
      },
      [](const caf::error&) {});
}

void edge_host_state::record_disconnects() {
  for (const auto& [node, ended] : std::exchange(disconnects_, {})) {
    auto known = registry_.nodes.find(node);
    if (known == registry_.nodes.end() || known->second.value.epoch != ended.epoch)
      continue;
    auto document = known->second.value;
    if (!std::exchange(document.record.online, false))
      continue;
    document.record.since = ended.time;
    put({edge_document_name(edge_node_prefix, node), encode(document), known->second.version},
        [this, node = node, ended = ended](const failure& fault) {
          if (!fault)
            return;
          disconnects_.try_emplace(node, ended);
          tick_soon();
        });
  }
}

// -- the timer -----------------------------------------------------------------

void edge_host_state::tick_soon() {
  if (!std::exchange(ticking_, true))
    self_->delayed_send(self_, host_tick, caf::tick_atom::value);
}

void edge_host_state::tick() {
  ticking_ = false;
  if (!loaded_) {
    reload();
    return;
  }
  announce();
  record_disconnects();
  record_disk_states();
  for (const auto& [node, own] : sessions_) {
    if (charters_changed_)
      check_session(node);
    if (monitors_changed_)
      self_->send(own.handle, caf::update_atom::value);
  }
  charters_changed_ = monitors_changed_ = false;
}

caf::behavior edge_host(caf::stateful_actor<edge_host_state>* self, edge_host_options options) {
  auto& state = self->state;
  auto reload_interval = options.reload_interval;
  self->set_exit_handler([&state](const caf::exit_msg& x) { state.session_down(x); });
  state.set_up(self, std::move(options));
  return {
    [&state](const applied_ptr& x) { state.applied(*x); },
    [&state](const leader_in_sight& x) { state.join(x); },
    [&state](const edge_frame& x) { state.greet(x); },
    [&state](const edge_disk_state& x) { state.take_disk_state(x); },
    [](const edge_hangup&) {}, // during a login; its session hears of it
    [&state](caf::tick_atom) { state.tick(); },
    [&state, self, reload_interval](caf::get_atom) {
      self->delayed_send(self, reload_interval, caf::get_atom::value);
      state.reload();
    },
  };
}

caf::actor spawn_edge_host(caf::actor_system& system, edge_host_options options) {
  return system.spawn(edge_host, std::move(options));
}

} // namespace overwatch
