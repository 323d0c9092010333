#include "actors/scheduling/start_turns.hpp"

#include "actors/state/constraint_class.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr size_t max_remembered_tenants = 100'000;
constexpr size_t max_remembered_scopes = 16; // of one tenant

uint64_t turn_holder_of(const start_candidate& x) { return x.task.tenant + static_cast<uint64_t>(x.queue.importance); }

uint64_t type_hash_of(const start_candidate& x) {
  return stable_hash{}.add(turn_holder_of(x)).add(x.task_type).value();
}

} // namespace

uint64_t queue_hash_of(const std::string& task_type, const ready_queue_id& x) {
  stable_hash hash;
  hash.add(task_type).add(static_cast<uint64_t>(x.importance)).add(uint64_t{x.rank});
  return hash.add(static_cast<uint64_t>(x.is_contested)).add(x.constraints).value();
}

start_turns::last_start* start_turns::tenant::find(uint64_t scope) {
  const auto found = std::find_if(starts.begin(), starts.end(), [&](const last_start& x) { return x.scope == scope; });
  return found != starts.end() ? &*found : nullptr;
}

start_turns::tenant& start_turns::find_or_add(const start_candidate& x) {
  if (const auto known = tenants_.find(turn_holder_of(x)); known != tenants_.end())
    return known->second;
  if (tenants_.size() >= max_remembered_tenants) {
    tenants_.clear();
    forgotten_until_ = last_;
  }
  return tenants_[turn_holder_of(x)] = {std::max(turn_time{x.task.arrival}, forgotten_until_)};
}

// With another type, only an older task can have taken this one's turn. The turns under its limits count too, or it
// would take the slot from a task that wins the limit, and neither would start.
turn_time start_turns::turn_for_slot(const start_candidate& x) {
  auto& own = find_or_add(x);
  auto turn = own.since;
  if (x.queue.is_contested) {
    const auto* last = own.find(queue_hash_of(x.task_type, x.queue));
    return std::max(turn, last != nullptr ? last->proposed : turn_time{});
  }
  for (auto i = own.starts.rbegin(); i != own.starts.rend(); ++i)
    if (i->pool != nullptr && turn < i->proposed &&
        (i->pool->task_type == x.task_type || i->task_arrival <= x.task.arrival) &&
        nodes_.competes(x.task_type, x.task, *i->pool, i->took_resources))
      turn = i->proposed;
  for (const auto& limit : x.task.limits)
    if (const auto* last = own.find(limit.name); last != nullptr && last->task_arrival <= x.task.arrival)
      turn = std::max(turn, last->applied);
  return turn;
}

turn_time start_turns::turn_for_limit(const start_candidate& x, uint64_t limit) {
  auto& own = find_or_add(x);
  const auto* last = own.find(x.queue.is_contested ? queue_hash_of(x.task_type, x.queue) : limit);
  return std::max(own.since, last != nullptr ? last->applied : turn_time{});
}

turn_time start_turns::turn_of_type(const start_candidate& x) const {
  const auto last = type_starts_.find(type_hash_of(x));
  return std::max(turn_time{x.task.arrival}, last != type_starts_.end() ? last->second : turn_time{});
}

start_turns::last_start& start_turns::note(const start_candidate& x, proposed_start& start, uint64_t scope) {
  auto& own = find_or_add(x);
  auto& all = own.starts;
  auto* last = own.find(scope);
  if (last == nullptr && all.size() == max_remembered_scopes) {
    own.since = std::max(own.since, all.front().applied);
    last = &(all.front() = {scope});
  } else if (last == nullptr) {
    last = &all.emplace_back(last_start{scope});
  }
  std::rotate(last, last + 1, all.data() + all.size());
  all.back().proposed = start.time;
  start.scopes.push_back(scope);
  return all.back();
}

turn_time start_turns::count(const start_candidate& x, const fleet::pool& on, uint64_t oldest_arrival,
                             uint64_t newest_arrival) {
  const auto time = last_ = {newest_arrival, last_.start + 1};
  auto& start = proposed_[x.task.id] = {turn_holder_of(x), time, {}, x.task.arrival};
  auto& on_pool = note(x, start, std::hash<const fleet::pool*>{}(&on));
  on_pool.pool = &on;
  on_pool.took_resources = x.task.demand.takes_resources();
  on_pool.task_arrival = oldest_arrival;
  if (x.queue.is_contested)
    note(x, start, queue_hash_of(x.task_type, x.queue));
  if (type_starts_.size() >= max_remembered_tenants)
    type_starts_.clear();
  if (on.is_bounded())
    type_starts_[type_hash_of(x)] = time;
  return time;
}

void start_turns::count_for_limit(const start_candidate& x, uint64_t limit) {
  if (const auto start = proposed_.find(x.task.id); start != proposed_.end())
    note(x, start->second, limit);
}

void start_turns::settle(const task_id& id, bool started) {
  const auto node = proposed_.extract(id);
  const auto own = node ? tenants_.find(node.mapped().tenant) : tenants_.end();
  if (own == tenants_.end())
    return;
  const auto& start = node.mapped();
  for (auto& x : own->second.starts) {
    if (std::find(start.scopes.begin(), start.scopes.end(), x.scope) == start.scopes.end())
      continue;
    if (started) {
      x.task_arrival = x.pool == nullptr ? start.task_arrival : x.task_arrival;
      x.applied = std::max(x.applied, start.time);
      x.proposed = std::max(x.proposed, start.time);
    } else if (x.proposed.start == start.time.start) {
      x.proposed = x.applied;
    }
  }
}

void start_turns::forget(const fleet::pool& x) {
  auto is_there = [&](const last_start& y) { return y.pool == &x; };
  for (auto& [holder, own] : tenants_)
    own.starts.erase(std::remove_if(own.starts.begin(), own.starts.end(), is_there), own.starts.end());
}

} // namespace overwatch
