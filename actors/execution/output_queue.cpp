#include "actors/execution/output_queue.hpp"

#include <algorithm>

namespace overwatch {

void output_queue::add(const attempt_name& name, std::shared_ptr<attempt_report> report, bool ended) {
  auto [position, is_new] = positions_.try_emplace(key_of(name));
  if (is_new)
    position->second = streams_.insert(streams_.end(), {name, std::move(report)});
  position->second->ended = ended;
}

void output_queue::add_kept(const attempt_name& name, std::vector<output_command> chunks) {
  add(name, std::make_shared<attempt_report>(), true);
  for (auto& x : chunks)
    positions_.at(key_of(name))->kept.push_back(std::move(x.chunk));
}

std::optional<output_chunk> output_queue::stream::take() {
  if (kept.empty())
    return report->take_output();
  auto first = std::move(kept.front());
  kept.pop_front();
  return first;
}

std::vector<output_command> output_queue::unstored(const attempt_name& name, uint64_t limit) {
  std::vector<output_command> result;
  for (const auto& x : in_flight_)
    if (stream_key{x.id, x.attempt} == key_of(name))
      result.push_back(x);
  const auto position = positions_.find(key_of(name));
  if (position == positions_.end())
    return result;
  auto& own = *position->second;
  while (auto chunk = own.report->take_output())
    own.kept.push_back(std::move(*chunk));
  for (const auto& chunk : own.kept)
    result.push_back({name.id, name.fence.attempt, limit, false, chunk});
  return result;
}

bool output_queue::has(const attempt_name& name) const { return positions_.contains(key_of(name)); }

const std::vector<output_command>& output_queue::batch(uint64_t limit, time_point now) {
  if (!in_flight_.empty())
    return in_flight_;
  uint64_t bytes = 0;
  for (auto turns = streams_.size(); turns > 0 && bytes < batch_bytes; --turns) {
    auto& x = streams_.front();
    streams_.splice(streams_.end(), streams_, streams_.begin());
    auto chunk = x.ended || now >= x.next_at ? x.take() : std::nullopt;
    if (!chunk)
      continue;
    bytes += chunk->size.bytes;
    x.floods = chunk->end().bytes + x.report->pending_output() > limit && chunk->start.bytes >= limit / 2;
    x.sent_lines += chunk->size.lines;
    if (x.floods) // lines have 32-bit numbers: the upper half is reserved for the end of the output
      x.next_at = x.sent_lines < INT32_MAX ? now + flood_interval : time_point::max();
    in_flight_.push_back({x.name.id, x.name.fence.attempt, limit, false, std::move(*chunk)});
  }
  return in_flight_;
}

// A flooding attempt stays, with the time of its next turn.
std::vector<attempt_name> output_queue::acknowledge() {
  in_flight_.clear();
  std::vector<attempt_name> complete;
  streams_.remove_if([&](const stream& x) {
    if ((x.floods && !x.ended) || !x.kept.empty() || x.report->pending_output() > 0)
      return false;
    if (x.ended)
      complete.push_back(x.name);
    positions_.erase(key_of(x.name));
    return true;
  });
  return complete;
}

bool output_queue::has_backlog() const {
  uint64_t bytes = 0;
  return std::ranges::any_of(streams_, [&](const stream& x) {
    bytes += x.floods ? 0 : x.report->pending_output();
    return x.ended || bytes >= batch_bytes;
  });
}

} // namespace overwatch
