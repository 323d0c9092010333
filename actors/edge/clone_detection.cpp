#include "actors/edge/clone_detection.hpp"

#include "actors/state/documents/edge_clone.hpp"

namespace overwatch {

namespace {

constexpr uint32_t rivalries_of_a_clone = 6;
constexpr uint32_t rivalries_of_a_return = 2; // a delayed handshake of a process that has ended causes two returns
constexpr std::chrono::hours rivalries_kept_for{1};
constexpr std::chrono::minutes clone_recorded_each{1};

uint32_t rivalries_after(const edge_node_document& node, const edge_hello& hello, timestamp now) {
  const auto age = now - node.record.since;
  if (!hello.returns) // else the delayed handshakes of several restarts would add up
    return 0;
  const auto is_return = node.incarnation != 0 && hello.incarnation != node.incarnation;
  return (age < rivalries_kept_for ? node.rivalries : 0) + (is_return ? rivalries_of_a_return : 0);
}

} // namespace

bool note_refused_rival(edge_record& x, timestamp now) {
  if (x.cloned_at && now - *x.cloned_at < clone_recorded_each)
    return false;
  x.cloned_at = now;
  return true;
}

rival_verdict check_rivals(edge_node_document& node, const edge_hello& hello, timestamp now) {
  auto& record = node.record;
  const auto is_other = hello.incarnation != node.incarnation;
  if (is_other && record.online && is_cloned(record, now))
    return note_refused_rival(record, now) ? rival_verdict::record : rival_verdict::refuse;
  node.rivalries = rivalries_after(node, hello, now);
  if (node.rivalries >= rivalries_of_a_clone) {
    node.rivalries = 0;
    record.cloned_at = now;
  }
  // A node stores a welcome before the attempts that follow it, unless its disk is full.
  if (hello.epoch != node.epoch || (is_other && record.disk_full))
    node.remembers_since = now;
  node.incarnation = hello.incarnation;
  return rival_verdict::admit;
}

} // namespace overwatch
