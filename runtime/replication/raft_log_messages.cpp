#include "actors/seams/invariant.hpp"
#include "runtime/replication/core_values.hpp"
#include "runtime/replication/raft_log.hpp"

#include <algorithm>

namespace overwatch {

log_update raft_log::receive(log_time now, std::string_view message) {
  advance(now);
  log_update out;
  raft_envelope x;
  if (!decode_message(message, x) || x.to != options_.id)
    return out;
  if (asleep_since_) {
    if (disturbs(x))
      wake_up(log_time{0}, out);
    else if (x.content.term == term() && x.content.kind != core_quiet && x.content.kind != core_short_lease &&
             x.content.kind != core_lost_leader)
      return out;
  }
  auto before = current_role();
  core_update update{};
  invariant(!(x.content.kind == core_append && leads() && x.content.term == term()), "a term has one leader");
  switch (x.content.kind) {
  case core_append:
    receive_append(x, out);
    settle(before, 0, out);
    return out;
  case core_append_result:
    if (!leads())
      return out;
    if (x.content.term == term() && find_member(x.from) != nullptr) {
      auto& contact = contacts_[x.from];
      contact.heard = now_;
      contact.promised = std::max(contact.promised, std::min(x.sent_at, now_));
      auto& sent = on_their_way_[x.from];
      while (x.content.rejected == 0 && !sent.empty() && sent.front().last <= x.content.index)
        sent.pop_front();
      // Messages come in their order: what was sent before the one that this answers has arrived, or is lost.
      for (auto& one : sent)
        one.is_under_way = one.is_under_way && one.at >= x.sent_at;
      if (contradicts_match(x))
        refill(x.from, out);
      else if (x.content.rejected == 0 && x.content.index > core_match_index(core_.get(), x.from))
        contact.matched = now_;
    }
    // A late refusal of what was accepted since: the library would go back behind it, and send no entries ever after.
    if (x.content.rejected > 0 && x.content.rejected <= core_match_index(core_.get(), x.from))
      x.content.rejected = x.content.index = 0;
    break;
  case core_vote:
    if ((!x.content.disrupt && now_ < votes_from_) || lacks_acknowledged(x.content.index_term, x.content.index))
      return out;
    // The library sticks to a leader that is silent: a voter up to twice the election timeout, a learner for ever.
    if (is_follower() && !x.content.disrupt && x.content.term >= term()) {
      if (now_ < heard_at_ + promise()) { // a refusal would cost the candidate another timeout
        vote_to_come_ = std::string{message};
        return out;
      }
      x.content.disrupt = true;
    }
    break;
  case core_vote_result:
    if (core_role_of(core_.get()) != core_candidate) // the library would read the state of a candidate all the same
      return out;
    break;
  case core_install:
    return out; // comes with a state only
  case core_elect_now:
    if (is_lone_voter()) // elects itself by its own timeout, in a new term
      return out;
    if (avoids_leadership() || has_lost_writes())
      return out;
    // The leader relies on it that what it was told of later makes an offer void.
    if (heard_.leader != x.from || heard_.term != x.content.term || x.sent_at < heard_.sent_at)
      return out;
    disrupting_in_ = x.content.term + 1;
    break;
  case core_quiet:
    receive_quiet(x, out);
    return out;
  case core_agreed_quiet:
    receive_agreement(x);
    return out;
  case core_short_lease: // all leases are short
    return out;
  case core_lost_leader:
    receive_loss(x);
    return out;
  case core_pre_vote:
    receive_pre_vote(x, message, out);
    return out;
  case core_pre_vote_granted:
    receive_grant(x, out);
    return out;
  case core_acknowledged:
    receive_acknowledged(x, out);
    return out;
  }
  require(core_receive(core_.get(), time(), &x.content, nullptr, 0, nullptr, &update));
  if (x.content.kind == core_vote && term() == x.content.term && core_voted_for(core_.get()) == x.from) {
    elect_at_.reset(); // gets its turn first
    pre_vote_.reset();
  }
  collect(update, nullptr, out);
  if (x.content.kind == core_append_result && x.content.rejected == 0 && leads())
    send_deferred(x.from, out);
  settle(before, 0, out);
  return out;
}

// The library takes entries that it had and cut off for new ones. What is committed here is in the log of every leader.
void raft_log::skip_committed(raft_envelope& x) const {
  auto& content = x.content;
  if (installing_ || content.term < term() || content.index >= reported_)
    return;
  auto covered = std::min<uint64_t>(reported_ - content.index, x.entries.size());
  for (uint64_t i = 0; i < covered; ++i) {
    auto known = terms_.at(x.entries[i].index);
    invariant(known == 0 || known == x.entries[i].term, "a leader has all that is committed");
  }
  x.entries.erase(x.entries.begin(), x.entries.begin() + static_cast<std::ptrdiff_t>(covered));
  content.index = reported_;
  content.index_term = terms_.at(reported_);
}

// The library takes the place of the first new entry for that of every configuration among the new ones, and forgets
// that a configuration is committed when the next one comes. So each configuration begins a part of its own.
void raft_log::receive_append(raft_envelope& x, log_update& out) {
  skip_committed(x);
  size_t first = 0;
  do {
    auto last = first + 1;
    while (last < x.entries.size() && x.entries[last].kind != entry_kind::configuration)
      ++last;
    last = std::min(last, x.entries.size());
    if (!receive_part(x, first, last, out))
      return;
    first = last;
  } while (first < x.entries.size());
}

// Returns whether the entries in [first, last) are in the log now.
bool raft_log::receive_part(const raft_envelope& x, size_t first, size_t last, log_update& out) {
  auto part = x.content;
  std::vector<log_append> source(x.entries.begin() + static_cast<std::ptrdiff_t>(first),
                                 x.entries.begin() + static_cast<std::ptrdiff_t>(last));
  if (first > 0) {
    part.index = x.entries[first - 1].index;
    part.index_term = x.entries[first - 1].term;
  }
  auto uncommitted = core_uncommitted_configuration(core_.get());
  if (!installing_ && !source.empty() && source.front().kind == entry_kind::configuration && uncommitted > 0 &&
      uncommitted <= part.index && terms_.at(part.index) == part.index_term)
    commit_configuration(uncommitted, out); // a leader proposes the next one only when this one is committed
  core_values values;
  std::vector<core_entry> entries(source.size());
  for (size_t i = 0; i < source.size(); ++i)
    entries[i] = i == 0 ? values.entry(source[i])
                        : core_entry{source[i].term, static_cast<core_entry_kind>(source[i].kind), {nullptr, 0}};
  core_update update{};
  require(
    core_receive(core_.get(), time(), &part, entries.data(), static_cast<unsigned>(entries.size()), nullptr, &update));
  if (core_term(core_.get()) == x.content.term && leader() == x.from) {
    auto is_other = heard_.leader != x.from || heard_.term != x.content.term;
    if (is_other)
      heard_ = {x.from, x.content.term, x.sent_at};
    heard_.sent_at = std::max(heard_.sent_at, x.sent_at);
    heard_at_ = now_;
    pre_vote_.reset();
    timeouts_ = 0;
    if (is_other || in_reach_.count(x.from) > 0)
      find_leader();
    else
      plan_election(); // it came late
  }
  collect(update, &source, out);
  return last > first && terms_.at(x.entries[last - 1].index) == x.entries[last - 1].term && !installing_;
}

void raft_log::send(const core_message& x, log_update& out) {
  if (x.kind == core_append) {
    send_append(x, out);
    return;
  }
  if (x.kind == core_install) {
    if (std::find(out.send_snapshot.begin(), out.send_snapshot.end(), x.peer) == out.send_snapshot.end())
      out.send_snapshot.push_back(x.peer);
    return;
  }
  raft_envelope envelope;
  envelope.from = options_.id;
  envelope.to = x.peer;
  envelope.content = x;
  if (x.kind == core_append_result && heard_.leader == x.peer && heard_.term == x.term)
    envelope.sent_at = heard_.sent_at;
  if (x.kind == core_vote)
    envelope.content.disrupt = x.disrupt && x.term == disrupting_in_; // the library would go on with it for ever
  if (x.kind == core_elect_now)
    offered_[x.peer] = envelope.sent_at = now_;
  out.messages.push_back({x.peer, encode_message(envelope)});
  // A log that ends with a committed entry matches that of every leader. Without this acknowledgement, a leader that
  // has missed the one of an installed snapshot would send another snapshot.
  if (x.kind == core_append_result && x.rejected > 0 && x.index > 0 && x.index == reported_ &&
      x.index == terms_.last() && x.index <= core_last_stored(core_.get())) {
    envelope.content.rejected = 0;
    out.messages.push_back({x.peer, encode_message(envelope)});
  }
}

// The last entry that follows `x.index` without a gap and may still be on its way to that member; else `x.index`.
uint64_t raft_log::on_its_way_from(const core_message& x) const {
  auto i = on_their_way_.find(x.peer);
  if (i == on_their_way_.end())
    return x.index;
  auto oldest = std::find_if(i->second.begin(), i->second.end(), [](const auto& one) { return one.is_under_way; });
  if (oldest == i->second.end() || x.index + 1 < oldest->first || x.index > i->second.back().last)
    return x.index;
  return std::min<uint64_t>(i->second.back().last, x.index + x.count);
}

// One append of the library becomes as many messages as its bytes need. The library repeats entries with every
// heartbeat until it knows how far a member is: on a slow line large ones would never come to an end. And all that is
// said behind them waits, so a heartbeat goes before them, which a link can repeat meanwhile.
void raft_log::send_append(const core_message& x, log_update& out) {
  if (x.count > 0)
    quiet_asked_.clear();
  auto anchor = x.index;
  auto after = on_its_way_from(x);
  auto last = x.index + x.count;
  // The library limits entries, not bytes, so it may be ahead of what was sent. If it has gone back, it probes.
  if (auto waiting = deferred_.extract(x.peer);
      waiting && waiting.mapped().after < x.index && waiting.mapped().after + 1 >= terms_.first())
    anchor = after = waiting.mapped().after;
  if (send_entries(x.peer, after, last, out))
    return;
  out.messages.push_back({x.peer, encode_message(append_to(x.peer, anchor))});
  if (quiet_asked_.count(x.peer) > 0) // the heartbeat wakes it
    ask_for_quiet(x.peer, out);
}

void raft_log::send_deferred(member_id to, log_update& out) {
  if (auto waiting = deferred_.extract(to); waiting && waiting.mapped().after + 1 >= terms_.first())
    send_entries(to, waiting.mapped().after, waiting.mapped().last, out);
}

// Sends the entries in (after, last] for which there is room, and defers the others. Returns whether it sent any.
bool raft_log::send_entries(member_id to, uint64_t after, uint64_t last, log_update& out) {
  constexpr size_t large_bytes = 64 * 1024;
  if (after >= last)
    return false;
  auto& sent = on_their_way_[to];
  if (!sent.empty() && sent.back().last != after)
    sent.clear();
  size_t inflight = 0;
  size_t unacknowledged = 0;
  for (const auto& one : sent) {
    inflight += one.is_under_way ? one.bytes : 0;
    unacknowledged += one.bytes;
  }
  const auto first = after;
  while (after < last && inflight < options_.max_inflight_bytes && unacknowledged < options_.max_unacknowledged_bytes) {
    auto entries = entries_to_send(after + 1, last); // none if they are not in the store yet
    size_t bytes = 0;
    for (const auto& entry : entries)
      bytes += entry.bytes.size() + 1;
    if (entries.empty() || (inflight > 0 && inflight + bytes > options_.max_inflight_bytes))
      break;
    auto envelope = append_to(to, after);
    if (bytes >= large_bytes)
      out.messages.push_back({to, encode_message(envelope)});
    envelope.entries = std::move(entries);
    out.messages.push_back({to, encode_message(envelope)});
    sent.push_back({after + 1, envelope.entries.back().index, now_, bytes});
    after = sent.back().last;
    inflight += bytes;
    unacknowledged += bytes;
  }
  if (after < last)
    deferred_[to] = {after, last};
  return after > first;
}

raft_envelope raft_log::append_to(member_id to, uint64_t after) const {
  raft_envelope x;
  x.from = options_.id;
  x.to = to;
  x.content.kind = core_append;
  x.content.term = term();
  x.content.index = after;
  x.content.index_term = terms_.at(after);
  x.content.commit = core_commit_index(core_.get());
  x.sent_at = now_;
  return x;
}

void raft_log::forget_sent(member_id id) {
  on_their_way_.erase(id);
  deferred_.erase(id);
}

std::vector<log_append> raft_log::entries_to_send(uint64_t first, uint64_t last) const {
  std::vector<log_append> result;
  if (recent_.find(first) == nullptr) {
    if (options_.read_entries && first <= core_last_stored(core_.get()))
      result = options_.read_entries(first, last, options_.max_append_bytes);
    for (size_t i = 0; i < result.size(); ++i)
      invariant(result[i].index == first + i && result[i].index <= last && result[i].term == terms_.at(first + i),
                "the store has the entries of the log");
    return result;
  }
  size_t bytes = 0;
  for (auto i = first; i <= last; ++i) {
    const auto* entry = recent_.find(i);
    invariant(entry != nullptr, "recent entries reach to the end of the log");
    bytes += entry->bytes.size();
    if (bytes > options_.max_append_bytes && !result.empty())
      break;
    result.push_back(*entry);
  }
  return result;
}

} // namespace overwatch
