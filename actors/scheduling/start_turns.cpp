#include "actors/scheduling/start_turns.hpp"

#include "actors/state/values/constraint_class.hpp"

#include <algorithm>

namespace overwatch {

namespace {

enum class turn_scope : uint8_t { arrival, capacity, limit, type };

uint64_t turn_key_of(const start_candidate& x, turn_scope scope, uint64_t name = 0) {
  const auto kind = static_cast<uint64_t>(scope) * priority_names.size() + static_cast<uint64_t>(x.queue.importance);
  return stable_hash{}.add(kind).add(name).add(x.task.tenant).value();
}

uint64_t type_hash_of(const start_candidate& x) { return stable_hash{}.add(x.task_type).value(); }

} // namespace

uint64_t queue_hash_of(const std::string& task_type, const ready_queue_id& x) {
  stable_hash hash;
  hash.add(task_type).add(static_cast<uint64_t>(x.importance)).add(uint64_t{x.rank});
  return hash.add(static_cast<uint64_t>(x.is_contested)).add(x.constraints).value();
}

const start_turns::last_start* start_turns::find(uint64_t key) const {
  for (const auto* all : {&recent_, &older_})
    if (const auto found = all->find(key); found != all->end())
      return &found->second;
  return nullptr;
}

start_turns::last_start& start_turns::edit(uint64_t key) {
  if (const auto found = recent_.find(key); found != recent_.end())
    return found->second;
  auto known = older_.extract(key);
  if (recent_.size() >= least_remembered)
    older_ = std::exchange(recent_, {});
  return known ? recent_.insert(std::move(known)).position->second : recent_[key];
}

turn_time start_turns::waits_since(const start_candidate& x) {
  auto& since = edit(turn_key_of(x, turn_scope::arrival)).applied.time;
  if (since.arrival == 0)
    since.arrival = x.task.arrival;
  return since;
}

// With another type, only an older task can have taken this one's turn. The turns under its limits count too, or it
// would take the slot from a task that wins the limit, and neither would start.
turn_time start_turns::turn_for_slot(const start_candidate& x) {
  noted_start newest{waits_since(x)};
  const auto type = type_hash_of(x);
  nodes_.capacities_needed(x.task_type, x.task, capacities_);
  for (const auto capacity : capacities_)
    if (const auto* last = find(turn_key_of(x, turn_scope::capacity, capacity)))
      if (const auto& start = last->proposed;
          newest.time < start.time && (start.type == type || start.task_arrival <= x.task.arrival))
        newest = start;
  for (const auto& limit : x.task.limits)
    if (const auto* last = find(turn_key_of(x, turn_scope::limit, limit.name)))
      if (const auto& start = last->applied; newest.time < start.time && start.task_arrival <= x.task.arrival)
        newest = start;
  if (x.queue.is_contested && !newest.was_contested && newest.time.start > 0)
    --newest.time.start; // in front of the tenant's other tasks, and still behind every earlier start
  return newest.time;
}

turn_time start_turns::turn_for_limit(const start_candidate& x, uint64_t limit) {
  const auto since = waits_since(x);
  const auto* last = find(turn_key_of(x, turn_scope::limit, limit));
  return std::max(since, last != nullptr ? last->applied.time : turn_time{});
}

bool start_turns::goes_early_under(const start_candidate& x, uint64_t limit) const {
  const auto* last = find(turn_key_of(x, turn_scope::limit, limit));
  return x.queue.is_contested && (last == nullptr || !last->applied.was_contested);
}

turn_time start_turns::turn_of_type(const start_candidate& x) const {
  const auto* last = find(turn_key_of(x, turn_scope::type, type_hash_of(x)));
  return std::max(turn_time{x.task.arrival}, last != nullptr ? last->proposed.time : turn_time{});
}

turn_time start_turns::count(const start_candidate& x, const fleet::pool& on, uint64_t oldest_arrival,
                             uint64_t newest_arrival) {
  last_ = {newest_arrival, last_.start + 2}; // see `turn_for_slot`
  const noted_start what{last_, type_hash_of(x), x.queue.is_contested ? 0 : oldest_arrival, x.queue.is_contested};
  nodes_.capacities_taken(on, x.task.demand.takes_resources(), capacities_);
  auto& start = proposed_[x.task.id] = {what, x.task.arrival, capacities_, capacities_.size()};
  for (auto& key : start.keys) {
    key = turn_key_of(x, turn_scope::capacity, key);
    edit(key).proposed = what;
  }
  if (on.is_bounded())
    edit(turn_key_of(x, turn_scope::type, what.type)).proposed = what;
  return last_;
}

void start_turns::count_for_limit(const start_candidate& x, uint64_t limit) {
  const auto found = proposed_.find(x.task.id);
  if (found == proposed_.end())
    return;
  auto& start = found->second;
  last_.start += 2;
  start.what.time = last_;
  for (size_t i = 0; i < start.capacities; ++i)
    edit(start.keys[i]).proposed = start.what;
  start.keys.push_back(turn_key_of(x, turn_scope::limit, limit));
}

void start_turns::settle(const task_id& id, bool started) {
  const auto node = proposed_.extract(id);
  if (!node)
    return;
  const auto& start = node.mapped();
  for (size_t i = 0; i < (started ? start.keys.size() : start.capacities); ++i) {
    auto& last = edit(start.keys[i]);
    if (started && last.applied.time < start.what.time) {
      last.applied = start.what;
      last.applied.task_arrival = i < start.capacities ? start.what.task_arrival : start.task_arrival;
    }
    if (last.proposed.time < last.applied.time || (!started && last.proposed.time.start == start.what.time.start))
      last.proposed = last.applied;
  }
}

} // namespace overwatch
