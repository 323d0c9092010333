#include "actors/scheduling/pool_talk.hpp"

#include <utility>

namespace overwatch {

void pool_talk::tell(const fleet::pool& to, assignment_batch x) {
  x.partition = options_.partition;
  if (x.mark.number == 0)
    x.mark = next_mark();
  x.node_limit = nodes_.limit();
  x.report |= !to.work.agreed; // it offers itself until it hears something: the question may be what it does not hear
  send_(to, std::move(x));
}

void pool_talk::ask(fleet::pool& to) {
  assignment_batch question;
  question.mark = next_mark();
  question.report = true;
  if (to.work.asked.number == 0)
    to.work.asked = question.mark;
  tell(to, std::move(question));
}

// -- log entries ---------------------------------------------------------------

message_mark pool_talk::assign(const fleet::pool& to, assignment x) {
  auto& batch = entry_[&to];
  if (batch.mark.number == 0)
    batch.mark = next_mark();
  batch.attempts.push_back(std::move(x));
  return batch.mark;
}

void pool_talk::send_entry() {
  for (auto& [pool, batch] : std::exchange(entry_, {}))
    tell(*pool, std::move(batch));
}

// -- looking after them --------------------------------------------------------

std::vector<fleet::address> pool_talk::look() {
  auto report = ++looks_ % options_.report_every == 0;
  std::vector<fleet::address> silent;
  for (const auto& [who, pool] : nodes_.server_pools()) {
    if (is_here(*pool) || pool->is_content())
      continue;
    if (report && ++pool->unanswered > options_.max_unanswered) {
      silent.push_back(who);
      continue;
    }
    assignment_batch sign;
    sign.report = report;
    tell(*pool, std::move(sign));
  }
  return silent;
}

bool pool_talk::must_look() const { return !options_.node.empty() && nodes_.waits_beyond(options_.node); }

} // namespace overwatch
