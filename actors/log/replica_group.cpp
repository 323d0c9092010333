#include "actors/log/replica_group.hpp"

#include "actors/log/group_plan.hpp"
#include "actors/state/documents/drain_setting.hpp"
#include "actors/state/documents/node_document.hpp"
#include "messages/codec.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>

namespace overwatch::replica_group {

namespace {

const log_member* find_member(const log_configuration& x, member_id id) {
  auto i = std::find_if(x.members.begin(), x.members.end(), [id](const auto& one) { return one.id == id; });
  return i == x.members.end() ? nullptr : &*i;
}

bool has_others(replica_pointer self) {
  const auto& log = self->state.log->log();
  return !self->state.group.peers.empty() || log.configuration().members.size() > 1;
}

// What commands said of nodes; only the control partition knows it.
std::vector<std::pair<std::string, node_document>> node_documents(replica_pointer self) {
  std::vector<std::pair<std::string, node_document>> result;
  auto [first, last] = self->state.machine->documents().with_prefix(document_kind::node, {});
  for (; first != last; ++first) {
    node_document x;
    if (first->second.value && decode(*first->second.value, x))
      result.emplace_back(first->first.second, std::move(x));
  }
  return result;
}

std::set<member_id> unfit_members(replica_pointer self) {
  const auto& state = self->state;
  std::vector<member_id> others;
  for (const auto& member : state.log->log().configuration().members)
    if (const auto* peer = find_peer(self, member.id); member.voter && peer && peer->up)
      others.push_back(member.id);
  return state.group.disks.unfit_to_lead(state.options.self, others, steady_now(self));
}

bool is_stalled(replica_pointer self) {
  const auto& pending = self->state.pending_writes;
  return !pending.empty() && steady_now(self) - pending.front() >= self->state.options.stall_limit;
}

// Directly to the links: the log holds its messages back while a term cannot be written.
void send_disk_notice(replica_pointer self) {
  auto& state = self->state;
  if (auto notice = state.group.disks.notice_due(state.options.self, steady_now(self)))
    for (const auto& [node, peer] : state.group.peers)
      send(self, {peer.member, *notice});
}

void report_snapshot_failure(replica_pointer self) {
  const auto& state = self->state;
  for (const auto& [node, peer] : state.group.peers)
    send(self, {peer.member, state.group.failures.notice(state.options.self)});
  tell_roster(self);
}

group_view view_of(replica_pointer self) {
  const auto& state = self->state;
  const auto& log = state.log->log();
  group_view x;
  x.self = state.options.self;
  x.configuration = log.configuration();
  x.members = log.members();
  x.commit_index = log.commit_index();
  x.now = steady_now(self);
  // One that is too old may still be up while the log says so.
  auto needed = state.group.formats ? state.group.formats->common : oldest_served_format;
  for (const auto& [node, peer] : state.group.peers)
    x.nodes.push_back({node, peer.address, peer.member, peer.up && peer.format >= needed});
  for (const auto& [node, document] : node_documents(self))
    if (document.removed)
      x.removed.insert(node);
  x.unfit = unfit_members(self);
  x.stalled = is_stalled(self);
  for (const auto& member : x.configuration.members) {
    if (const auto* peer = find_peer(self, member.id); member.id != x.self && !(peer && peer->up))
      x.down.insert(member.id);
    const auto progress = state.group.progress.find(member.id);
    if (progress == state.group.progress.end() ? !member.voter : !progress->second.is_prompt(x.now))
      x.slow.insert(member.id);
  }
  return x;
}

void change_members(replica_pointer self) {
  if (avoids_leadership(self)) // a quiesced leader has no recent contact with any successor
    self->state.log->wake(steady_now(self));
  auto change = next_group_change(view_of(self));
  if (!change)
    return;
  auto& log = *self->state.log;
  log.wake(steady_now(self));
  switch (change->what) { // what is refused now is tried again
  case group_change::kind::add:
    log.add_member(change->member);
    break;
  case group_change::kind::promote:
    log.promote_member(change->member.id);
    break;
  case group_change::kind::remove:
    log.remove_member(change->member.id);
    break;
  case group_change::kind::transfer:
    log.transfer(change->member.id);
    break;
  }
}

// The node that leads, as far as this one knows; empty: nobody.
std::string leader_of(replica_pointer self) {
  const auto& log = self->state.log->log();
  if (log.leads())
    return self->state.options.node;
  const auto* leader = find_member(log.configuration(), log.leader());
  return leader ? node_of(*leader) : std::string{};
}

void log_transfer(replica_pointer self, std::string_view message, member_id other, std::optional<uint64_t> bytes) {
  const auto* peer = find_peer(self, other);
  if (const auto& options = self->state.options; options.on_transfer)
    options.on_transfer({message, options.partition, peer != nullptr ? peer->node : std::string{}, bytes});
}

// One failure may be a change of the leader. After a second, only getting further than before is progress.
void note_arrived_bytes(replica_pointer self, uint64_t bytes) {
  auto& received = self->state.group.received;
  self->state.group.arriving->bytes = static_cast<double>(bytes);
  if (received.failures < 2 || bytes > received.most_bytes)
    received.advanced_at = self->state.options.clock();
  received.most_bytes = std::max(received.most_bytes, bytes);
}

void tell_arrival(replica_pointer self, std::string_view message) {
  auto& arriving = *self->state.group.arriving;
  arriving.told = steady_now(self);
  log_transfer(self, message, arriving.offer.from, static_cast<uint64_t>(arriving.bytes));
  tell_leader(self);
}

} // namespace

log_time steady_now(replica_pointer self) {
  return std::chrono::duration_cast<log_time>(self->clock().now().time_since_epoch());
}

const peer_report* find_peer(replica_pointer self, member_id id) {
  for (const auto& [node, peer] : self->state.group.peers)
    if (peer.member == id)
      return &peer;
  return nullptr;
}

void send(replica_pointer self, log_message&& x) {
  const auto* peer = find_peer(self, x.to);
  if (peer && peer->up && peer->link)
    self->send(caf::actor_cast<link_actor>(peer->link),
               log_delivery{self->state.options.partition, std::move(x.bytes)});
}

void peer_changed(replica_pointer self, const peer_report& x) {
  auto& group = self->state.group;
  auto known = group.peers.find(x.node);
  auto is_anew = known == group.peers.end() || known->second.member != x.member || known->second.instance != x.instance;
  auto now = steady_now(self);
  if (is_anew && known != group.peers.end())
    self->state.log->reach(now, known->second.member, false); // that process has ended, whether or not this one is up
  auto had_failed = known != group.peers.end() && (is_anew || !x.up) && group.failures.forget(known->second.member);
  group.peers[x.node] = x;
  if (had_failed)
    tell_roster(self);
  self->state.log->reach(now, x.member, x.up);
  group.looked = false;
  if (is_anew)
    group.shipments.erase(x.member); // whatever was offered to it is forgotten there
  if (group.arriving && group.arriving->offer.from == x.member && !group.arriving->installing)
    self->send(group.arriving->receiver, caf::update_atom::value, x.up ? x.handles.shipper : nullptr);
  keep_looking(self);
}

bool avoids_leadership(replica_pointer self) {
  return is_stalled(self) ||
         (self->state.group.disks.own() != disk_state::ok && unfit_members(self).count(self->state.options.self) > 0);
}

void disk_changed(replica_pointer self, disk_state x) {
  self->state.group.disks.set_own(x);
  send_disk_notice(self);
  keep_looking(self);
}

void look_soon(replica_pointer self) {
  if (!std::exchange(self->state.group.looking, true))
    self->delayed_send(self, self->state.options.group_interval, caf::idle_atom::value);
}

// The others have nothing to look after; nor has one that sleeps, once it has looked at what came since.
// A replica with a low disk repeats its notice, and a notice of stuck members has to expire.
void keep_looking(replica_pointer self) {
  const auto& group = self->state.group;
  const auto& log = self->state.log->log();
  auto is_idle = log.sleeps() && group.looked && self->state.pending_writes.empty();
  auto has_duties = (log.leads() && !is_idle) || group.disks.own() != disk_state::ok || !group.stuck.all().empty();
  if (has_duties && has_others(self))
    look_soon(self);
}

// A member that was not heard since this process started may be of any release that can connect. What was said to be
// common stays so for this leadership: nobody is added who does not know it.
void tell_formats(replica_pointer self) {
  auto& state = self->state;
  if (!state.group.opened)
    return;
  format_report report;
  report.common = newest_format;
  auto add = [&](const std::string& node, uint32_t format) {
    report.common = std::min(report.common, format);
    if (format < newest_format)
      report.behind.push_back(node);
  };
  for (const auto& member : state.log->log().configuration().members)
    if (member.id != state.options.self && !find_peer(self, member.id))
      add(node_of(member), oldest_served_format);
  for (const auto& [node, peer] : state.group.peers)
    if (peer.up || find_member(state.log->log().configuration(), peer.member))
      add(node, peer.format);
  auto& told = state.group.formats;
  if (told && told->common >= report.common && told->behind == report.behind)
    return;
  if (told)
    report.common = std::max(report.common, told->common);
  told = report;
  self->send(state.scheduler, std::move(report));
}

void look_after(replica_pointer self) {
  auto& state = self->state;
  state.group.looking = false;
  state.group.looked = true;
  tell_formats(self);
  send_disk_notice(self);
  cut_log_on_low_disk(self);
  const auto stuck = state.group.stuck.all();
  state.group.stuck.expire(steady_now(self));
  if (state.log->log().leads()) {
    watch_progress(self);
    change_members(self);
  }
  if (state.group.stuck.all() != stuck)
    tell_roster(self);
  keep_looking(self);
}

void tell_leader(replica_pointer self) {
  auto& state = self->state;
  const auto& log = state.log->log();
  leader_report report;
  report.partition = state.options.partition;
  report.partitions = state.options.partitions;
  report.here = log.leads() && state.group.opened;
  report.term = log.term();
  report.node = leader_of(self);
  report.has_old_format = !is_served(state.machine->format());
  if (const auto& arriving = state.group.arriving) {
    report.receiving_from = state.group.received.sender;
    report.received_bytes = arriving->bytes;
  }
  for (const auto& [key, value] : state.machine->settings())
    if (auto node = drained_node(key))
      report.draining.insert(std::move(*node));
  if (!report.node.empty())
    state.group.leaderless_since.reset();
  else if (!state.group.leaderless_since)
    state.group.leaderless_since = state.options.clock();
  for (const auto& listener : state.links.on_leadership)
    self->send(listener, report);
  tell_roster(self);
  keep_looking(self);
}

void tell_roster(replica_pointer self) {
  auto& state = self->state;
  if (!state.links.roster_listener)
    return;
  auto is_control = state.options.partition == control_partition;
  node_roster roster;
  roster.format = state.machine->format();
  roster.partition = state.options.partition;
  for (const auto& member : state.log->log().configuration().members) {
    if (node_of(member).empty())
      continue;
    roster.members.push_back(node_of(member));
    if (is_control)
      roster.nodes.push_back({node_of(member), address_of(member)});
  }
  if (is_control) {
    for (auto& [node, document] : node_documents(self))
      if (document.removed)
        roster.removed.push_back(node);
      else
        roster.nodes.push_back({node, document.address});
  }
  // A later problem replaces an earlier one, because it names the cause more exactly.
  auto note = [&](std::map<std::string, std::string>& by_node, member_id id, std::string text) {
    if (const auto* peer = find_peer(self, id); peer || id == state.options.self)
      by_node[peer ? peer->node : state.options.node] = std::move(text);
  };
  auto add_problem = [&](member_id id, std::string problem) { note(roster.problems, id, std::move(problem)); };
  const auto partition = std::to_string(roster.partition);
  for (const auto& [id, cause] : state.group.stuck.all())
    add_problem(id, explain_stuck(cause, roster.partition));
  if (state.group.lacks_acknowledged_entries)
    add_problem(state.options.self, "has lost acknowledged writes in partition " + partition +
                                      ", which the leader sends again. Its disk ignores syncs, or its data directory "
                                      "was rolled back");
  for (const auto& [id, reason] : state.group.failures.reasons()) {
    add_problem(id, "cannot catch up, because the Raft snapshot of partition " + partition + " failed: " + reason);
    note(roster.snapshot_failures, id, reason);
  }
  self->send(state.links.roster_listener, std::move(roster));
}

group_status status(replica_pointer self) {
  const auto& state = self->state;
  const auto& log = state.log->log();
  auto now = steady_now(self);
  group_status x;
  x.partition = state.options.partition;
  x.leads = log.leads();
  x.leader = leader_of(self);
  x.current = state.group.opened && (log.has_lease(now) || log.sleeps());
  x.leaderless_since = state.group.leaderless_since;
  x.term = log.term();
  x.applied = state.machine->applied();
  x.committed = log.commit_index();
  x.last = log.last_index();
  for (const auto& one : log.members()) {
    group_member member;
    member.node = one.member.id == state.options.self ? state.options.node : node_of(one.member);
    member.id = one.member.id;
    member.voter = one.member.voter;
    member.match_index = one.match_index;
    if (one.last_contact)
      member.silent = log.sleeps() ? log_time{0} : now - *one.last_contact; // a connection would tell that it failed
    if (const auto i = state.group.shipments.find(member.id); i != state.group.shipments.end() && i->second.offer)
      member.sent_bytes = i->second.bytes;
    x.members.push_back(std::move(member));
  }
  // An installation counts as progress, because the disk has alarms of its own.
  x.received_at = state.log->installs() ? state.options.clock() : state.group.received.advanced_at;
  if (state.group.arriving)
    x.receiving = state.group.arriving->bytes;
  if (state.group.arriving || state.group.failures.reasons().count(state.options.self) > 0)
    x.receiving_from = state.group.received.sender;
  return x;
}

caf::result<group_status> transfer(replica_pointer self, const transfer_request& x) {
  auto& log = *self->state.log;
  if (!log.log().leads())
    return make_error(ec::not_leader, "this node does not lead the partition");
  log.wake(steady_now(self));
  if (x.node == self->state.options.node)
    return status(self);
  auto answer = log_answer::bad_member;
  const auto view = view_of(self);
  std::string low_node;
  for (const auto& member : view.configuration.members) {
    if (!member.voter || member.id == self->state.options.self || !(x.node.empty() || node_of(member) == x.node))
      continue;
    if (view.unfit.count(member.id) > 0)
      low_node = node_of(member);
    else if (answer != log_answer::accepted)
      answer = has_caught_up(view, member.id) ? log.transfer(member.id) : log_answer::lags_behind;
  }
  if (answer == log_answer::bad_member && !low_node.empty())
    return make_error(ec::no_space,
                      "node \"" + low_node + "\" cannot lead while its disk is nearly full: free some space there",
                      "/node");
  if (answer == log_answer::bad_member)
    return make_error(ec::not_found,
                      "node \"" + x.node + "\" is not a voter in partition " + std::to_string(x.partition), "/node");
  if (answer != log_answer::accepted)
    return make_error(
      ec::conflict,
      "node \"" + x.node +
        "\" is not ready to lead: it is still catching up, or another membership change is in progress; try again",
      "/node");
  return status(self);
}

caf::result<group_status> check_removal(replica_pointer self, const remove_node_request& x) {
  if (!self->state.log->log().leads())
    return make_error(ec::not_leader, "this node does not lead the partition");
  self->state.log->wake(steady_now(self)); // a quiesced leader has no recent contact with any member
  const auto view = view_of(self);
  const auto& members = view.configuration.members;
  const auto is_member =
    std::any_of(members.begin(), members.end(), [&](const auto& member) { return node_of(member) == x.node; });
  if (auto refusal = is_member ? why_not_removable(view, x.node) : std::string{}; !refusal.empty())
    return make_error(ec::conflict, std::move(refusal), "/node");
  return status(self);
}

// -- the leader's side -----------------------------------------------------------

namespace {

void send_offer(replica_pointer self, member_id to, replica_state::shipment& x) {
  const auto* peer = find_peer(self, to);
  if (!peer || !peer->up || !peer->handles.shipper)
    return;
  x.told = steady_now(self);
  self->send(caf::actor_cast<state_shipper_actor>(peer->handles.shipper), *x.offer);
}

void opened(replica_pointer self, member_id to, const transfer_opened& x) {
  auto& state = self->state;
  auto i = state.group.shipments.find(to);
  auto offer = state.log->log().snapshot_offer(to, x.applied);
  if (i == state.group.shipments.end() || !offer || i->second.offer) {
    self->send(state.links.shipper, close_transfer{x.transfer, false}); // begin again
    if (i != state.group.shipments.end())
      i->second.opening = false;
    return;
  }
  i->second.opening = false;
  i->second.opened = steady_now(self);
  i->second.position = x.applied;
  i->second.bytes = 0;
  i->second.offer = state_offer{state.options.partition, state.options.self, x.transfer, x.applied, std::move(*offer)};
  send_offer(self, to, i->second);
  log_transfer(self, "sending a Raft snapshot", to, std::nullopt);
}

} // namespace

void ship(replica_pointer self, member_id to) {
  auto& state = self->state;
  const auto* peer = find_peer(self, to);
  if (!state.links.shipper || !peer || !peer->up)
    return;
  auto now = steady_now(self);
  auto& x = state.group.shipments[to];
  if (x.offer && now - x.told >= log_time{1'000})
    send_offer(self, to, x);
  if (x.offer || x.opening || now < x.not_before)
    return;
  x.opening = true;
  x.was_outrun = x.was_outrun || (x.position > 0 && x.position + 1 < state.log->first_index());
  // The view has to show a position that the log still has: what is applied now.
  self->request(replica_actor{self}, std::chrono::seconds{30}, flush_request{})
    .then(
      [self, to](uint64_t) {
        self
          ->request(self->state.links.shipper, std::chrono::seconds{30},
                    open_transfer{self->state.options.partition, to})
          .then([self, to](const transfer_opened& x) { opened(self, to, x); },
                [self, to](const caf::error&) { self->state.group.shipments[to].opening = false; });
      },
      [self, to](const caf::error&) { self->state.group.shipments[to].opening = false; });
}

void transfer_ended(replica_pointer self, const overwatch::transfer_ended& x) {
  auto& shipments = self->state.group.shipments;
  auto i = shipments.find(x.to);
  if (i == shipments.end() || !i->second.offer || i->second.offer->transfer != x.transfer)
    return;
  auto& shipment = i->second;
  auto now = steady_now(self);
  shipment.offer.reset();
  log_transfer(self, x.completed ? "sent a Raft snapshot" : "stopped sending a Raft snapshot", x.to, std::nullopt);
  if (x.completed) // installing takes longer for a larger state
    shipment.not_before = now + std::max<log_time>(shipping_pause, now - shipment.opened);
  else
    shipment.position = 0;
}

void stop_shipping(replica_pointer self) {
  auto& state = self->state;
  for (const auto& [member, x] : state.group.shipments)
    if (x.offer)
      self->send(state.links.shipper, close_transfer{x.offer->transfer, false});
  state.group.shipments.clear();
}

// -- the member's side -----------------------------------------------------------

void take_offer(replica_pointer self, const state_offer& x) {
  auto& state = self->state;
  auto& group = state.group;
  const auto* peer = find_peer(self, x.from);
  if (state.log->log().leads() || x.applied <= state.machine->applied() || !peer || !peer->up ||
      !group.failures.may_receive(steady_now(self)))
    return;
  if (group.arriving) {
    if (group.arriving->offer.from == x.from || group.arriving->installing)
      return;
    self->send_exit(group.arriving->receiver, caf::exit_reason::user_shutdown);
    group.arriving.reset();
  }
  auto owner = transfer_owner{replica_actor{self}};
  auto& options = state.options;
  auto receiver =
    options.receive_detached
      ? self->spawn<caf::detached>(state_receiver, options.receiving, state.links.db, x, owner, peer->handles.shipper)
      : self->spawn(state_receiver, options.receiving, state.links.db, x, owner, peer->handles.shipper);
  group.arriving = replica_state::arrival{std::move(receiver), x, 0, false};
  group.received.sender = peer->node;
  note_arrived_bytes(self, 0);
  tell_arrival(self, "receiving a Raft snapshot");
}

void take_report(replica_pointer self, const receive_report& x) {
  auto& group = self->state.group;
  if (!group.arriving || group.arriving->offer.transfer != x.transfer)
    return;
  constexpr log_time progress_interval{10'000};
  if (x.phase != receive_phase::failed)
    note_arrived_bytes(self, x.bytes);
  switch (x.phase) {
  case receive_phase::receiving:
    if (steady_now(self) - group.arriving->told >= progress_interval)
      tell_arrival(self, "receiving a Raft snapshot");
    break;
  case receive_phase::received:
    if (!self->state.log->receive_snapshot(steady_now(self), group.arriving->offer.bytes)) {
      self->send_exit(group.arriving->receiver, caf::exit_reason::user_shutdown);
      group.arriving.reset();
      tell_leader(self);
    }
    break;
  case receive_phase::installed:
    log_transfer(self, "installed a Raft snapshot", group.arriving->offer.from, x.bytes);
    group.arriving.reset();
    restart_machine(self);
    group.received = {{}, self->state.options.clock()};
    break;
  case receive_phase::failed:
    group.failures.fail(self->state.options.self, x.reason, group.arriving->offer.applied, steady_now(self));
    group.arriving.reset();
    ++group.received.failures;
    report_snapshot_failure(self);
    tell_leader(self);
    break;
  }
}

void review_own_problems(replica_pointer self) {
  auto& state = self->state;
  const auto lacks = state.log->lacks_acknowledged_entries();
  if (std::exchange(state.group.lacks_acknowledged_entries, lacks) != lacks)
    tell_roster(self);
  if (state.group.failures.catch_up(state.options.self, state.machine->applied()))
    report_snapshot_failure(self);
}

void install_when_quiet(replica_pointer self) {
  auto& state = self->state;
  auto& arriving = state.group.arriving;
  if (!state.log->installs() || !arriving || arriving->installing || !state.flushes.empty())
    return;
  arriving->installing = true;
  self->send(arriving->receiver, install_state{state.log->install_batch()});
}

} // namespace overwatch::replica_group
