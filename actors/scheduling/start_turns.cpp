#include "actors/scheduling/start_turns.hpp"

#include "actors/state/constraint_class.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr size_t max_remembered_tenants = 100'000;
constexpr size_t max_remembered_scopes = 16; // of one tenant

uint64_t turn_holder_of(const start_candidate& x) { return x.task.tenant + static_cast<uint64_t>(x.queue.importance); }

} // namespace

uint64_t queue_hash_of(const std::string& task_type, const ready_queue_id& x) {
  stable_hash hash;
  hash.add(task_type).add(static_cast<uint64_t>(x.importance)).add(uint64_t{x.rank});
  return hash.add(static_cast<uint64_t>(x.is_contested)).add(x.constraints).value();
}

const start_turns::last_start* start_turns::find(const start_candidate& x, uint64_t scope) const {
  const auto own = tenants_.find(turn_holder_of(x));
  if (own == tenants_.end())
    return nullptr;
  const auto found =
    std::find_if(own->second.begin(), own->second.end(), [&](const last_start& y) { return y.scope == scope; });
  return found != own->second.end() ? &*found : nullptr;
}

// With another type, only an older task can have taken this one's turn.
turn_time start_turns::turn_for_slot(const start_candidate& x, turn_time since) const {
  if (since.start == 0)
    since = std::max(since, forgotten_until_);
  if (x.queue.is_contested) {
    const auto* own = find(x, queue_hash_of(x.task_type, x.queue));
    return own != nullptr ? std::max(since, own->proposed) : since;
  }
  if (const auto own = tenants_.find(turn_holder_of(x)); own != tenants_.end())
    for (auto i = own->second.rbegin(); i != own->second.rend(); ++i)
      if (i->pool != nullptr && since < i->proposed &&
          (i->pool->task_type == x.task_type || i->task_arrival <= x.task.arrival) &&
          nodes_.competes(x.task_type, x.task, *i->pool, i->took_resources))
        since = i->proposed;
  return since;
}

turn_time start_turns::turn_for_limit(const start_candidate& x, uint64_t limit) const {
  const auto* own = find(x, x.queue.is_contested ? queue_hash_of(x.task_type, x.queue) : limit);
  return std::max({turn_time{x.task.waits_since}, forgotten_until_, own != nullptr ? own->applied : turn_time{}});
}

start_turns::last_start& start_turns::note(proposed_start& start, uint64_t scope) {
  auto& all = tenants_[start.tenant];
  auto own = std::find_if(all.begin(), all.end(), [&](const last_start& y) { return y.scope == scope; });
  if (own == all.end() && all.size() == max_remembered_scopes)
    *(own = all.begin()) = {scope};
  else if (own == all.end())
    own = all.insert(own, {scope});
  std::rotate(own, std::next(own), all.end());
  all.back().proposed = start.time;
  start.scopes.push_back(scope);
  return all.back();
}

turn_time start_turns::count(const start_candidate& x, const fleet::pool& on, uint64_t newest_arrival) {
  const auto time = last_ = {newest_arrival, last_.start + 1};
  if (tenants_.size() >= max_remembered_tenants) {
    tenants_.clear();
    forgotten_until_ = time;
  }
  auto& start = proposed_[x.task.id] = {turn_holder_of(x), time};
  auto& on_pool = note(start, std::hash<const fleet::pool*>{}(&on));
  on_pool.pool = &on;
  on_pool.took_resources = x.task.demand.takes_resources();
  on_pool.task_arrival = x.task.arrival;
  if (x.queue.is_contested)
    note(start, queue_hash_of(x.task_type, x.queue));
  return time;
}

void start_turns::count_for_limit(const start_candidate& x, uint64_t limit) {
  if (const auto start = proposed_.find(x.task.id); start != proposed_.end())
    note(start->second, limit);
}

void start_turns::settle(const task_id& id, bool started) {
  const auto node = proposed_.extract(id);
  const auto own = node ? tenants_.find(node.mapped().tenant) : tenants_.end();
  if (own == tenants_.end())
    return;
  const auto& start = node.mapped();
  for (auto& x : own->second) {
    if (std::find(start.scopes.begin(), start.scopes.end(), x.scope) == start.scopes.end())
      continue;
    if (started) {
      x.applied = std::max(x.applied, start.time);
      x.proposed = std::max(x.proposed, start.time);
    } else if (x.proposed.start == start.time.start) {
      x.proposed = x.applied;
    }
  }
}

void start_turns::forget(const fleet::pool& x) {
  for (auto& [tenant, all] : tenants_)
    all.erase(std::remove_if(all.begin(), all.end(), [&](const last_start& y) { return y.pool == &x; }), all.end());
}

} // namespace overwatch
