#include "actors/scheduling/start_turns.hpp"

#include "actors/state/constraint_class.hpp"

#include <algorithm>
#include <limits>
#include <tuple>

namespace overwatch {

namespace {

constexpr size_t max_turn_marks = 100'000;

enum class turn_mark : uint8_t { tenant_started, queue_started, queue_passed };

// Tasks with other limits are another queue here: their starts say nothing about who gets this limit's capacity.
uint64_t turn_mark_of(turn_mark kind, const ready_queue::candidate& x) {
  stable_hash hash;
  hash.add(static_cast<uint64_t>(kind)).add(static_cast<uint64_t>(x.importance));
  if (kind == turn_mark::tenant_started)
    return hash.add(x.key.tenant).value();
  return hash.add(x.task_type).add(x.key.constraints).add(x.key.limits).value();
}

} // namespace

// A tenant that is seen for the first time goes behind those that wait, so a stream of new tenants starves nobody.
bool start_turns::goes_before(const ready_queue::candidate& x, const ready_queue::candidate& y) {
  auto last_turn = [this](const ready_queue::candidate& z) {
    return marks_.try_emplace(turn_mark_of(turn_mark::tenant_started, z), mark{starts_, starts_})
      .first->second.proposed;
  };
  const auto by_arrival = x.key.serial && y.key.serial && (x.task_type != y.task_type || x.key.limits == y.key.limits);
  if (x.key.tenant != y.key.tenant && !by_arrival)
    if (const auto own = last_turn(x), other = last_turn(y); own != other)
      return own < other;
  return std::tie(x.key.queued, x.key.id) < std::tie(y.key.queued, y.key.id);
}

bool start_turns::was_passed(const ready_queue::candidate& x) const {
  auto number_of = [&](turn_mark kind) {
    const auto i = marks_.find(turn_mark_of(kind, x));
    return i != marks_.end() ? i->second.proposed : 0;
  };
  return number_of(turn_mark::queue_passed) > number_of(turn_mark::queue_started);
}

size_t start_turns::choose(const contenders& all) {
  if (all.size() == 1)
    return 0;
  if (marks_.size() >= max_turn_marks)
    marks_.clear();
  std::optional<size_t> chosen;
  auto rank_above = std::numeric_limits<double>::max(); // the best one of the higher priorities
  for (size_t level = 0; level < priority_names.size(); ++level) {
    std::optional<size_t> first;
    auto rank = rank_above;
    for (size_t i = 0; i < all.size(); ++i) {
      if (static_cast<size_t>(all[i]->importance) != level || all[i]->rank > rank_above)
        continue;
      rank = std::min(rank, all[i]->rank);
      if (!first || goes_before(*all[i], *all[*first]))
        first = i;
    }
    rank_above = rank;
    if (!first)
      continue;
    chosen = first;
    if (was_passed(*all[*first]))
      break;
  }
  return chosen.value_or(0);
}

void start_turns::count(const contenders& all, size_t chosen) {
  if (all.size() == 1)
    return;
  const auto& own = *all[chosen];
  proposed_start start{++starts_,
                       {turn_mark_of(turn_mark::tenant_started, own), turn_mark_of(turn_mark::queue_started, own)}};
  for (const auto* other : all)
    if (other->importance < own.importance)
      start.marks.push_back(turn_mark_of(turn_mark::queue_passed, *other));
  for (const auto key : start.marks)
    marks_[key].proposed = start.number;
  proposed_[own.key.id] = std::move(start);
}

void start_turns::settle(const task_id& id, bool started) {
  const auto start = proposed_.find(id);
  if (start == proposed_.end())
    return;
  const auto number = start->second.number;
  for (const auto key : start->second.marks) {
    auto& x = marks_[key];
    if (started)
      x = {std::max(x.proposed, number), std::max(x.applied, number)};
    else if (x.proposed == number)
      x.proposed = x.applied;
  }
  proposed_.erase(start);
}

} // namespace overwatch
