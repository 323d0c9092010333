#include "actors/state/limits/limit_queues.hpp"

#include <utility>

/// Moves the queued tasks to the lines of `line_names_format`.
///
/// Where two sets of limits have shared an older line, the locks' indexes of tasks that wait outside them have wrong
/// entries and lack right ones. Nothing tells which, so all of these indexes are emptied and built anew from the tasks.
namespace overwatch {

namespace {

// Keys, tasks or limits. Every submit and start waits for the slice of its entry, so a slice takes a few milliseconds.
constexpr size_t rebuilt_per_entry = 100;

using rebuild_stage = line_rebuild::stage;

} // namespace

bool limit_queues::has_exact_line(const task_id& id) const {
  if (!rebuild_)
    return context_.format >= line_names_format;
  return rebuild_->at == rebuild_stage::waking ||
         (rebuild_->at == rebuild_stage::moving && row_name(id) < rebuild_->next);
}

bool limit_queues::are_locks_closed() const { return rebuild_ && rebuild_->at != rebuild_stage::waking; }

void limit_queues::expect_exact_index(bool holds, std::string_view what) const {
  invariant(holds || context_.format < line_names_format, what);
}

void limit_queues::begin_rebuild() {
  const auto away = keys::limits(context_.partition, keys::limit_table::away);
  if (!lines_.names_from({}, 1).empty() || parked_.first_in(away, keys::after_prefix(away)))
    rebuild_.emplace();
}

// Each of these three functions does at most `count` steps, and returns how many it has done.
size_t limit_queues::empty_indexes(size_t count) {
  const auto prefix = keys::limits(context_.partition, keys::limit_table::away);
  for (size_t done = 0; done < count; ++done) {
    auto key = parked_.first_in(prefix + rebuild_->next, keys::after_prefix(prefix));
    if (!key)
      return done;
    rebuild_->next = key->substr(prefix.size()) + '\0';
    const auto [reason, group] = group_in_away_key(*key);
    if (const auto* queue = queues_.find(reason); queue != nullptr && standing_of(*queue, group).away > 0) {
      auto& standing = queues_.edit(reason).standings[group];
      standing.away = 0;
      standing.first_away.reset();
    }
    parked_.erase(std::move(*key));
  }
  return count;
}

// A task keeps its arrival, and with that its position under each lock and among its tenant's tasks.
size_t limit_queues::move_to_exact_lines(size_t count, const hooks& to) {
  const auto rows = places_.names_from(rebuild_->next, count);
  for (const auto& row : rows) {
    const auto place = places_.peek(row).value_or(limit_place{});
    const auto is_at_scope = place.at == limit_place::stage::at_scope;
    const auto task = place.turns.size() > 1 || is_at_scope ? tasks_.peek(keys::read_id(row)) : std::nullopt;
    if (task)
      leave(*task->spec, false);
    rebuild_->next = row + '\0';
    if (!task)
      continue;
    join(*task->spec, place.since, !place.has_lanes);
    if (is_at_scope)
      withdraw(*task->spec, true);
    else if (place.at != limit_place::stage::elsewhere)
      to.recheck(task->spec->id);
  }
  show_rebuild_progress(rows.size());
  return rows.size();
}

size_t limit_queues::wake_limits(size_t count) {
  const auto reasons = queues_.names_from(rebuild_->next, count);
  for (const auto& reason : reasons) {
    wake(reason);
    rebuild_->next = reason + '\0';
  }
  return reasons.size();
}

void limit_queues::show_rebuild_progress(size_t moved_tasks) {
  if (!rebuild_progress_) {
    uint64_t most = 0;
    for (const auto& x : tasks_.counts())
      most += is_terminal(x.status) ? 0 : x.count;
    rebuild_progress_ =
      std::make_unique<long_work>("rebuilding the lock queues of partition " + std::to_string(context_.partition), most,
                                  long_work::effect::in_background);
  }
  rebuild_progress_->advance(moved_tasks);
}

void limit_queues::rebuild_slice(const hooks& to) {
  if (!rebuild_)
    return;
  show_rebuild_progress(0);
  auto left = rebuilt_per_entry;
  auto finishes = [&left](size_t done) { return (left -= done) > 0; };
  if (rebuild_->at == rebuild_stage::emptying && finishes(empty_indexes(left)))
    rebuild_ = {rebuild_stage::moving, {}};
  if (rebuild_->at == rebuild_stage::moving && finishes(move_to_exact_lines(left, to)))
    rebuild_ = {rebuild_stage::waking, {}};
  auto key = keys::limits(context_.partition, keys::limit_table::rebuild);
  if (rebuild_->at == rebuild_stage::waking && finishes(wake_limits(left))) {
    rebuild_.reset();
    std::exchange(rebuild_progress_, nullptr)->finish();
    context_.unwritten.erase(key_space::state, std::move(key));
  } else {
    context_.unwritten.put(key_space::state, std::move(key), encode(*rebuild_));
  }
}

} // namespace overwatch
