#include "runtime/replication/raft_log.hpp"

#include <algorithm>

/// A leader that died: its connections fail at once, and nobody has to wait until it has been silent for long.
namespace overwatch {

bool raft_log::is_follower() const { return core_role_of(core_.get()) == core_follower; }

// So long after the last append this node elects nobody: leases of leaders count on it.
log_time raft_log::promise() const { return leader_lost_ ? short_promise() : options_.election_timeout; }

// This process itself stood still for a while, and has not read yet what came meanwhile: the leader may be well.
bool raft_log::is_late() {
  auto timeout = log_time{core_next_timeout(core_.get())} + slept_;
  if (!leads() && late_.timeout != timeout && now_ > timeout + options_.heartbeat)
    late_ = {timeout, now_ + options_.heartbeat};
  return late_.timeout == timeout && now_ < late_.until;
}

// One connection that failed says little: the others may hear the leader. So followers tell each other.
void raft_log::lose_leader(log_update& out) {
  if (!is_follower() || heard_.leader != leader() || heard_.term != term())
    return;
  leader_lost_ = true;
  for (const auto& member : history_.newest().members) {
    if (member.id == options_.id || member.id == heard_.leader)
      continue;
    raft_envelope x;
    x.from = options_.id;
    x.to = member.id;
    x.content.kind = core_lost_leader;
    x.content.term = heard_.term;
    x.content.index = terms_.last();
    x.content.index_term = terms_.at(terms_.last());
    x.sent_at = now_;
    out.messages.push_back({member.id, encode_message(x)});
  }
  plan_election();
}

void raft_log::receive_loss(const raft_envelope& x) {
  if (find_member(x.from) == nullptr)
    return;
  losses_[x.from] = {x.content.term, x.content.index, x.content.index_term, now_};
  plan_election();
}

// There is one that is heard, or it is this node.
void raft_log::find_leader() {
  leader_lost_ = false;
  elect_at_.reset();
  vote_to_come_.reset();
}

// Who has the most entries goes first; of those that have the same, another one in every group and term.
std::array<uint64_t, 3> raft_log::claim_of(member_id id, const loss& x) const {
  constexpr uint64_t spread = 0x9E3779B97F4A7C15;
  return {x.index_term, x.index, (id ^ (x.index + heard_.term) * spread) * spread};
}

// Once a majority of the voters has lost the leader, they elect another one as soon as their promises allow it, one
// after the other, so that they do not vote against each other.
void raft_log::plan_election() {
  const auto* self = find_member(options_.id);
  if (!leader_lost_ || !is_follower() || installing_ || self == nullptr || !self->voter)
    return;
  auto own = claim_of(options_.id, {heard_.term, terms_.last(), terms_.at(terms_.last()), now_});
  size_t voters = 0;
  size_t lost = 1;
  int before = 0;
  for (const auto& member : history_.newest().members) {
    voters += member.voter ? 1 : 0;
    auto other = losses_.find(member.id);
    if (!member.voter || member.id == options_.id || other == losses_.end() || other->second.term != heard_.term ||
        other->second.at + options_.election_timeout < now_) // it may hear the leader again
      continue;
    ++lost;
    before += claim_of(member.id, other->second) > own ? 1 : 0;
  }
  if (avoids_leadership())
    before += static_cast<int>(voters);
  if (lost * 2 > voters)
    elect_at_ = std::max(now_, heard_at_ + promise()) + before * options_.election_timeout / 4;
}

void raft_log::elect(log_update& out) {
  elect_at_.reset();
  if (!is_follower() || has_lost_writes()) // its own timeout came first, or it must not lead
    return;
  if (core_last_stored(core_.get()) < terms_.last()) { // the library would wait for another timeout
    elect_at_ = now_ + options_.heartbeat / 4;
    return;
  }
  campaign(out);
}

void raft_log::campaign(log_update& out) {
  auto before = current_role();
  core_update update{};
  require(core_elect(core_.get(), time(), &update));
  collect(update, nullptr, out);
  settle(before, 0, out);
}

} // namespace overwatch
