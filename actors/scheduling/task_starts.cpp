#include "actors/scheduling/task_starts.hpp"

#include "actors/seams/notification.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/tasks/ready_index.hpp"
#include "actors/state/values/constraint_class.hpp"
#include "messages/held_tasks.hpp"
#include "messages/steps.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

/// Of a small pool, too, a few tasks more than it has slots are said to wait: it may get more slots at any time.
constexpr uint32_t least_said = 16;

// So many full types are examined again in each entry, which costs less than forgetting them.
constexpr size_t few_types = 8;

// A refused start has held a slot for one entry, so under a full limit only one entry in this time tries direct starts.
constexpr std::chrono::seconds crowded_pause{1};

// A limit offers its next task only once the end of the last one is applied. If a lower priority took the slot
// meanwhile, a limited backlog would wait for one slow task before each of its own. So would the tenants of a contested
// limit, if any task from outside that limit took it.
std::vector<const attempts::attempt*> find_slots_to_keep(const std::vector<contenders::queue>& queues,
                                                         const command_batch& entry, const attempts& running,
                                                         const fleet& nodes) {
  std::vector<const attempts::attempt*> result;
  for (const auto& one : entry.commands) {
    const auto* finish = std::get_if<finish_command>(&one);
    const auto* ended = finish != nullptr ? running.find(finish->id) : nullptr;
    if (ended == nullptr || ended->reporter == nullptr || !has_ordered_name(*ended->spec))
      continue;
    const auto was_contested = (ended->state.order & contested_order_bits) != 0;
    auto competes = [&](const contenders::queue& x) {
      return nodes.competes(*x.task_type, *x.lanes->next(), *ended->reporter, true);
    };
    const auto freed = was_contested ? ready_limits_of(*ended->spec) : std::vector<ready_limit>{};
    auto has_same_limit = [&](const contenders::queue& x) {
      return std::any_of(freed.begin(), freed.end(),
                         [&](const ready_limit& y) { return x.lanes->next()->find_limit(y.name) != nullptr; });
    };
    auto may_take_slot = [&, own = ended->spec->importance](const contenders::queue& x) {
      const auto& id = x.lanes->id();
      return (id.importance < own ||
              (id.importance == own && (!was_contested || (id.is_contested && has_same_limit(x))))) &&
             competes(x);
    };
    if (std::none_of(queues.begin(), queues.end(), may_take_slot) &&
        std::any_of(queues.begin(), queues.end(), competes))
      result.push_back(ended);
  }
  return result;
}

uint64_t group_hash_of(const std::string& task_type, const ready_queue_id& queue, const ready_limit& limit) {
  return stable_hash{}.add(queue_hash_of(task_type, queue)).add(limit.name).value();
}

} // namespace

bool holds_up(standstill x, const std::string& task_type) {
  return x != standstill::none && (x != standstill::stopped || task_type != notification_type);
}

void task_starts::add_to(command_batch& entry, size_t limit, timestamp now, standstill still) {
  auto submits = entry.commands.size();
  awaiting_slots_.clear();
  probations_.advance(now);
  if (std::exchange(fleet_changes_, nodes_.changes()) != nodes_.changes())
    ready_.wake_queues();
  if (still == standstill::none)
    reserve(now);
  auto types = ready_.types_among(nodes_.types_with_slots());
  auto is_held = [&](const std::string& x) { return holds_up(still, x) || nodes_.is_paused(x); };
  types.erase(std::remove_if(types.begin(), types.end(), is_held), types.end());
  start_queued(types, entry, limit, now);
  start_submitted(entry, submits, now, still);
}

// A free slot goes before prefetching, as in `start_queued`.
fleet::pool* task_starts::pool_for(const std::string& task_type, const ready_key& task, timestamp now) {
  const auto ahead = awaiting_slots_.count(task_type) == 0;
  if (!running_.is_suspect(task.losses)) {
    auto* any = nodes_.free_pool(task_type, task, ahead);
    auto* free = any != nullptr && !nodes_.is_open(*any, false) ? nodes_.free_pool(task_type, task) : nullptr;
    return free != nullptr ? free : any;
  }
  auto suspect = task;
  auto* pool = place(task_type, suspect, now);
  return pool == nullptr && ahead ? nodes_.free_pool(task_type, task, true) : pool;
}

// Most tasks of a contested limit are parked, so a young one in front says nothing about the age of the rest. Those of
// other limits do not wait behind it.
double task_starts::risen(const contenders::queue& x, timestamp now) const {
  const auto& id = x.lanes->id();
  auto result = ready_.risen(*x.lanes, now);
  if (!id.is_contested)
    return result;
  for (const auto& limit : x.lanes->next()->limits)
    if (const auto aged = aged_groups_.find(group_hash_of(*x.task_type, id, limit));
        aged != aged_groups_.end() && now - aged->second.second <= ready_.ageing_step())
      result = std::min(result, ready_.risen(id.importance, aged->second.first, now));
  return result;
}

void task_starts::note_age(const start_candidate& x, timestamp now) {
  constexpr size_t max_aged_groups = 10'000;
  if (!x.queue.is_contested || now - x.task.queued < ready_.ageing_step())
    return;
  if (aged_groups_.size() >= max_aged_groups)
    aged_groups_.clear();
  for (const auto& limit : x.task.limits)
    aged_groups_[group_hash_of(x.task_type, x.queue, limit)] = {x.task.queued, now};
}

void task_starts::follow(const task_change& x) {
  nodes_.failures().follow(x);
  if (x.backlog_since == timestamp{} || aged_groups_.empty())
    return;
  const auto queue = ready_position_of(*x.spec, x.state.order).queue;
  for (const auto& limit : ready_limits_of(*x.spec))
    if (const auto aged = aged_groups_.find(group_hash_of(x.spec->task_type, queue, limit)); aged != aged_groups_.end())
      aged->second.first = std::max(aged->second.first, x.backlog_since);
}

void task_starts::judge_worker(const task_change& x, timestamp now) {
  const auto has_ended = x.before == task_status::running && x.state.status != task_status::running;
  const auto* attempt = has_ended ? running_.find(x.spec->id) : nullptr;
  if (attempt != nullptr && attempt->reporter != nullptr && !x.spec->further.get(rollback_of))
    probations_.note(*attempt->reporter, is_held(*x.spec) ? worker_sign::failing : attempt->sign,
                     attempt->state.started_at.value_or(now), now);
}

// Returns those whose next task has a pool. `to` gets them, and those without a task in memory.
std::vector<contenders::queue> task_starts::find_queues(const std::vector<std::string>& types, contenders& to,
                                                        timestamp now) {
  std::vector<contenders::queue> result;
  for (const auto& task_type : types) {
    const auto& pools = nodes_.pools_of(task_type);
    auto is_open = [&](const fleet::pool* x) { return nodes_.is_open(*x, true); };
    auto* all = std::any_of(pools.begin(), pools.end(), is_open) ? ready_.queues_of(task_type) : nullptr;
    ++examined_;
    if (all == nullptr && types.size() > few_types)
      nodes_.forget_if_full(task_type);
    if (all == nullptr)
      continue;
    for (auto i = all->begin(); i != all->end(); ++examined_) {
      auto& queue = i++->second;
      if (queue.next() == nullptr)
        to.add({&task_type, all, &queue});
      else if (pool_for(task_type, *queue.next(), now) != nullptr)
        result.push_back({&task_type, all, &queue});
      else if (!nodes_.has_pool_for(task_type, *queue.next()))
        ready_.set_aside(task_type, queue.id());
    }
  }
  auto differs = [&](const auto& x) { return x.lanes->id().importance != result.front().lanes->id().importance; };
  if (std::any_of(result.begin(), result.end(), differs))
    for (auto& x : result)
      x.risen = risen(x, now);
  for (const auto& x : result)
    to.add(x);
  return result;
}

// A worker with a bound frees a slot only if none of its types is prefetched. They go on only while this type is full
// and leaves a part of the bound to them.
void task_starts::await_slot(const std::string& task_type) {
  awaiting_slots_.insert(task_type);
  for (const auto* pool : nodes_.pools_of(task_type))
    if (pool->is_bounded() && (pool->work.busy < pool->real_slots() || pool->real_slots() >= pool->owner->concurrency))
      for (const auto* other : pool->owner->pools)
        awaiting_slots_.insert(other->task_type);
}

void task_starts::start_queued(const std::vector<std::string>& types, command_batch& entry, size_t limit,
                               timestamp now) {
  contenders all{nodes_, turns_, races_,
                 [&](const auto& task_type, const auto& x) { return pool_for(task_type, x, now); }};
  const auto queues = find_queues(types, all, now);
  if (queues.empty())
    return;
  const auto has_rivals = queues.size() > 1 || queues.front().lanes->tenants() > 1;
  const auto kept = find_slots_to_keep(queues, entry, running_, nodes_);
  for (const auto* x : kept)
    nodes_.take(*x->reporter, x->demand);
  std::vector<limit_races::entrant> limited;
  while (entry.commands.size() < limit) {
    const auto chosen = all.take(now);
    if (!chosen)
      break;
    const auto& from = chosen->from;
    const auto& task_type = *from.task_type;
    auto task = *from.lanes->next();
    auto* pool = place(task_type, task, now);
    if (!pool && !task.demand.needs_free_slot && !running_.is_suspect(task.losses))
      pool = nodes_.free_pool(task_type, task, true);
    if (!pool) { // it could only be prefetched, and must not be
      await_slot(task_type);
    } else if (running_.starts(task.id)) { // its submit came twice, and it was read from the store since
      from.lanes->pop({});
    } else {
      const start_candidate candidate{task_type, from.lanes->id(), task};
      from.lanes->pop(has_rivals ? turns_.count(candidate, *pool, chosen->oldest_arrival, ready_.newest_arrival())
                                 : turn_time{});
      note_age(candidate, now);
      suspects_.erase(task.id);
      start(task, *pool, chosen->passed, now, entry);
      if (!task.limits.empty())
        limited.push_back({entry.commands.size() - 1, &task_type, candidate.queue, std::move(task), from.risen,
                           chosen->passed_under_limits});
    }
    all.add(from);
  }
  for (const auto* x : kept)
    nodes_.give_back(*x->reporter, x->demand);
  examined_ += all.examined();
  races_.put_in_order(limited, entry, now);
}

// Also sets the isolation of a suspect.
fleet::pool* task_starts::place(const std::string& task_type, ready_key& task, timestamp now) {
  constexpr size_t max_suspects = 10'000; // cancelled ones are never erased
  if (!running_.is_suspect(task.losses))
    return nodes_.free_pool(task_type, task);
  task.demand.isolated = isolation::alone;
  if (auto* idle = nodes_.free_pool(task_type, task))
    return idle;
  if (suspects_.size() > max_suspects)
    suspects_.clear();
  if (now - suspects_.try_emplace(task.id, now).first->second < reserve_after_)
    return nullptr;
  task.demand.isolated = isolation::draining;
  return nodes_.free_pool(task_type, task);
}

void task_starts::start(const ready_key& task, fleet::pool& pool, passed_priorities passed, timestamp now,
                        command_batch& entry) {
  running_.start(task.id, pool, task.demand);
  nodes_.count_start(pool, task.demand.importance, passed, now);
  probations::count_start(pool, task, now);
  if (auto& reserved = pool.machine().work.reserved_for; reserved == task.id)
    reserved.reset();
  entry.commands.emplace_back(start_command{task.id, pool.host->name, pool.name});
}

// A task that is submitted while slots are free and nobody waits starts in the same log entry: its start does not cost
// another sync of the disk.
void task_starts::start_submitted(command_batch& entry, size_t submits, timestamp now, standstill still) {
  for (size_t importance = 0; importance < priority_names.size(); ++importance)
    for (size_t i = 0; i < submits; ++i) {
      const auto* submit = std::get_if<submit_command>(&entry.commands[i]);
      if (!submit || static_cast<size_t>(submit->task.spec->importance) != importance ||
          holds_up(still, submit->task.spec->task_type))
        continue;
      auto spec = submit->task.spec; // the vector grows below
      if (auto bound = nodes_.constraints().bind(*spec))
        spec = std::move(bound);
      auto copy = running_.starts_or_runs(spec->id); // any other start is refused
      auto fresh = !copy && spec->unique_key.empty() && spec->cache.key.empty();
      const auto limits = slot_of_open_limits(*spec, now);
      auto eligible = (!spec->scheduled_at || *spec->scheduled_at <= now) && spec->depends_on.empty();
      if (!fresh || (has_ordered_name(*spec) && !limits) || !eligible || !ready_.idle(*spec))
        continue;
      auto task = ready_key_of(*spec, {});
      auto* pool = nodes_.free_pool(spec->task_type, task);
      if (!pool && !task.demand.needs_free_slot && awaiting_slots_.count(spec->task_type) == 0)
        pool = nodes_.free_pool(spec->task_type, task, true);
      if (pool)
        start(task, *pool, {}, now, entry);
      if (pool && limits)
        direct_starts_[spec->id] = {*limits, now};
    }
}

// Nothing for a task without limits, or if a direct start is not worth trying. `apply` checks the limits. Under a
// serial one, an older task may be on its way into the queue and must not be overtaken.
std::optional<size_t> task_starts::slot_of_open_limits(const task_spec& spec, timestamp now) const {
  if (!has_ordered_name(spec))
    return std::nullopt;
  size_t hash = 0;
  for (const auto& limit : shared_limits_of(spec)) {
    if (limit.is_serial())
      return std::nullopt;
    hash += std::hash<std::string>{}(limit.reason);
  }
  const auto slot = hash % crowded_until_.size();
  return crowded_until_[slot] <= now ? std::optional{slot} : std::nullopt;
}

void task_starts::settle(const task_id& id, bool started) {
  turns_.settle(id, started);
  races_.settle(id, started);
  if (const auto direct = direct_starts_.extract(id); direct && !started)
    crowded_until_[direct.mapped().first] = direct.mapped().second + crowded_pause;
}

priority_counts task_starts::waiting_for(const fleet::pool& x, timestamp now) const {
  if (!x.work.agreed || !x.live || x.host->work.draining || nodes_.is_paused(x.task_type))
    return {};
  return ready_.waiting(x.task_type, now, std::max(x.slots, least_said),
                        [&](const ready_key& task) { return fleet::may_run_on(task, x) && fleet::has_room(x, task); });
}

void task_starts::reserve(timestamp now) {
  if (std::exchange(has_reserved_, false)) {
    for (auto& [name, node] : nodes_.nodes())
      node.work.reserved_for.reset();
    for (const auto& [who, pool] : nodes_.pools())
      pool->machine().work.reserved_for.reset();
  }
  for (const auto& task_type : ready_.types_with_demand()) {
    ++examined_;
    auto find_pool = [&list = nodes_.pools_of(task_type)](const ready_key& task, bool reserved_too) {
      auto i = std::find_if(list.begin(), list.end(), [&](const auto* pool) {
        const auto& host = pool->machine();
        return pool->live && !pool->host->work.draining && fleet::may_run_on(task, *pool) &&
               task.demand.memory_mb <= host.memory_mb && (reserved_too || !host.work.reserved_for);
      });
      return i == list.end() ? nullptr : *i;
    };
    auto has_pool = [&](const ready_key& x) {
      ++examined_;
      return find_pool(x, true) != nullptr;
    };
    // The queues of a type without pools are never set aside.
    const auto* first =
      nodes_.pools_of(task_type).empty() ? nullptr : ready_.first_with_demand(task_type, now, has_pool);
    if (!first || nodes_.is_paused(task_type)) {
      waiting_.erase(task_type);
      continue;
    }
    auto& [id, since] = waiting_.try_emplace(task_type, first->id, now).first->second;
    if (id != first->id) {
      id = first->id;
      since = now;
    }
    if (now - since < reserve_after_)
      continue;
    if (auto* pool = find_pool(*first, false)) {
      pool->machine().work.reserved_for = first->id;
      has_reserved_ = true;
    }
  }
}

} // namespace overwatch
