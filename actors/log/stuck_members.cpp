#include "actors/log/stuck_members.hpp"

#include "messages/codec.hpp"

#include <utility>

namespace overwatch {

namespace {

// Raft messages begin with their version, which counts up from 1. The other notices begin with 0xFF and 0xFE.
constexpr char stuck_notice_tag = '\xFD';

struct stuck_notice {
  stuck_members::causes causes;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, stuck_notice& x) {
  return f(x.causes);
}

std::string_view reason_for(stuck_cause cause) {
  switch (cause) {
  case stuck_cause::silent:
    return "it is connected but does not respond to the leader. Check whether its network link is saturated, or its "
           "disk hangs";
  case stuck_cause::no_acknowledgement:
    return "it does not acknowledge new entries. Check whether its network link is saturated, or its disk hangs or is "
           "full";
  case stuck_cause::no_snapshot_progress:
    return "it needs a Raft snapshot and does not receive it. Check its disk and network";
  case stuck_cause::too_slow:
    return "the Raft log grows faster than it can receive a snapshot. Give it a faster network or disk, write less, "
           "or free disk space on the leader";
  }
  return "see the log of the leader"; // a later release has more causes
}

} // namespace

std::string explain_stuck(stuck_cause cause, uint32_t partition) {
  return "does not catch up in partition " + std::to_string(partition) + ": " + std::string{reason_for(cause)};
}

std::optional<std::string> stuck_members::publish(causes found, log_time now) {
  if (found == causes_ && (found.empty() || now - renewed_at_ < notice_interval))
    return std::nullopt;
  causes_ = std::move(found);
  renewed_at_ = now;
  return stuck_notice_tag + encode(stuck_notice{causes_});
}

bool stuck_members::receive(std::string_view bytes, log_time now) {
  if (bytes.empty() || bytes.front() != stuck_notice_tag)
    return false;
  if (stuck_notice x; decode(bytes.substr(1), x) && x.causes.size() <= max_members) {
    causes_ = std::move(x.causes);
    renewed_at_ = now;
  }
  return true;
}

void stuck_members::expire(log_time now) {
  if (now - renewed_at_ >= notice_lifetime)
    causes_.clear();
}

} // namespace overwatch
