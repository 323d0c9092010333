#include "actors/scheduling/task_starts.hpp"

#include "actors/seams/notification.hpp"
#include "actors/state/partition_state.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

namespace overwatch {

namespace {

/// Of a small pool, too, a few tasks more than it has slots are said to wait: it may get more slots at any time.
constexpr uint32_t least_said = 16;

// A refused start has held a slot for one entry, so under a full limit only one entry in this time tries direct starts.
constexpr std::chrono::seconds crowded_pause{1};

// Of several starts that need the same name, the first in the entry gets it. `starts` have one priority.
void sort_by_arrival(const std::vector<std::pair<size_t, ready_queue::candidate>>& starts, command_batch& entry) {
  auto sorted = starts;
  auto arrival = [](const ready_queue::candidate& x) {
    return std::tuple{x.key.order >> order_rank_shift, x.key.queued, x.key.id};
  };
  std::sort(sorted.begin(), sorted.end(),
            [&](const auto& x, const auto& y) { return arrival(x.second) < arrival(y.second); });
  std::vector<command> commands;
  commands.reserve(sorted.size());
  for (const auto& [position, task] : sorted)
    commands.push_back(std::move(entry.commands[position]));
  for (size_t i = 0; i < starts.size(); ++i)
    entry.commands[starts[i].first] = std::move(commands[i]);
}

} // namespace

bool holds_up(standstill x, const std::string& task_type) {
  return x != standstill::none && (x != standstill::stopped || task_type != notification_type);
}

void task_starts::add_to(command_batch& entry, size_t limit, timestamp now, standstill still) {
  auto submits = entry.commands.size();
  awaiting_slots_.clear();
  ++round_;
  auto types = ready_.types_among(nodes_.pools_by_type());
  if (still == standstill::none)
    reserve(types, now);
  auto is_held = [&](const std::string& x) { return holds_up(still, x) || nodes_.is_paused(x); };
  types.erase(std::remove_if(types.begin(), types.end(), is_held), types.end());
  start_queued(types, entry, limit, now);
  start_submitted(entry, submits, now, still);
}

void task_starts::find_next(const std::string& task_type, timestamp now, std::vector<ready_queue::candidate>& to) {
  to.clear();
  const auto ahead = awaiting_slots_.count(task_type) == 0;
  const auto& pools = nodes_.pools_of(task_type);
  auto is_open = [&](const fleet::pool* x) { return nodes_.is_open(*x, ahead); };
  if (std::none_of(pools.begin(), pools.end(), is_open))
    return;
  const ready_queue::fits has_room = [&](const ready_key& task) {
    if (!running_.is_suspect(task.losses))
      return nodes_.free_pool(task_type, task, ahead) != nullptr;
    auto suspect = task;
    return place(task_type, suspect, now) != nullptr || (ahead && nodes_.free_pool(task_type, task, true) != nullptr);
  };
  ready_.find_contenders(task_type, now, has_room, round_, to);
}

// A start only takes capacity, so a type without a candidate stays so, and another type's candidates are checked again
// only when one of them is chosen.
void task_starts::start_queued(const std::vector<std::string>& types, command_batch& entry, size_t limit,
                               timestamp now) {
  std::vector<std::vector<ready_queue::candidate>> next(types.size());
  for (size_t i = 0; i < types.size(); ++i)
    find_next(types[i], now, next[i]);
  // By priority, with the positions of their commands.
  std::array<std::vector<std::pair<size_t, ready_queue::candidate>>, priority_names.size()> serial;
  start_turns::contenders all;
  std::vector<size_t> type_of; // of each contender
  while (entry.commands.size() < limit) {
    all.clear();
    type_of.clear();
    for (size_t i = 0; i < next.size(); ++i)
      for (const auto& x : next[i]) {
        all.push_back(&x);
        type_of.push_back(i);
      }
    if (all.empty())
      break;
    const auto chosen = turns_.choose(all);
    const auto& task_type = types[type_of[chosen]];
    auto best = *all[chosen];
    auto* pool = place(task_type, best.key, now);
    if (!pool && !best.key.demand.needs_free_slot && !running_.is_suspect(best.key.losses) &&
        awaiting_slots_.count(task_type) == 0)
      pool = nodes_.free_pool(task_type, best.key, true);
    if (pool) {
      ready_.pop(task_type, best);
      if (!running_.starts(best.key.id)) { // else its submit came twice, and it was read from the store since
        suspects_.erase(best.key.id);
        if (best.key.serial)
          serial[static_cast<size_t>(best.importance)].emplace_back(entry.commands.size(), best);
        turns_.count(all, chosen);
        start(best.key, best.importance, *pool, entry);
      }
    }
    auto& own = next[type_of[chosen]];
    find_next(task_type, now, own);
    if (pool || std::none_of(own.begin(), own.end(), [&](const auto& x) { return x.key.id == best.key.id; }))
      continue;
    own.clear(); // it could only be prefetched, and must not be
    if (awaiting_slots_.insert(task_type).second)
      find_next(task_type, now, own);
  }
  for (const auto& starts : serial)
    sort_by_arrival(starts, entry);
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

void task_starts::start(const ready_key& task, priority importance, fleet::pool& pool, command_batch& entry) {
  running_.start(task.id, pool, task.demand, importance);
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
      const auto spec = submit->task.spec;           // the vector grows below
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
        start(task, spec->importance, *pool, entry);
      if (pool && limits)
        direct_starts_[spec->id] = {*limits, now};
    }
}

// Nothing for a task without limits, or if a direct start is not worth trying. `apply` checks the limits. Under a
// serial one, an older task may be on its way into the queue and must not be overtaken.
std::optional<size_t> task_starts::slot_of_open_limits(const task_spec& spec, timestamp now) const {
  if (format_ < direct_start_format || !has_ordered_name(spec))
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
  if (const auto direct = direct_starts_.extract(id); direct && !started)
    crowded_until_[direct.mapped().first] = direct.mapped().second + crowded_pause;
}

priority_counts task_starts::waiting_for(const fleet::pool& x, timestamp now) const {
  if (!x.work.agreed || !x.live || x.host->work.draining || nodes_.is_paused(x.task_type))
    return {};
  return ready_.waiting(x.task_type, now, std::max(x.slots, least_said),
                        [&](const ready_key& task) { return fleet::may_run_on(task, x) && fleet::has_room(x, task); });
}

void task_starts::reserve(const std::vector<std::string>& types, timestamp now) {
  if (std::exchange(has_reserved_, false)) {
    for (auto& [name, node] : nodes_.nodes())
      node.work.reserved_for.reset();
    for (const auto& [who, pool] : nodes_.pools())
      pool->machine().work.reserved_for.reset();
  }
  for (const auto& task_type : types) {
    auto find_pool = [&list = nodes_.pools_of(task_type)](const ready_key& task, bool reserved_too) {
      auto i = std::find_if(list.begin(), list.end(), [&](const auto* pool) {
        const auto& host = pool->machine();
        return pool->live && !pool->host->work.draining && fleet::may_run_on(task, *pool) &&
               task.demand.memory_mb <= host.memory_mb && (reserved_too || !host.work.reserved_for);
      });
      return i == list.end() ? nullptr : *i;
    };
    auto first =
      ready_.first_with_demand(task_type, now, [&](const ready_key& x) { return find_pool(x, true) != nullptr; });
    if (!first || nodes_.is_paused(task_type)) {
      waiting_.erase(task_type);
      continue;
    }
    auto& [id, since] = waiting_.try_emplace(task_type, first->key.id, now).first->second;
    if (id != first->key.id) {
      id = first->key.id;
      since = now;
    }
    if (now - since < reserve_after_)
      continue;
    if (auto* pool = find_pool(first->key, false)) {
      pool->machine().work.reserved_for = first->key.id;
      has_reserved_ = true;
    }
  }
}

} // namespace overwatch
