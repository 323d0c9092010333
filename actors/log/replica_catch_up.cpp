#include "actors/log/group_plan.hpp"
#include "actors/log/replica_group.hpp"
#include "actors/log/replica_store.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>

/// The part of a replica that keeps the log for members that are behind, and notices those that do not catch up.
namespace overwatch::replica_group {

namespace {

constexpr log_time low_disk_cut_interval{10'000};

bool is_connected(replica_pointer self, member_id id) {
  const auto* peer = find_peer(self, id);
  return peer != nullptr && peer->up;
}

replica_state::shipment* shipment_to(replica_pointer self, member_id id) {
  auto& shipments = self->state.group.shipments;
  const auto found = shipments.find(id);
  return found == shipments.end() ? nullptr : &found->second;
}

void measure_transfer(replica_pointer self, member_id to, transfer_id transfer) {
  self->request(self->state.links.shipper, replica_store::read_timeout, caf::get_atom::value, transfer)
    .then(
      [=](uint64_t bytes) {
        auto* shipment = shipment_to(self, to);
        if (shipment == nullptr || !shipment->offer || shipment->offer->transfer != transfer ||
            bytes <= shipment->bytes)
          return;
        shipment->bytes = bytes;
        if (auto found = self->state.group.progress.find(to); found != self->state.group.progress.end())
          found->second.excuse(steady_now(self));
      },
      [](const caf::error&) {}); // the next sample asks again
}

std::optional<stuck_cause> watch_member(replica_pointer self, const log_member_status& x, member_progress& progress) {
  const auto now = steady_now(self);
  const auto id = x.member.id;
  const auto& log = self->state.log->log();
  progress.sample(x.match_index, log.last_index(), now);
  auto* shipment = shipment_to(self, id);
  if (shipment != nullptr && shipment->offer) {
    measure_transfer(self, id, shipment->offer->transfer);
  } else if (shipment != nullptr && !shipment->opening &&
             (x.match_index >= log.commit_index() || progress.is_prompt(now)) && x.match_index >= shipment->position) {
    self->state.group.shipments.erase(id); // it has caught up
    shipment = nullptr;
  }
  const auto is_installing = shipment != nullptr && now < shipment->not_before && x.match_index < shipment->position;
  if (!is_connected(self, id)) { // a node that is down is reported as such
    progress.excuse(now);
    return std::nullopt;
  }
  if (is_installing)
    progress.excuse(now);
  if (shipment != nullptr && shipment->was_outrun)
    return stuck_cause::too_slow;
  if (!progress.is_stuck(now))
    return std::nullopt;
  if (!x.last_contact || now - *x.last_contact > member_progress::stuck_after / 2)
    return stuck_cause::silent;
  const auto needs_snapshot = shipment != nullptr && x.match_index + 1 < self->state.log->first_index();
  return needs_snapshot ? stuck_cause::no_snapshot_progress : stuck_cause::no_acknowledgement;
}

} // namespace

void watch_progress(replica_pointer self) {
  auto& group = self->state.group;
  const auto now = steady_now(self);
  auto before = std::exchange(group.progress, {});
  stuck_members::causes stuck;
  for (const auto& one : self->state.log->log().members()) {
    const auto id = one.member.id;
    if (id == self->state.options.self)
      continue;
    group.progress.insert(before.extract(id));
    auto& progress =
      group.progress.try_emplace(id, one.member.voter, group.stuck.all().contains(id), now).first->second;
    if (const auto cause = watch_member(self, one, progress))
      stuck[id] = *cause;
  }
  if (const auto notice = group.stuck.publish(std::move(stuck), now))
    for (const auto& [node, peer] : group.peers)
      send(self, {peer.member, *notice});
}

lag_reply lag(replica_pointer self) {
  const auto& state = self->state;
  const auto& log = state.log->log();
  lag_reply result;
  if (!log.leads())
    return result;
  for (const auto& one : log.members()) {
    member_lag x{state.options.partition, state.options.node, one.member.id};
    if (one.member.id == state.options.self)
      x.entries = 0;
    else if (one.match_index > 0)
      x.entries = log.last_index() - std::min(log.last_index(), one.match_index);
    const auto progress = state.group.progress.find(one.member.id);
    const auto is_slow = progress != state.group.progress.end() && !progress->second.is_prompt(steady_now(self));
    x.is_behind = !x.entries || (*x.entries > 0 && is_slow);
    result.members.push_back(std::move(x));
  }
  return result;
}

void cut_log(replica_pointer self, const checkpoint_done& x) {
  auto& state = self->state;
  const auto& log = state.log->log();
  std::vector<log_retention::member> others;
  for (const auto& one : log.members()) {
    if (one.member.id == state.options.self)
      continue;
    auto& member = others.emplace_back();
    member.id = one.member.id;
    member.is_presumed_current = !log.leads() && one.member.voter && is_connected(self, member.id);
    auto position = log.leads() ? one.match_index : 0;
    if (const auto* shipment = shipment_to(self, member.id)) {
      position = std::max(position, shipment->position);
      member.snapshot_bytes = shipment->bytes;
    }
    if (position > 0)
      member.position = position;
  }
  const log_retention::checkpoint checkpoint{x.applied, state.log->first_index(), state.log->appended_bytes(),
                                             x.state_bytes, x.spare_bytes};
  state.log->checkpointed(x.applied, state.group.retention.cut(checkpoint, others));
}

// A low disk refuses new tasks, so no checkpoint would come by itself.
void cut_log_on_low_disk(replica_pointer self) {
  auto& state = self->state;
  auto& group = state.group;
  const auto now = steady_now(self);
  if (group.disks.own() == disk_state::ok || !group.retention.keeps_older_entries() || now < group.next_low_disk_cut)
    return;
  group.next_low_disk_cut = now + low_disk_cut_interval;
  self->send(state.links.journal, checkpoint_request{state.options.partition});
}

} // namespace overwatch::replica_group
