#include "runtime/replication/raft_log.hpp"

#include <tuple>

/// Pre-vote (Raft dissertation, section 9.6): a member raises its term only after a majority has confirmed that it has
/// no leader and would accept the member's log. A member that was cut off therefore returns in the term it left.
///
/// Pre-votes change no durable state, and a grant does not depend on terms: a candidate whose term is too low learns
/// the current one from the real election. The library's own pre-vote never tells it, which can deadlock a group.
namespace overwatch {

namespace {

// A member that avoids leadership lets this many election timeouts pass. It may still have the only complete log.
constexpr unsigned timeouts_left_to_others = 2;

} // namespace

// Whether the library would ask others for votes at its timeout.
bool raft_log::would_campaign() const {
  const auto* self = find_member(options_.id);
  return !leads() && self != nullptr && self->voter && !is_lone_voter() && !installing_ &&
         core_last_stored(core_.get()) >= terms_.last();
}

void raft_log::begin_pre_vote(log_update& out) {
  auto before = current_role();
  core_postpone_election(core_.get(), time());
  note_role(before, out);
  if ((++timeouts_ <= timeouts_left_to_others && avoids_leadership()) || has_lost_writes())
    return;
  pre_vote_ = pre_vote_round{term(), now_, {options_.id}};
  raft_envelope x;
  x.from = options_.id;
  x.content.kind = core_pre_vote;
  x.content.term = term();
  x.content.index = terms_.last();
  x.content.index_term = terms_.at(terms_.last());
  x.sent_at = now_;
  for (const auto& member : history_.newest().members) {
    if (!member.voter || member.id == options_.id)
      continue;
    x.to = member.id;
    out.messages.push_back({member.id, encode_message(x)});
  }
  count_pre_votes(out);
}

// A refusal is not sent.
void raft_log::receive_pre_vote(const raft_envelope& x, std::string_view message, log_update& out) {
  auto own_log = std::pair{terms_.at(terms_.last()), terms_.last()};
  auto their_log = std::pair{x.content.index_term, x.content.index};
  if (leads() || asleep_since_ || installing_ || now_ < votes_from_ || their_log < own_log ||
      lacks_acknowledged(x.content.index_term, x.content.index))
    return;
  if (is_follower() && now_ < heard_at_ + promise()) {
    if (!vote_to_come_)
      vote_to_come_ = std::string{message};
    return;
  }
  if (std::tie(their_log, x.from) > std::tie(own_log, options_.id))
    pre_vote_.reset(); // of two members that ask each other, one yields
  raft_envelope grant;
  grant.from = options_.id;
  grant.to = x.from;
  grant.content.kind = core_pre_vote_granted;
  grant.content.term = x.content.term;
  grant.sent_at = x.sent_at;
  out.messages.push_back({x.from, encode_message(grant)});
}

void raft_log::receive_grant(const raft_envelope& x, log_update& out) {
  if (!pre_vote_ || x.content.term != pre_vote_->term || x.sent_at != pre_vote_->at)
    return;
  pre_vote_->granted.insert(x.from);
  count_pre_votes(out);
}

void raft_log::count_pre_votes(log_update& out) {
  size_t voters = 0;
  size_t granted = 0;
  for (const auto& member : history_.newest().members) {
    voters += member.voter ? 1 : 0;
    granted += member.voter ? pre_vote_->granted.count(member.id) : 0;
  }
  if (granted * 2 <= voters || pre_vote_->term != term() || !would_campaign())
    return;
  pre_vote_.reset();
  campaign(out);
}

} // namespace overwatch
