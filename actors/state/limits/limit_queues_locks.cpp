#include "actors/state/limits/limit_queues.hpp"
#include "actors/state/values/line_name.hpp"
#include "actors/state/values/lock_fields.hpp"
#include "actors/state/values/ready_position.hpp"
#include "actors/state/values/wait_reason.hpp"
#include "messages/lock_order.hpp"
#include "messages/settlement.hpp"
#include "messages/steps.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

/// The order of arrival under a lock, across its groups; since `lock_order_format`.
namespace overwatch {

namespace {

constexpr size_t max_passed_lines = 100;    // of one group, that are left out; the next one keeps its place
constexpr size_t max_parked_fronts = 1'000; // in one log entry, for their paused tenants
constexpr size_t max_followed = 100;        // ancestors or fronts; beyond them, a deadlock is assumed to be possible
constexpr size_t converted_per_entry = 1'000;

std::optional<limit_turn> oldest_in(const limit_group& x) {
  return x.offered.empty() || (x.first && *x.first < x.offered.front()) ? x.first : x.offered.front();
}

bool is_retry(const std::optional<limit_turn>& x) { return x && x->is_of_retry(); }

} // namespace

const limit_standing& limit_queues::standing_of(const limit_queue& queue, uint64_t group) {
  static const limit_standing none;
  const auto found = queue.standings.find(group);
  return found != queue.standings.end() ? found->second : none;
}

// -- tasks that wait outside their lock ------------------------------------------

// Without a turn, it is the prefix of the group's keys.
std::string limit_queues::away_key_of(const std::string& reason, uint64_t group, const limit_turn* turn) const {
  auto key = keys::limits(context_.partition, keys::limit_table::away);
  keys::append_u16(key, static_cast<uint16_t>(reason.size()));
  key += reason;
  keys::append_u64(key, group);
  if (turn != nullptr)
    append_turn(key, *turn);
  return key;
}

std::pair<std::string, uint64_t> limit_queues::group_in_away_key(std::string_view key) const {
  const limit_turn any;
  const auto first = away_key_of({}, 0, nullptr).size() - sizeof(uint64_t);
  const auto size = key.size() - away_key_of({}, 0, &any).size();
  return {std::string{key.substr(first, size)}, keys::read_u64(key.substr(first + size))};
}

std::optional<limit_turn> limit_queues::next_away(const std::string& reason, uint64_t group,
                                                  const limit_turn& after) const {
  const auto last = keys::after_prefix(away_key_of(reason, group, nullptr));
  const auto key = parked_.first_in(away_key_of(reason, group, &after) + '\0', last);
  return key ? std::optional{turn_in_key(*key)} : std::nullopt;
}

void limit_queues::set_away(const seats& x, const limit_turn& turn, bool is_away) {
  if (context_.format >= line_names_format && !has_exact_line(x.all.front().turn.id))
    return; // the task enters the indexes when it moves to its line
  for (size_t i = 0; i < x.limits.size(); ++i) {
    if (!x.limits[i].is_serial())
      continue;
    const auto& lock = x.all[i];
    auto& own = queues_.edit(lock.reason).standings[lock.group];
    if (is_away) {
      parked_.insert(away_key_of(lock.reason, lock.group, &turn));
      if (own.away++ == 0 || !own.first_away || turn < *own.first_away)
        own.first_away = turn;
    } else {
      expect_exact_index(own.first_away.has_value(), "a lock knows the tasks that wait outside it");
      parked_.erase(away_key_of(lock.reason, lock.group, &turn));
      own.away = own.first_away ? own.away - 1 : 0;
      if (own.away == 0)
        own.first_away.reset();
      else if (own.first_away->id == turn.id)
        own.first_away = next_away(lock.reason, lock.group, turn);
    }
    wake(lock.reason);
  }
}

// The tasks of a line have the same locks, so its oldest one stands for all of them. This is idempotent.
void limit_queues::update_line_at_locks(const seats& x) {
  const auto* line = x.line();
  if (context_.format < lock_order_format || line == nullptr ||
      std::ranges::none_of(x.limits, [](const shared_limit& y) { return y.is_serial(); }))
    return;
  const auto oldest = oldest_in(edit_group(*line));
  const auto before = std::exchange(lines_.edit(line->reason).standings[line->group].first_away, oldest);
  if (before && oldest && before->id == oldest->id)
    return;
  if (before)
    set_away(x, *before, false);
  if (oldest)
    set_away(x, *oldest, true);
}

void limit_queues::wake_locks(const seats& x) {
  for (const auto& limit : x.limits)
    if (limit.is_serial() && context_.format >= lock_order_format)
      wake(limit.reason);
}

// -- fronts --------------------------------------------------------------------

limit_queues::other_limits limit_queues::other_limits_of(const task_id& id, const std::string& except) const {
  other_limits unshared;
  auto& read = read_limits_ ? (*read_limits_)[id] : unshared;
  if (read.all.empty()) {
    const auto task = tasks_.peek(id);
    expect_exact_index(task.has_value(), "a task that waits for a lock exists");
    if (task)
      read = {shared_limits_of(*task->spec), keeps_order(*task->spec),
              task->spec->further.get(precedes_all_until).value_or({})};
  }
  other_limits result{{}, read.keeps_order, read.precedes_all_until};
  std::ranges::copy_if(read.all, std::back_inserter(result.all),
                       [&](const shared_limit& x) { return x.reason != except; });
  return result;
}

// The earliest time at which a task that waits away from this lock can be left out for a `long_lock_hold`. Nothing
// wakes this lock when another one gets a holder, so a free one counts as if it were taken now.
std::optional<timestamp> limit_queues::time_to_step_aside(const other_limits& x) const {
  if (x.keeps_order)
    return std::nullopt;
  std::optional<timestamp> result;
  for (const auto& other : x.all)
    if (other.is_serial())
      result = std::min(result.value_or(timestamp::max()), context_.now() + usage_.until_long_hold(other.reason));
  return result;
}

// A front that is parked here or offered moves to its paused limit by itself, and is away from then on.
limit_queues::lock_fronts limit_queues::fronts_of(const std::string& reason, const limit_queue& queue,
                                                  bool of_descendants, std::optional<priority> only) const {
  lock_fronts result;
  if (context_.format < lock_order_format || is_line_name(reason) || are_locks_closed())
    return result;
  auto is_left_out = [&](const task_id& id) {
    const auto others = other_limits_of(id, reason);
    if (const auto time = time_to_step_aside(others); time && *time <= context_.now())
      return true;
    return std::ranges::any_of(others.all, [&](const shared_limit& x) {
      return usage_.is_paused(x.reason) || (of_descendants && x.is_serial() && kept_.contains(x.reason));
    });
  };
  for (const auto& [hash, group] : queue.groups) {
    const auto& standing = standing_of(queue, hash);
    const auto is_wanted =
      !only || group.importance == *only || is_retry(oldest_in(group)) || is_retry(standing.first_away);
    if (!group.is_serial() || !is_wanted || (of_descendants && !standing.has_descendants) ||
        watches_.steps_aside(standing.watched_class))
      continue;
    auto& front = result[static_cast<size_t>(group.importance)];
    auto is_older = [&](const std::optional<limit_turn>& x) { return x && (!front || *x < front->turn); };
    if (const auto here = oldest_in(group); is_older(here))
      front = {*here, hash, false};
    auto away = standing.first_away;
    size_t passed = 0;
    for (; passed < max_passed_lines && is_older(away) && is_left_out(away->id); ++passed)
      away = next_away(reason, hash, *away);
    if (is_older(away) && (!of_descendants || passed < max_passed_lines))
      front = {*away, hash, true};
  }
  const auto own = result;
  for (size_t level = 0; level < own.size(); ++level) {
    const auto& retry = own[level];
    if (!retry || !retry->turn.is_of_retry())
      continue;
    const auto precedes_all = context_.format < kept_arrival_format || end_of_precedence(reason, retry->turn);
    for (auto& front : result | std::views::drop(precedes_all ? 0 : level))
      if (!front || retry->turn < front->turn)
        front = retry;
  }
  return result;
}

// By the cluster's clock. Nothing if the retry no longer precedes the higher priorities.
std::optional<timestamp> limit_queues::end_of_precedence(const std::string& reason, const limit_turn& retry) const {
  const auto until = other_limits_of(retry.id, reason).precedes_all_until;
  return until > context_.steady_now() ? std::optional{until + context_.clock().offset} : std::nullopt;
}

bool limit_queues::is_behind_front(const std::string& reason, uint64_t hash, const limit_group& group,
                                   const limit_turn& turn, const lock_fronts* known) {
  if (!group.is_serial())
    return false;
  const auto& queue = *table_of(reason).find(reason);
  if (are_locks_closed()) // the front is unknown, unless the lock has no other task
    return !is_line_name(reason) && (group.tasks > 1 || queue.groups.size() > 1);
  const auto level = static_cast<size_t>(group.importance);
  auto front = known != nullptr ? (*known)[level] : fronts_of(reason, queue, false, group.importance)[level];
  if (front && front->turn < turn && standing_of(queue, hash).has_descendants &&
      waits_for_kept_lock(reason, *front, level))
    front = fronts_of(reason, queue, true, group.importance)[level];
  return front && front->turn < turn;
}

bool limit_queues::is_behind_front(const seat& x) {
  return is_behind_front(x.reason, x.group, *find_group(x.reason, x.group), x.turn);
}

// A front that holds up another task must step aside as soon as it cannot run. An offered task needs no watch for the
// sake of its own group, which fits the same workers.
void limit_queues::watch_fronts(const std::string& reason, bool of_descendants, size_t& parked_for_tenants,
                                const hooks& to) {
  const auto* queue = context_.format >= lock_order_format ? table_of(reason).find(reason) : nullptr;
  if (queue == nullptr)
    return;
  task_id previous;
  for (const auto& [level, front] : fronts_of(reason, *queue, of_descendants) | std::views::enumerate) {
    if (!front || std::exchange(previous, front->turn.id) == front->turn.id) // a retry is the front of lower ones too
      continue;
    const auto importance = static_cast<priority>(level);
    auto is_held_up = [&](const auto& x) {
      const auto& group = x.second;
      const auto waiting = group.first ? group.first : oldest_in(group);
      return waiting && front->turn < *waiting && group.is_serial() &&
             (front->turn.is_of_retry() ? group.importance >= importance : group.importance == importance) &&
             (front->is_away || x.first != front->group);
    };
    if (std::ranges::none_of(queue->groups, is_held_up))
      continue;
    const auto id = front->turn.id;
    auto watched = standing_of(*queue, front->group).watched_class;
    if (watched == 0) {
      const auto task = tasks_.peek(id);
      expect_exact_index(task.has_value(), "the front of a lock exists");
      if (!task)
        continue;
      watched = watches_.add(reason, front->group, *task->spec);
      queues_.edit(reason).standings[front->group].watched_class = watched;
    }
    if (watches_.steps_aside(watched))
      wake(reason); // it has another front now
    else if (to.has_paused_tenant(id) && ++parked_for_tenants <= max_parked_fronts)
      to.park_for_tenant(id);
    else if (to.has_paused_tenant(id))
      watches_.wake(watched);
  }
}

// -- descendants of tasks that keep a lock ---------------------------------------

// True if the task has `borrowed_names`, or needs a lock and has an ancestor with `keep_locks`. An ancestor in another
// partition has no lock, but one of its own ancestors may.
bool limit_queues::passes_for_kept_locks(const task_spec& spec) const {
  if (spec.further.get(borrowed_names))
    return true;
  auto parent = spec.further.get(parent_task);
  if (!parent || context_.format < lock_order_format || locks_of(spec).empty())
    return false;
  for (size_t followed = 0; parent && followed < max_followed && !context_.is_remote(*parent); ++followed) {
    const auto task = tasks_.peek(*parent);
    if (!task || is_terminal(task->state.status))
      return false;
    if (keeps_locks(*task->spec))
      return true;
    parent = task->spec->further.get(parent_task);
  }
  return parent.has_value();
}

// True if the front needs a kept lock, or is behind another front for which that holds. A descendant passes the latter.
bool limit_queues::waits_for_kept_lock(const std::string& reason, const lock_front& first, size_t level) {
  std::vector<std::pair<std::string, lock_front>> open{{reason, first}};
  std::set<task_id> seen;
  while (!open.empty() && seen.size() < max_followed) {
    const auto [lock, front] = std::move(open.back());
    open.pop_back();
    if (!front.is_away || !seen.insert(front.turn.id).second)
      continue;
    const auto is_descendant = standing_of(*queues_.find(lock), front.group).has_descendants;
    for (const auto& other : other_limits_of(front.turn.id, lock).all) {
      if (!other.is_serial())
        continue;
      if (kept_.contains(other.reason))
        return true;
      if (is_descendant)
        continue;
      const auto* queue = queues_.find(other.reason);
      expect_exact_index(queue != nullptr, "each limit of a waiting task has a queue");
      if (queue == nullptr)
        continue;
      const auto next = fronts_of(other.reason, *queue, false, static_cast<priority>(level))[level];
      if (next && next->turn < front.turn)
        open.emplace_back(other.reason, *next);
    }
  }
  return !open.empty();
}

// Nothing wakes a lock when `waits_for_kept_lock` becomes true, because the cause can be several locks away.
timestamp limit_queues::next_look_at_front(const limit_turn& descendant) const {
  using std::chrono::seconds;
  const auto waited = std::chrono::duration_cast<seconds>(context_.steady_now() - descendant.since);
  return context_.now() + std::clamp(waited / 4, seconds{1}, seconds{30});
}

// -- tasks of earlier formats ------------------------------------------------------

// The locks get to know their descendants and the tasks that wait outside them. Contested tasks leave the ready queues
// of their limits.
void limit_queues::convert_slice(const hooks& to) {
  if (!unconverted_)
    return;
  const auto rows = places_.names_from(*unconverted_, converted_per_entry);
  for (const auto& row : rows) {
    const auto place = *places_.peek(row);
    const auto task = tasks_.peek(keys::read_id(row));
    if (!task)
      continue;
    const auto& spec = *task->spec;
    if (place.at == limit_place::stage::parked && place.turns.size() > 1)
      update_line_at_locks(seats_of(spec, place));
    else if (place.at == limit_place::stage::offered && (task->state.order & older_contested_bit) != 0)
      to.mark_contested(spec.id);
    if (!place.is_descendant && passes_for_kept_locks(spec)) {
      leave(spec, false);
      join(spec, place.since, !place.has_lanes);
      recheck(spec.id);
    }
    if (wait_of(task->state).cause == wait_cause::snapshot)
      withdraw(spec, true);
  }
  auto key = keys::limits(context_.partition, keys::limit_table::conversion);
  if (rows.size() < converted_per_entry) {
    unconverted_.reset();
    context_.unwritten.erase(key_space::state, std::move(key));
  } else {
    unconverted_ = rows.back() + '\0';
    context_.unwritten.put(key_space::state, std::move(key), *unconverted_);
  }
}

} // namespace overwatch
