#include "actors/scheduling/limit_races.hpp"

#include <algorithm>
#include <deque>
#include <map>

namespace overwatch {

namespace {

constexpr size_t max_limit_shares = 10'000;

bool has_same_lane(const limit_races::entrant& x, const limit_races::entrant& y) {
  return x.task.tenant == y.task.tenant && x.task_type == y.task_type && !(x.queue < y.queue) && !(y.queue < x.queue);
}

} // namespace

// Serial limits come last, because their order is a promise.
void limit_races::put_in_order(const std::vector<entrant>& all, command_batch& entry, timestamp now) {
  auto is_alike = [&](const entrant& x) { return has_same_lane(x, all.front()); };
  if (shares_.empty() && std::ranges::all_of(all, is_alike))
    return;
  std::map<std::tuple<bool, bool, uint64_t>, entrants> by_limit;
  for (const auto& x : all)
    for (const auto& limit : x.task.limits)
      by_limit[{limit.is_serial, limit.is_rate, limit.name}].push_back(&x);
  // An aged task whose lock is owed to a higher priority yields its position to that one. So it goes last under its
  // other limits, or it would give away the share of the aged tasks that can start.
  auto may_take_locks = [&](const entrant* x) {
    auto is_owed = [&](const ready_limit& lock) {
      const auto& race = by_limit.at({lock.is_serial, lock.is_rate, lock.name});
      return lock.is_serial && std::ranges::any_of(race, [&](const entrant* y) {
               return y->queue.importance < x->queue.importance && x->risen <= y->risen &&
                      !lets_aged_pass(lock, y->queue.importance, now);
             });
    };
    return std::ranges::none_of(x->task.limits, is_owed);
  };
  std::vector<size_t> position(all.size());
  std::ranges::transform(all, position.begin(), [](const entrant& x) { return x.position; });
  auto position_of = [&](const entrant* x) -> size_t& { return position[static_cast<size_t>(x - all.data())]; };
  for (auto& [name, race] : by_limit) {
    const ready_limit limit{std::get<2>(name), std::get<0>(name), std::get<1>(name)};
    const auto& first = *race.front();
    if (std::ranges::any_of(race, [&](const entrant* x) { return !has_same_lane(*x, first); }))
      sort_by_turn(race, limit);
    else if (!shares_.contains(limit.name))
      continue;
    std::vector<size_t> taken;
    for (const auto* x : race)
      taken.push_back(position_of(x));
    std::ranges::sort(taken);
    const auto yielding = limit.is_serial ? race.end() : std::ranges::stable_partition(race, may_take_locks).begin();
    auto merged = merge_priorities({race.begin(), yielding}, limit, now);
    const auto last = merge_priorities({yielding, race.end()}, limit, now);
    merged.insert(merged.end(), last.begin(), last.end());
    for (size_t i = 0; i < merged.size(); ++i)
      position_of(merged[i]) = taken[i];
  }
  std::vector<command> commands;
  commands.reserve(all.size());
  for (const auto& x : all)
    commands.push_back(std::move(entry.commands[x.position]));
  for (size_t i = 0; i < all.size(); ++i)
    entry.commands[position[i]] = std::move(commands[i]);
  counted_.clear();
  if (shares_.size() >= max_limit_shares)
    shares_.clear();
}

// A tenant's second task comes in the second round. Its oldest one has its turn, or every second time a contested one.
void limit_races::sort_by_turn(entrants& all, const ready_limit& limit) {
  std::ranges::sort(all, [](const entrant* x, const entrant* y) {
    return std::tie(x->queue.rank, x->task.arrival, x->task.id) < std::tie(y->queue.rank, y->task.arrival, y->task.id);
  });
  if (limit.is_serial)
    return;
  std::ranges::stable_partition(all,
                                [&](const entrant* x) { return turns_.goes_early_under(x->candidate(), limit.name); });
  using round_and_turn = std::pair<size_t, turn_time>;
  std::map<std::pair<priority, uint64_t>, round_and_turn> next; // by tenant
  std::map<const entrant*, round_and_turn> place;
  for (const auto* x : all) {
    const round_and_turn first{0, turns_.turn_for_limit(x->candidate(), limit.name)};
    auto& own = next.try_emplace({x->queue.importance, x->task.tenant}, first).first->second;
    place[x] = own;
    ++own.first;
  }
  std::ranges::stable_sort(all, [&](const entrant* x, const entrant* y) {
    return std::tie(x->queue.rank, place[x]) < std::tie(y->queue.rank, place[y]);
  });
  for (const auto* x : all)
    turns_.count_for_limit(x->candidate(), limit.name);
}

// A rate has no holders: its starts are divided, however long its tasks run.
const aged_share& limit_races::share_of(const ready_limit& limit) {
  auto& share = shares_[limit.name];
  if (limit.is_rate || !counted_.insert(limit.name).second)
    return share;
  share.held = {};
  for (const auto& id : running_.ids())
    if (const auto& attempt = *running_.find(id); !attempt.finishing)
      for (const auto& own : ready_limits_of(*attempt.spec))
        share.held[static_cast<size_t>(attempt.spec->importance)] += own.name == limit.name ? 1 : 0;
  return share;
}

limit_races::entrants limit_races::merge_priorities(const entrants& sorted, const ready_limit& limit, timestamp now) {
  std::array<std::deque<const entrant*>, priority_names.size()> levels;
  for (const auto* x : sorted)
    levels[static_cast<size_t>(x->queue.importance)].push_back(x);
  std::optional<aged_share> share; // as if all of them started
  entrants result;
  while (result.size() < sorted.size()) {
    const entrant* chosen = nullptr;
    passed_priorities passed;
    for (const auto& level : levels) {
      if (level.empty() || (chosen != nullptr && level.front()->risen > chosen->risen))
        continue;
      if (chosen != nullptr) {
        if (!share) {
          share = share_of(limit);
          for (const auto* x : result)
            ++share->held[static_cast<size_t>(x->queue.importance)];
        }
        if (!share->may_pass(chosen->queue.importance, now))
          break;
        passed.set(static_cast<size_t>(chosen->queue.importance));
      }
      chosen = level.front();
    }
    const auto level = static_cast<size_t>(chosen->queue.importance);
    levels[level].pop_front();
    result.push_back(chosen);
    if (share)
      ++share->held[level];
    proposed_.emplace(chosen->task.id,
                      proposed_share{limit.name, chosen->queue.importance, passed | chosen->passed, now});
  }
  return result;
}

void limit_races::settle(const task_id& id, bool started) {
  while (const auto node = proposed_.extract(id))
    if (const auto share = shares_.find(node.mapped().limit); started && share != shares_.end())
      share->second.count_start(node.mapped().importance, node.mapped().passed, node.mapped().time);
}

} // namespace overwatch
