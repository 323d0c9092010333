#include "actors/state/limits/limit_queues.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>

/// Only for earlier formats. Before `arrival_format`, each task got its turns on arrival.
namespace overwatch {

namespace {

bool has_same_rank(const limit_turn& x, const limit_turn& y) {
  return x.turn >> order_rank_shift == y.turn >> order_rank_shift;
}

} // namespace

void limit_queues::give_turns(const task_spec& spec, const seats& x, limit_place& place, const task_spec* replaced) {
  const auto rank = spec.further.get(task_rank).value_or(0);
  seats inherited;
  if (replaced != nullptr) {
    const auto& before = *places_.find(row_of(replaced->id));
    inherited = find_seats(*replaced, before);
    set_turns(inherited, before);
  }
  for (size_t i = 0; i < x.limits.size(); ++i) {
    const auto& own = x.all[i];
    const auto same = std::ranges::find_if(
      inherited.all, [&](const seat& y) { return y.reason == own.reason && y.group == own.group; });
    const auto inherits = same != inherited.all.end();
    if (x.limits[i].is_serial() || (inherits && place_in_order(same->turn.turn) == 0))
      continue;
    auto& tenant = edit_tenant(own);
    ++tenant.tasks;
    if (!inherits)
      tenant.last_turn = std::max(tenant.last_turn, edit_group(own).virtual_time) + 1;
    place.turns[i] = inherits ? same->turn.turn : ranked_order(rank, tenant.last_turn);
  }
}

// While one limit blocks a task, other tenants use up the turns of its other limits. It joins their next round, and
// does not catch up. Its position in its line stays, or the tasks behind it would all come forward.
void limit_queues::renew_turns(const seats& x, limit_place& place) {
  for (size_t i = 0; i < x.limits.size(); ++i) {
    const auto turn = place_in_order(place.turns[i]);
    const auto current = find_group(x.all[i].reason, x.all[i].group)->virtual_time;
    if (i == place.blocker || turn == 0 || turn >= current)
      continue;
    place.turns.resize(x.all.size(), x.line()->turn.turn);
    place.turns[i] += current + 1 - turn;
  }
}

// A group that offers a task has had its chance: that task has no worker, or the scheduler prefers it.
bool limit_queues::passes_older_group(const seat& x, const limit_place& place) {
  const auto& groups = queues_.find(x.reason)->groups;
  return std::ranges::any_of(groups, [&](const auto& other) {
    const auto& group = other.second;
    return group.first && group.importance == place.importance && group.first->since < place.since &&
           !(x.turn < *group.first) && (group.offered.empty() || !(group.offered.front() < *group.first)) &&
           admits_first(x.reason, other.first, group);
  });
}

std::vector<task_id> limit_queues::offered_in_front(const task_spec& spec) {
  const auto& own = seats_of(spec, *places_.find(row_of(spec.id)));
  std::vector<task_id> result;
  for (size_t i = 0; i < own.limits.size(); ++i) {
    const auto& turn = own.all[i].turn;
    for (const auto& other : find_group(own.all[i].reason, own.all[i].group)->offered)
      if (other < turn && has_same_rank(other, turn))
        result.push_back(other.id);
  }
  return result;
}

} // namespace overwatch
