#include "actors/log/snapshot_failures.hpp"

#include "messages/codec.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

// Raft messages begin with their version, which counts up from 1, and disk notices with 0xFF.
constexpr char snapshot_notice_tag = '\xFE';

struct snapshot_notice {
  member_id member = 0;
  std::string reason; ///< empty: it has caught up
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, snapshot_notice& x) {
  return f(x.member, x.reason);
}

} // namespace

void snapshot_failures::fail(member_id self, const std::string& reason, uint64_t applied, log_time now) {
  const auto pause = own_ ? std::min(2 * own_->pause, longest_pause) : first_pause;
  own_ = own_failure{applied, pause, now + pause};
  reasons_[self] = reason;
}

bool snapshot_failures::catch_up(member_id self, uint64_t applied) {
  if (!own_ || applied < own_->needed)
    return false;
  own_.reset();
  reasons_.erase(self);
  return true;
}

std::string snapshot_failures::notice(member_id self) const {
  const auto found = reasons_.find(self);
  return snapshot_notice_tag + encode(snapshot_notice{self, found == reasons_.end() ? std::string{} : found->second});
}

bool snapshot_failures::receive(std::string_view bytes) {
  if (bytes.empty() || bytes.front() != snapshot_notice_tag)
    return false;
  snapshot_notice x;
  if (!decode(bytes.substr(1), x))
    return true;
  if (x.reason.empty())
    reasons_.erase(x.member);
  else if (reasons_.size() < max_members || reasons_.contains(x.member))
    reasons_[x.member] = std::move(x.reason);
  return true;
}

} // namespace overwatch
