#include "actors/scheduling/contenders.hpp"

#include <algorithm>

namespace overwatch {

bool contenders::by_turn::operator()(const queue& x, const queue& y) const {
  const auto& own = *x.lanes->next();
  const auto& other = *y.lanes->next();
  return std::tie(x.turn, own.arrival, own.id, x.lanes) < std::tie(y.turn, other.arrival, other.id, y.lanes);
}

void contenders::add(queue x) {
  if (x.lanes->next() != nullptr) {
    x.turn = x.lanes->turn();
    levels_[static_cast<size_t>(x.lanes->id().importance)].insert(x);
  } else if (x.lanes->awaits_page()) {
    awaiting_pages_.push_back(x);
  }
}

// Within a type, ranks are strict, and a page that may bring a more important task is waited for. So is that of an
// equal queue which starts have emptied, but not that of a backlog which is being parked or cancelled.
bool contenders::waits_for_its_type(const queue& x) const {
  if (x.of_type->size() == 1)
    return false;
  const auto& own = x.lanes->id();
  auto may_fit = [&](const tenant_lanes& other) {
    return other.sample() == nullptr || pool_for_(*x.task_type, *other.sample()) != nullptr;
  };
  auto has_better_rank = [&](const auto& entry) {
    return outranks(entry.first, own) && entry.second.next() != nullptr && may_fit(entry.second);
  };
  auto may_bring_rival = [&](const queue& y) {
    const auto other = std::pair{y.lanes->id().importance, y.lanes->id().rank};
    const auto place = std::pair{own.importance, own.rank};
    return y.of_type == x.of_type && (other < place || (other == place && y.lanes->has_started_since_page())) &&
           may_fit(*y.lanes);
  };
  return std::any_of(x.of_type->begin(), x.of_type->lower_bound({own.importance, own.rank}), has_better_rank) ||
         std::ranges::any_of(awaiting_pages_, may_bring_rival);
}

// The tenant may have an older task for this slot, behind other tenants in another queue. `x` must not overtake it.
turn_time contenders::turn_of_older_task(const level& all, const queue& x, const fleet::pool& on) const {
  const auto& own = *x.lanes->next();
  turn_time result;
  if (x.of_type->size() == 1)
    return result;
  examined_ += all.size();
  for (const auto& y : all) {
    const auto& id = y.lanes->id();
    if (y.lanes->tenants() < 2 || y.of_type != x.of_type || id.is_contested != x.lanes->id().is_contested ||
        id.rank != x.lanes->id().rank)
      continue;
    if (const auto [older, turn] = y.lanes->next_of(own.tenant);
        older != nullptr && older->is_older_than(own) && fleet::may_run_on(*older, on) && fleet::has_room(on, *older))
      result = std::max(result, turn);
  }
  return result;
}

// The first queue that `is_wanted`. A lane learns of its tenant's starts in other queues only when it comes up here.
// One with a reservation stays in front of the other lanes of its queue, because they could not use the resources, so
// its whole queue waits for its turn.
template <class Predicate>
contenders::level::iterator contenders::find(level& all, Predicate is_wanted) {
  for (auto i = all.begin(); i != all.end(); ++examined_) {
    if (!is_wanted(*i) || waits_for_its_type(*i)) {
      ++i;
      continue;
    }
    const auto* pool = pool_for(*i);
    if (pool == nullptr) {
      i = all.erase(i);
      continue;
    }
    const auto stays_in_front = pool->machine().work.reserved_for == i->lanes->next()->id;
    auto turn = turns_.turn_for_slot(i->next());
    if (!(i->turn < turn))
      turn = turn_of_older_task(all, *i, *pool);
    if (i->turn < turn) {
      auto node = all.extract(i++);
      if (!stays_in_front)
        node.value().lanes->postpone(turn);
      node.value().turn = stays_in_front ? turn : node.value().lanes->turn();
      const auto moved = all.insert(std::move(node)).position;
      i = i == all.end() || all.key_comp()(*moved, *i) ? moved : i;
    } else {
      return i;
    }
  }
  return all.end();
}

// The turn is the tenant's, so it uses the slot for the first of its tasks by `place_of` that can start and has
// risen to `needed_priority`. That task may prefer another pool, for which the same holds.
template <class Place>
contenders::level::iterator contenders::find_first_of_tenant(level& all, level::iterator chosen, double needed_priority,
                                                             Place place_of) {
  const auto own = chosen->next();
  if (all.size() == 1)
    return chosen;
  const auto& pool = *pool_for(*chosen);
  if (chosen->of_type->size() == 1 && !nodes_.affects_other_types(pool, own.task.demand.takes_resources()))
    return chosen;
  examined_ += all.size();
  const auto before = chosen;
  for (auto i = all.begin(); i != all.end(); ++i)
    if (const auto other = i->next();
        other.task.tenant == own.task.tenant && other.queue.is_contested == own.queue.is_contested &&
        i->risen <= needed_priority && place_of(other) < place_of(chosen->next()) &&
        nodes_.competes(other.task_type, other.task, pool, own.task.demand.takes_resources()) && may_start(*i))
      chosen = i;
  const auto keeps_pool = chosen == before || pool_for(*chosen) == &pool;
  return keeps_pool ? chosen : find_first_of_tenant(all, chosen, needed_priority, place_of);
}

// The priorities that wait for one of the aged task's limits. Nothing if it has had its share of such a limit.
std::optional<passed_priorities> contenders::pass_under_limits(const queue& aged, timestamp now) {
  passed_priorities result;
  for (const auto& limit : aged.lanes->next()->limits)
    for (size_t higher = 0; higher < static_cast<size_t>(aged.lanes->id().importance); ++higher) {
      auto has_limit = [&](const queue& x) { return x.lanes->next()->find_limit(limit.name) != nullptr; };
      if (std::none_of(levels_[higher].begin(), levels_[higher].end(), has_limit))
        continue;
      if (!races_.lets_aged_pass(limit, static_cast<priority>(higher), now))
        return std::nullopt;
      result.set(higher);
    }
  return result;
}

std::optional<contenders::choice> contenders::take(timestamp now) {
  level* from = nullptr;
  level::iterator chosen;
  passed_priorities passed;
  auto needed_priority = static_cast<double>(priority::background);
  for (auto& all : levels_) {
    const auto rival = find(all, [&](const queue& x) {
      if (from == nullptr)
        return true;
      const auto* pool = x.risen <= chosen->risen ? pool_for(x) : nullptr;
      return pool != nullptr &&
             nodes_.competes(*chosen->task_type, *chosen->lanes->next(), *pool,
                             x.lanes->next()->demand.takes_resources()) &&
             pass_under_limits(x, now);
    });
    if (rival == all.end())
      continue;
    if (from != nullptr) {
      const auto higher = chosen->lanes->id().importance;
      if (!fleet::lets_aged_pass(*pool_for(*rival), *chosen->task_type, higher, now))
        break;
      passed.set(static_cast<size_t>(higher));
      needed_priority = chosen->risen;
    }
    from = &all;
    chosen = rival;
  }
  if (from == nullptr)
    return std::nullopt;
  auto by_arrival = [](const start_candidate& x) { return std::pair{x.task.arrival, x.task.id}; };
  auto by_type = [&](const start_candidate& x) { return std::pair{turns_.turn_of_type(x), by_arrival(x)}; };
  const auto oldest = find_first_of_tenant(*from, chosen, needed_priority, by_arrival);
  const auto oldest_arrival = oldest->lanes->next()->arrival;
  const auto types_take_turns = from->size() > 1 && pool_for(*chosen)->is_bounded();
  const auto own =
    from->extract(types_take_turns ? find_first_of_tenant(*from, chosen, needed_priority, by_type) : oldest).value();
  return choice{own, oldest_arrival, passed, pass_under_limits(own, now).value_or(passed_priorities{})};
}

} // namespace overwatch
