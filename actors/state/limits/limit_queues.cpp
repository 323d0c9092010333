#include "actors/state/limits/limit_queues.hpp"

#include "actors/state/values/constraint_class.hpp"
#include "actors/state/values/line_name.hpp"
#include "messages/lock_order.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace overwatch {

namespace {

using limit_stage = limit_place::stage;

size_t offered_before(const limit_group& group, const limit_turn& turn) {
  return static_cast<size_t>(std::ranges::lower_bound(group.offered, turn, std::less{}) - group.offered.begin());
}

} // namespace

const size_t limit_queues::max_offered_while_narrow = 8;
const size_t limit_queues::max_line_leaders = 32;

limit_queues::limit_queues(partition_context& context, const task_table& tasks, limit_usage& usage,
                           const parked_counts& older, const kept_locks& kept)
  : context_{context}, tasks_{tasks}, usage_{usage}, older_{older}, kept_{kept},
    unconverted_{context.base.get(key_space::state, keys::limits(context.partition, keys::limit_table::conversion))},
    rebuild_{read_stored<line_rebuild>(context.base, keys::limits(context.partition, keys::limit_table::rebuild),
                                       "the position of the lines' rebuild is readable")} {}

// -- groups --------------------------------------------------------------------

// They stay the same from `join` to `leave`, except for what `set_turns` sets.
limit_queues::seats limit_queues::find_seats(const task_spec& spec, const limit_place& place) const {
  seats result{shared_limits_of(spec), {}};
  stable_hash common;
  common.add(spec.task_type).add(static_cast<uint64_t>(place.importance)).add(constraint_class_of(spec));
  line_identity line{{}, place.has_lanes, keeps_order(spec)};
  for (const auto& x : result.limits) {
    auto group = stable_hash{common}.add(x.limit).add(static_cast<uint64_t>(x.per.count()));
    if (place.is_descendant && x.is_serial())
      group.add(uint64_t{1});
    result.all.emplace_back(x.reason, group.value(), spec);
    if (result.limits.size() > 1)
      line.limits.push_back({x.reason, group.value()});
  }
  if (!line.limits.empty())
    result.all.emplace_back(has_exact_line(spec.id) ? line_name_of(std::move(line)) : older_line_name_of(line),
                            common.value(), spec);
  return result;
}

void limit_queues::set_turns(seats& x, const limit_place& place) {
  const auto& turns = place.turns;
  invariant(x.limits.size() <= turns.size(), "a task has one turn for each of its limits");
  auto line_has_lanes = place.has_lanes;
  for (size_t i = 0; i < x.all.size(); ++i) {
    auto& own = x.all[i];
    own.turn.turn = i < turns.size() ? turns[i] : *std::ranges::min_element(turns);
    own.turn.since = place.since;
    if (&own == x.line()) {
      own.has_lane = line_has_lanes;
    } else {
      own.has_lane = place.has_lanes && !place.has_left_lanes && !x.limits[i].is_serial();
      line_has_lanes = line_has_lanes && !x.limits[i].is_serial();
    }
  }
}

limit_queues::seats& limit_queues::seats_of(const task_spec& spec, const limit_place& place) {
  if (last_seats_.all.empty() || last_seats_.all.front().turn.id != spec.id)
    last_seats_ = find_seats(spec, place);
  set_turns(last_seats_, place);
  return last_seats_;
}

const std::string& limit_queues::row_of(const task_id& id) {
  last_row_.clear();
  keys::append_id(last_row_, id);
  return last_row_;
}

stored_table<limit_queue>& limit_queues::table_of(const std::string& reason) {
  return is_line_name(reason) ? lines_ : queues_;
}

const limit_group* limit_queues::find_group(const std::string& reason, uint64_t group) {
  const auto* queue = table_of(reason).find(reason);
  if (!queue)
    return nullptr;
  const auto i = queue->groups.find(group);
  return i != queue->groups.end() ? &i->second : nullptr;
}

limit_group& limit_queues::edit_group(const seat& x) {
  auto& groups = table_of(x.reason).edit(x.reason).groups;
  const auto i = groups.find(x.group);
  invariant(i != groups.end(), "a task that has joined a limit has a group there");
  return i->second;
}

// A line is a limit of one parked task.
limit_usage::capacity limit_queues::capacity_of(const std::string& reason, const limit_group& group) {
  if (is_line_name(reason))
    return {1};
  if (older_.has(reason) || yields_to_reservation(reason, group))
    return {};
  return usage_.capacity_of({reason, group.limit, group.per});
}

bool limit_queues::yields_to_reservation(const std::string& reason, const limit_group& group) {
  const auto* queue = queues_.find(reason);
  if (!queue || !queue->reserved_by)
    return false;
  const auto* owner = find_group(reason, *queue->reserved_by);
  invariant(owner != nullptr && owner->first && owner->offered.empty(), "a key is reserved for a parked task");
  return !group.has_numbers_of(*owner) &&
         (group.importance != priority::critical || owner->importance == priority::critical) &&
         !is_behind_front(reason, *queue->reserved_by, *owner, *owner->first);
}

void limit_queues::reserve_for_overtaken(const task_spec& spec) {
  const auto& own = seats_of(spec, *places_.find(row_of(spec.id)));
  for (size_t i = 0; i < own.limits.size(); ++i) {
    const auto& x = own.all[i];
    auto& queue = queues_.edit(x.reason);
    if (queue.reserved_by)
      continue;
    const auto& passing = edit_group(x);
    const limit_group* oldest = nullptr;
    for (const auto& [hash, group] : queue.groups) {
      if (!group.first || !group.offered.empty() || group.has_numbers_of(passing) ||
          (oldest && oldest->first->since <= group.first->since))
        continue;
      const auto is_overtaken = group.first->since < x.turn.since || group.importance < passing.importance;
      const auto is_full =
        context_.format >= arrival_format && usage_.is_filled_by_its_own({x.reason, group.limit, group.per});
      if (is_overtaken && !is_full && capacity_of(x.reason, group).free == 0) {
        oldest = &group;
        queue.reserved_by = hash;
      }
    }
  }
}

void limit_queues::end_reservation(const seat& x) {
  if (auto& queue = table_of(x.reason).edit(x.reason); queue.reserved_by == x.group) {
    queue.reserved_by.reset();
    wake(x.reason);
  }
}

bool limit_queues::has_room(const std::string& reason, uint64_t hash, const limit_group& group, const limit_turn& turn,
                            bool is_first_of_tenant) {
  const auto free = std::min(capacity_of(reason, group).free, max_offered);
  return offered_before(group, turn) < free ||
         (free > 0 && is_first_of_tenant &&
          group.offered.size() < room_for_tenants(reason, hash, missed_rounds(group, turn) > 0));
}

bool limit_queues::has_room(const seat& x) {
  return has_room(x.reason, x.group, *find_group(x.reason, x.group), x.turn, is_tenants_first(x));
}

bool limit_queues::admits_first(const std::string& reason, uint64_t hash, const limit_group& group,
                                const lock_fronts* known) {
  return group.first && has_room(reason, hash, group, *group.first, is_tenants_first(*group.first)) &&
         !is_behind_front(reason, hash, group, *group.first, known);
}

void limit_queues::offer(const seat& x) {
  end_reservation(x);
  spend_surplus(x);
  auto& group = edit_group(x);
  group.offered.insert(group.offered.begin() + static_cast<ptrdiff_t>(offered_before(group, x.turn)), x.turn);
  count_offer(x, true);
  if (context_.format >= lock_order_format && group.is_serial() && table_of(x.reason).find(x.reason)->groups.size() > 1)
    wake(x.reason); // for `watch_fronts`
  // The scheduler goes by tenants' turns, so it must not have a younger task of a serial limit as well.
  if (!is_line_name(x.reason) && group.is_serial())
    for (size_t i = capacity_of(x.reason, group).free; i < group.offered.size(); ++i)
      rechecks_.push_back(group.offered[i].id);
}

void limit_queues::retract(const seat& x) {
  auto& group = edit_group(x);
  const auto position = offered_before(group, x.turn);
  invariant(position < group.offered.size() && group.offered[position].id == x.turn.id,
            "an offered task is in the list of its group");
  group.offered.erase(group.offered.begin() + static_cast<ptrdiff_t>(position));
  count_offer(x, false);
  wake(x.reason);
}

// `settle` moves a task only to a limit that blocks it, and goes on by itself with the group that the task leaves.
void limit_queues::park(const seat& x) {
  (settling_ ? timed_ : woken_).insert(x.reason);
  if (x.has_lane) {
    park_in_lane(x);
    return;
  }
  auto& group = edit_group(x);
  parked_.insert(key_of(x, x.turn));
  if (!group.first || x.turn < *group.first)
    group.first = x.turn;
}

void limit_queues::unpark(const seat& x) {
  const auto& first = edit_group(x).first;
  invariant(first.has_value(), "a group with a parked task has a first one");
  const auto is_first = first->id == x.turn.id;
  (settling_ ? timed_ : woken_).insert(x.reason);
  if (is_first)
    end_reservation(x);
  if (x.has_lane) {
    unpark_from_lane(x);
    return;
  }
  parked_.erase(key_of(x, x.turn));
  if (is_first)
    remove_first(x, key_of(x, x.turn));
}

// `key` was that of the group's first parked task, and has been erased.
void limit_queues::remove_first(const seat& x, std::string key) {
  const auto next = parked_.first_in(key += '\0', keys::after_prefix(x.group_key(parked_prefix_)));
  edit_group(x).first = next ? std::optional{turn_in_key(*next)} : std::nullopt;
}

// -- tasks ---------------------------------------------------------------------

bool limit_queues::has(const task_spec& spec) {
  return context_.format >= queue_format && has_ordered_name(spec) && places_.find(row_of(spec.id)) != nullptr;
}

void limit_queues::join(const task_spec& spec, timestamp since, bool resumes, const task_spec* replaced) {
  limit_place place{limit_stage::elsewhere, 0, spec.importance, since, {}};
  place.has_lanes = context_.format >= arrival_format && !resumes &&
                    (replaced == nullptr || places_.find(row_of(replaced->id))->has_lanes);
  place.is_descendant = passes_for_kept_locks(spec);
  const auto no_turn =
    limit_turn{0, since, {}}.is_of_retry() ? 0 : ranked_order(spec.further.get(task_rank).value_or(0), 0);
  auto& own = last_seats_ = find_seats(spec, place);
  place.turns.resize(place.has_lanes ? own.all.size() : own.limits.size(), no_turn);
  set_turns(own, place);
  for (size_t i = 0; i < own.all.size(); ++i) {
    const auto& x = own.all[i];
    auto& group = table_of(x.reason).edit(x.reason).groups[x.group];
    if (context_.format >= arrival_format && &x != own.line())
      note_tenant(x, spec.fairness_key);
    const shared_limit of_line;
    const auto& limit = i < own.limits.size() ? own.limits[i] : of_line;
    if (group.tasks++ == 0)
      std::tie(group.importance, group.limit, group.per) = std::tie(spec.importance, limit.limit, limit.per);
    if (place.is_descendant && &x != own.line() && limit.is_serial())
      queues_.edit(x.reason).standings[x.group].has_descendants = true;
    if (!x.has_lane)
      continue;
    auto& tenant = edit_tenant(x);
    ++tenant.with_lane;
    if (tenant.tasks++ > 0)
      continue;
    tenant.last_turn = group.virtual_time;
    if (&x == own.line() && !group.offered.empty())
      recheck(group.offered.front().id); // it stands for another tenant now
  }
  if (place.has_lanes)
    draw_turns(own, place);
  else if (!resumes)
    give_turns(spec, own, place, replaced);
  places_.put(row_of(spec.id), std::move(place));
}

void limit_queues::leave(const task_spec& spec, bool started) {
  auto place = std::move(*places_.find(row_of(spec.id)));
  const auto& own = seats_of(spec, place);
  if (!started && !place.has_left_lanes) // or tasks that expire could keep the front of the line for ever
    count_turns(own, place, false);
  unlink(own, place);
  update_line_at_locks(own);
  places_.erase(row_of(spec.id));
  if (read_limits_)
    read_limits_->erase(spec.id);
  for (size_t i = 0; started && i < own.limits.size(); ++i)
    use_turn_in_other_groups(own.all[i], spec);
  for (const auto& x : own.all) {
    auto& group = edit_group(x);
    if (const auto turn = place_in_order(x.turn.turn); turn != 0 && (&x != own.line() || x.has_lane)) {
      group.virtual_time = started ? std::max(group.virtual_time, turn) : group.virtual_time;
      auto& tenant = edit_tenant(x);
      tenant.last_turn -= !started && !place.has_lanes && turn == tenant.last_turn ? 1 : 0;
      tenant.with_lane -= x.has_lane ? 1 : 0;
      if (--tenant.tasks == 0)
        tenants_.erase(x.tenant_row);
    }
    if (--group.tasks > 0)
      continue;
    invariant(group.offered.empty() && !group.first, "a group without tasks has none offered or parked");
    auto& queue = table_of(x.reason).edit(x.reason);
    if (const auto watched = standing_of(queue, x.group).watched_class; watched != 0)
      watches_.remove(x.reason, x.group, watched);
    queue.groups.erase(x.group);
    queue.standings.erase(x.group);
    queue.sharing.erase(x.group);
    if (queue.groups.empty())
      table_of(x.reason).erase(x.reason);
  }
}

void limit_queues::unlink(const seats& x, limit_place& place) {
  if (place.at != limit_stage::elsewhere)
    wake_locks(x);
  switch (std::exchange(place.at, limit_stage::elsewhere)) {
  case limit_stage::elsewhere:
    break;
  case limit_stage::at_scope:
    set_away(x, without_round(x.all.front().turn), false);
    break;
  case limit_stage::offered:
    for (size_t i = 0; i < x.limits.size(); ++i)
      retract(x.all[i]);
    break;
  case limit_stage::parked:
    unpark(x.all.at(place.blocker));
    if (x.line())
      retract(*x.line());
    break;
  case limit_stage::behind:
    unpark(x.all.back());
    break;
  }
}

void limit_queues::withdraw(const task_spec& spec, bool is_for_scope) {
  auto& place = places_.edit(row_of(spec.id));
  const auto& own = seats_of(spec, place);
  count_turns(own, place, false);
  unlink(own, place);
  update_line_at_locks(own);
  if (is_for_scope && context_.format >= lock_order_format) {
    place.at = limit_stage::at_scope;
    set_away(own, without_round(own.all.front().turn), true);
  }
}

// A start that passes a parked task is refused, so no such task is offered: it would be refused and offered without
// end. Only `settle`, which takes them in order, may assume that an admitted task in front is about to be offered.
std::optional<size_t> limit_queues::find_blocker(const seats& x, std::string_view refused_by) {
  for (size_t i = 0; i < x.limits.size(); ++i)
    if (is_behind_front(x.all[i]))
      return i;
  std::optional<size_t> crowded;
  for (size_t i = 0; i < x.limits.size(); ++i) {
    const auto& own = x.all[i];
    const auto& group = *find_group(own.reason, own.group);
    if (capacity_of(own.reason, group).free == 0 || own.reason == refused_by)
      return i;
    const auto has_lock_order = context_.format >= lock_order_format;
    const auto follows_parked_task = group.first &&
                                     (*group.first < own.turn || (has_lock_order && passes_own_lane(own))) &&
                                     (!settling_ || (has_lock_order && !admits_first(own.reason, own.group, group)));
    if (!crowded && (follows_parked_task || !has_room(own)))
      crowded = i;
  }
  return crowded;
}

std::string limit_queues::assign(const task_spec& spec, std::string_view refused_by) {
  auto& place = places_.edit(row_of(spec.id));
  auto& own = seats_of(spec, place);
  const auto was_blocked = place.at == limit_stage::parked || place.at == limit_stage::behind;
  if (!was_blocked && context_.format >= turns_format)
    place.was_refused = !refused_by.empty();
  if (place.at == limit_stage::behind && context_.format >= turns_format)
    place.blocker = UINT32_MAX; // it has waited in none of its limits' own queues
  draw_turns(own, place);
  count_turns(own, place, false);
  unlink(own, place);
  if (!place.has_lanes && was_blocked && own.line() && context_.format >= turns_format)
    renew_turns(own, place);
  set_turns(own, place);
  const auto* line = own.line();
  const auto follows_older_task = line != nullptr && passes_own_lane(*line); // so its start would be refused
  if (!follows_older_task)
    leave_lanes(own, place);
  const auto blocker = find_blocker(own, refused_by);
  if (!blocker && !follows_older_task) {
    place.at = limit_stage::offered;
    for (size_t i = 0; i < own.limits.size(); ++i)
      offer(own.all[i]);
    count_turns(own, place, true);
    update_line_at_locks(own);
    return {};
  }
  place.blocker = static_cast<uint32_t>(blocker.value_or(0));
  if (follows_older_task || (line && !has_room(*line))) {
    place.at = limit_stage::behind;
    park(*line);
  } else {
    place.at = limit_stage::parked;
    park(own.all[place.blocker]);
    if (line)
      offer(*line);
    count_turns(own, place, true);
  }
  update_line_at_locks(own);
  return own.all[place.blocker].reason;
}

// A task that was offered earlier must not take capacity in the entry that frees tasks of another group, before those
// have been offered. They may be parked under this limit, or under another of their limits. A higher priority claims
// capacity for as many tasks as are freed, and the same priority claims only the last capacity.
bool limit_queues::passes_waking_group(const seat& x) {
  if (context_.format < arrival_format || woken_.empty())
    return false;
  const auto& queue = *queues_.find(x.reason);
  if (queue.groups.size() == 1)
    return false;
  const auto& own = queue.groups.at(x.group);
  const auto free = capacity_of(x.reason, own).free;
  const auto has_claim = [&](const limit_group& y) {
    if (!y.offered.empty())
      return free == 1 && y.importance == own.importance && missed_rounds(y, y.first) > 0;
    return free == 1 ? y.importance <= own.importance
                     : y.importance < own.importance && context_.format >= lock_order_format;
  };
  const auto is_rival = [&](const auto& other) { return other.first != x.group && has_claim(other.second); };
  if (free == 0 || std::ranges::none_of(queue.groups, is_rival))
    return false;
  const auto needs_this_limit = [&](const task_id& id, const std::string& parked_under) {
    const auto needed = other_limits_of(id, parked_under).all;
    return std::ranges::any_of(needed, [&](const shared_limit& y) { return y.reason == x.reason; });
  };
  const auto freed_under = [&](const std::string& reason) {
    uint64_t result = 0;
    const auto* there = is_line_name(reason) ? nullptr : queues_.find(reason);
    if (there == nullptr)
      return result;
    const auto fronts = fronts_of(reason, *there);
    for (const auto& [hash, group] : there->groups)
      if (result < free && has_claim(group) && admits_first(reason, hash, group, &fronts) &&
          (reason == x.reason ? hash != x.group : needs_this_limit(group.first->id, reason)))
        result = std::clamp<uint64_t>(capacity_of(reason, group).free, result, result + group.tasks);
    return result;
  };
  if (context_.format < lock_order_format || own.is_serial()) // the fronts keep the order under a lock
    return woken_.contains(x.reason) && freed_under(x.reason) > 0;
  uint64_t claimed = 0;
  return std::ranges::any_of(woken_,
                             [&](const std::string& reason) { return (claimed += freed_under(reason)) >= free; });
}

std::string limit_queues::overtaken_by(const task_spec& spec) {
  const auto& place = *places_.find(row_of(spec.id));
  const auto& own = seats_of(spec, place);
  if (place.at == limit_stage::elsewhere || place.at == limit_stage::at_scope)
    if (const auto blocker = find_blocker(own, {}))
      return own.all[*blocker].reason;
  if (own.line() && passes_own_lane(*own.line()))
    return own.all.front().reason;
  for (size_t i = 0; i < own.limits.size(); ++i) {
    const auto& x = own.all[i];
    const auto& first = find_group(x.reason, x.group)->first;
    if (place.at == limit_stage::offered && first && *first < present_turn_of(x))
      return x.reason; // a tenant has arrived since it was offered, or its own has had a start
    if (passes_own_lane(x) || passes_waking_group(x) || yields_to_reservation(x.reason, *find_group(x.reason, x.group)))
      return x.reason;
    if (context_.format >= lock_order_format ? is_behind_front(x)
                                             : own.limits[i].is_serial() && passes_older_group(x, place))
      return x.reason;
  }
  return {};
}

std::string limit_queues::contested_limit(const task_spec& spec) {
  for (const auto& limit : shared_limits_of(spec))
    if (queues_.find(limit.reason)->groups.size() > 1)
      return limit.reason;
  return {};
}

void limit_queues::recheck_offered(const std::string& reason) {
  if (const auto* queue = queues_.find(reason))
    for (const auto& [hash, group] : queue->groups)
      for (const auto& turn : group.offered)
        recheck(turn.id);
}

// -- settling ------------------------------------------------------------------

void limit_queues::add_heads(const std::string& reason, std::set<head>& heads) {
  const auto* queue = table_of(reason).find(reason);
  if (!queue)
    return;
  std::array<std::vector<std::pair<timestamp, uint64_t>>, priority_names.size()> open;
  const auto fronts = fronts_of(reason, *queue);
  for (const auto& [hash, group] : queue->groups)
    if (admits_first(reason, hash, group, &fronts))
      open[static_cast<size_t>(group.importance)].emplace_back(group.first->since, hash);
  for (size_t importance = 0; importance < open.size(); ++importance) {
    auto& groups = open[importance];
    const auto end = groups.begin() + static_cast<ptrdiff_t>(std::min(groups.size(), max_woken_groups));
    std::ranges::sort(groups);
    if (end != groups.end() && context_.format >= arrival_format)
      spread_over_tenants(*queue, groups);
    if (end != groups.end() && context_.format >= shared_offers_format) {
      std::ranges::stable_partition(groups, [&](const auto& x) { // those with only surplus go last
        const auto& group = queue->groups.at(x.second);
        return has_room(reason, x.second, group, *group.first, false);
      });
      put_neediest_first(*queue, groups);
    }
    for (auto i = groups.begin(); i != end; ++i)
      heads.emplace(static_cast<priority>(importance), i->first, reason, i->second);
  }
}

// The timer is the `due` of a parked task, so a new leader finds it like any other.
void limit_queues::set_timer(const std::string& reason, const hooks& to) {
  if (is_line_name(reason))
    return;
  usage_.expire_hold(reason);
  const auto* queue = queues_.find(reason);
  if (!queue)
    return;
  const limit_group* earliest = nullptr;
  timestamp time;
  const auto fronts = fronts_of(reason, *queue);
  for (const auto& [hash, group] : queue->groups) {
    if (!group.first)
      continue;
    auto [free, next] = capacity_of(reason, group);
    const auto& standing = standing_of(*queue, hash);
    const auto widens = standing.narrow_until;
    const auto& front = fronts[static_cast<size_t>(group.importance)];
    if (admits_first(reason, hash, group, &fronts))
      next = context_.now();
    else if (free > 0 && is_tenants_first(*group.first) && widens > context_.steady_now())
      next = widens + context_.clock().offset;
    else if (free > 0 && standing.has_descendants && front && front->is_away)
      next = next_look_at_front(*group.first);
    else if (free > 0 && front && front->is_away)
      if (const auto aside = time_to_step_aside(other_limits_of(front->turn.id, reason)))
        next = *aside > context_.now() ? *aside : context_.now() + long_lock_hold; // past: too many lines stepped aside
    if (free > 0 && front && front->turn.is_of_retry() && queue->groups.at(front->group).importance > group.importance)
      if (const auto end = end_of_precedence(reason, front->turn))
        next = std::min(next.value_or(*end), *end);
    if (next && (!earliest || *next < time)) {
      earliest = &group;
      time = *next;
    }
  }
  if (earliest)
    to.set_timer(earliest->first->id, {reason, earliest->limit, earliest->per}, time);
}

void limit_queues::settle(const hooks& to) {
  settling_ = true;
  read_limits_.emplace();
  rebuild_slice(to);
  convert_slice(to);
  for (auto& reason : watches_.take_woken())
    woken_.insert(std::move(reason));
  size_t parked_for_tenants = 0;
  std::set<head> heads;
  while (!rechecks_.empty() || !woken_.empty() || !heads.empty()) {
    for (const auto& id : std::exchange(rechecks_, {}))
      to.recheck(id);
    for (const auto& reason : std::exchange(woken_, {})) {
      note_capacity(reason);
      for (const auto of_descendants : {false, true})
        watch_fronts(reason, of_descendants, parked_for_tenants, to);
      add_heads(reason, heads);
      timed_.insert(reason);
    }
    if (heads.empty())
      continue;
    auto [importance, since, reason, hash] = std::move(heads.extract(heads.begin()).value());
    const auto* group = find_group(reason, hash);
    if (!group || !admits_first(reason, hash, *group))
      continue;
    const auto id = group->first->id;
    to.recheck(id);
    if (group = find_group(reason, hash); group && group->first) {
      // A task that has left its lanes has a later turn, which the limit may no longer admit.
      invariant(group->first->id != id || !admits_first(reason, hash, *group),
                "a task that its limit admits does not stay parked under that limit");
      heads.emplace(importance, group->first->since, std::move(reason), hash);
    }
  }
  settling_ = false;
  spent_surplus_.clear();
  for (const auto& reason : std::exchange(timed_, {})) {
    note_capacity(reason);
    set_timer(reason, to);
    find_contested(reason, to);
  }
  read_limits_.reset();
}

void limit_queues::describe(const std::string& reason, limit_record& x, bool with_fronts) const {
  const auto queue = queues_.peek(reason).value_or(limit_queue{});
  for (const auto& [hash, group] : queue.groups)
    add_stated_number(x, {group.limit, group.per, group.tasks, 0});
  if (with_fronts)
    for (const auto& front : fronts_of(reason, queue))
      x.in_front.push_back(front ? front->turn.id : task_id{});
}

} // namespace overwatch
