#include "runtime/replication/raft_log.hpp"

#include <algorithm>

/// Raft assumes that a member keeps what it has acknowledged. One whose disk ignores syncs, or whose virtual machine
/// was rolled back, does not, and the library would never send it those entries again.
///
/// The leader forgets that member's progress, which is always safe, and tells it what it had acknowledged. Until the
/// member has that entry again, it votes as if it had it, and does not campaign. Otherwise it could help to elect a
/// leader that lacks committed entries.
namespace overwatch {

// A late rejection is no contradiction: it answers an append from before the match index rose.
bool raft_log::contradicts_match(const raft_envelope& x) const {
  return x.content.rejected > 0 && x.content.index < core_match_index(core_.get(), x.from) &&
         x.sent_at > contacts_.at(x.from).matched;
}

void raft_log::refill(member_id id, log_update& out) {
  raft_envelope x;
  x.from = options_.id;
  x.to = id;
  x.content.kind = core_acknowledged;
  x.content.term = term();
  x.content.index = std::min(core_match_index(core_.get(), id), reported_);
  x.content.index_term = terms_.at(x.content.index);
  x.sent_at = now_;
  if (x.content.index_term > 0)
    out.messages.push_back({id, encode_message(x)});
  forget_sent(id);
  require(core_forget_progress(core_.get(), id));
}

void raft_log::receive_acknowledged(const raft_envelope& x, log_update& out) {
  const auto index = x.content.index;
  if (x.content.term != term() || installing_ || index <= reported_ || terms_.at(index) == x.content.index_term)
    return;
  lost_ = std::max(lost_, {x.content.index_term, index});
  out.lost_through = index;
}

// Whether a log that ends with this entry lacks what this member has lost.
bool raft_log::lacks_acknowledged(uint64_t last_term, uint64_t last_index) const {
  return std::pair{last_term, last_index} < lost_;
}

} // namespace overwatch
