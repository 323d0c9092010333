#include "actors/state/values/constraint_class.hpp"
#include "actors/state/limits/limit_queues.hpp"
#include "actors/state/values/line_name.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <utility>

/// The lanes of a limit's groups, which decide whose parked task is offered next.
namespace overwatch {

namespace {

constexpr size_t group_name_bytes = 10; // besides its reason
constexpr size_t turn_bytes = 32;

uint64_t with_round(uint64_t turn, uint64_t round) { return turn - place_in_order(turn) + round; }

// Set in the turn of a lane whose tenant has an offered task, so that the other lanes are in front of it.
constexpr uint64_t has_offer_bit = uint64_t{1} << 55;

} // namespace

// -- keys ----------------------------------------------------------------------

limit_turn limit_queues::without_round(limit_turn x) {
  x.turn = with_round(x.turn, 0);
  return x;
}

void limit_queues::append_turn(std::string& key, const limit_turn& x) {
  keys::append_u64(key, x.turn);
  keys::append_u64(key, static_cast<uint64_t>(x.since.time_since_epoch().count()));
  keys::append_id(key, x.id);
}

limit_queues::seat::seat(std::string reason, uint64_t group, const task_spec& spec)
  : reason{std::move(reason)}, group{group}, turn{0, {}, spec.id} {
  tenant_row.reserve(group_name_bytes + this->reason.size() + spec.fairness_key.size());
  keys::append_u16(tenant_row, static_cast<uint16_t>(this->reason.size()));
  tenant_row += this->reason;
  keys::append_u64(tenant_row, group);
  tenant_row += spec.fairness_key;
}

std::string_view limit_queues::seat::group_name() const {
  return std::string_view{tenant_row}.substr(0, group_name_bytes + reason.size());
}

std::string limit_queues::seat::group_key(const std::string& table) const {
  std::string key;
  key.reserve(table.size() + tenant_row.size() + sizeof(uint16_t) + turn_bytes + 1);
  key.append(table).append(group_name());
  return key;
}

std::string limit_queues::key_of(const seat& x, const limit_turn& turn) const {
  auto key = x.group_key(parked_prefix_);
  append_turn(key, turn);
  return key;
}

std::string limit_queues::lane_of(const seat& x) const {
  const auto tenant = std::string_view{x.tenant_row}.substr(x.group_name().size());
  auto key = x.group_key(lanes_prefix_);
  keys::append_u16(key, static_cast<uint16_t>(tenant.size()));
  key += tenant;
  return key;
}

std::string limit_queues::lane_key_of(const seat& x) const {
  auto key = lane_of(x);
  append_turn(key, without_round(x.turn));
  return key;
}

limit_turn limit_queues::turn_in_key(std::string_view key) {
  key.remove_prefix(key.size() - turn_bytes);
  const std::chrono::microseconds since{static_cast<int64_t>(keys::read_u64(key.substr(8)))};
  return {keys::read_u64(key), timestamp{since}, keys::id_of(key)};
}

// -- turns ---------------------------------------------------------------------

limit_tenant& limit_queues::edit_tenant(const seat& x) { return tenants_.edit(x.tenant_row); }

// A tenant that has missed rounds goes first. It then joins the present round, and does not catch up.
uint64_t limit_queues::next_turn(const seat& x) {
  const auto& tenant = edit_tenant(x);
  return tenant.first ? place_in_order(tenant.first->turn) & ~has_offer_bit : tenant.last_turn + 1;
}

// A task has a turn in each group that offers it. It keeps that of its line while its limits offer it.
bool limit_queues::holds_turn(const seats& x, const seat& own, const limit_place& place) {
  return place.at == limit_place::stage::offered || (place.at == limit_place::stage::parked && &own == x.line());
}

void limit_queues::draw_turns(const seats& x, limit_place& place) {
  for (size_t i = 0; i < x.all.size(); ++i)
    if (const auto& own = x.all[i]; own.has_lane && !holds_turn(x, own, place))
      place.turns[i] = with_round(place.turns[i], next_turn(own));
}

// With several groups, a round often begins before the last tenants have had their turns in the one before.
uint64_t limit_queues::earliest_round_of(const seat& x) {
  const auto present = edit_group(x).virtual_time;
  const auto has_overlapping_rounds =
    context_.format >= lock_order_format && table_of(x.reason).find(x.reason)->groups.size() > 1;
  return has_overlapping_rounds && present > 0 ? present - 1 : present;
}

void limit_queues::count_turns(const seats& x, const limit_place& place, bool taken) {
  for (const auto& own : x.all) {
    if (!own.has_lane || !holds_turn(x, own, place))
      continue;
    auto& tenant = edit_tenant(own);
    const auto turn = place_in_order(own.turn.turn);
    const auto present = earliest_round_of(own);
    if (taken)
      tenant.last_turn = std::max({tenant.last_turn + 1, turn, present});
    else if (tenant.last_turn > 0)
      tenant.last_turn = std::min(tenant.last_turn, turn < present ? turn : UINT64_MAX) - 1;
    tenant.last_turn = std::max(tenant.last_turn, tenant.used_turn);
    if (tenant.first)
      set_first_of_lane(own, tenant.first);
  }
}

// Otherwise tenants with many types would stay in front in each group, and hide one that has only that group's type.
void limit_queues::use_turn_in_other_groups(const seat& x, const task_spec& spec) {
  if (!x.has_lane || context_.format < lock_order_format)
    return;
  const auto& queue = *queues_.find(x.reason);
  std::vector<seat> others;
  for (const auto& [hash, sharing] : queue.sharing)
    if (hash != x.group && sharing.is_mixed && queue.groups.at(hash).importance == queue.groups.at(x.group).importance)
      others.emplace_back(x.reason, hash, spec);
  for (const auto& other : others) {
    if (const auto* known = tenants_.find(other.tenant_row); known == nullptr || known->with_lane == 0)
      continue;
    auto& tenant = edit_tenant(other);
    const auto next = std::max(tenant.last_turn, tenant.offers) - tenant.offers + 1;
    tenant.used_turn = std::max(next, earliest_round_of(other));
    tenant.last_turn = tenant.used_turn + tenant.offers;
    auto& present = edit_group(other).virtual_time;
    present = std::max(present, tenant.used_turn);
    if (tenant.first)
      set_first_of_lane(other, tenant.first);
  }
}

// The tenant may have used the turn of an offered task in another group since. The order within a round is the
// scheduler's, or the tenants with the oldest backlogs would gain starts.
limit_turn limit_queues::present_turn_of(const seat& x) {
  if (!x.has_lane || context_.format < lock_order_format)
    return x.turn;
  const auto round = std::max(place_in_order(x.turn.turn), tenants_.find(x.tenant_row)->used_turn + 1);
  return {with_round(x.turn.turn, round), {}, {}};
}

// The first task of a full line stands for the other tenants in it, so it must not wait for its own tenant's other
// tasks. It takes the rounds of its line instead, which passes each limit once per round.
void limit_queues::leave_lanes(seats& x, limit_place& place) {
  const auto* line = x.line();
  if (line == nullptr || !line->has_lane || place.has_left_lanes)
    return;
  const auto& of_line = edit_group(*line);
  const auto in_line = edit_tenant(*line).tasks;
  auto has_other_tasks = [&](const seat& own) { return edit_tenant(own).tasks > in_line; };
  const auto is_first = of_line.offered.empty() || !(of_line.offered.front() < line->turn);
  if (in_line == of_line.tasks || !is_first ||
      of_line.offered.size() + 1 < room_for_tenants(line->reason, line->group) ||
      std::ranges::none_of(x.all, has_other_tasks))
    return;
  place.has_left_lanes = true;
  const auto rounds_ahead = std::max(place_in_order(line->turn.turn), of_line.virtual_time) - of_line.virtual_time;
  for (size_t i = 0; i < x.limits.size(); ++i) {
    auto& own = x.all[i];
    const auto& group = edit_group(own);
    const auto round = group.virtual_time + std::min<uint64_t>(rounds_ahead, group.offered.size() + 1);
    own.turn.turn = place.turns[i] = with_round(place.turns[i], std::max<uint64_t>(round, 1));
    --edit_tenant(own).with_lane;
    own.has_lane = false;
  }
}

// -- lanes ---------------------------------------------------------------------

// The first task of each lane is among the group's parked tasks, with the next turn of its tenant.
void limit_queues::set_first_of_lane(const seat& x, std::optional<limit_turn> first) {
  auto& group = edit_group(x);
  auto& tenant = edit_tenant(x);
  if (const auto before = std::exchange(tenant.first, std::nullopt)) {
    parked_.erase(key_of(x, *before));
    if (tenant.with_lane == group.tasks) // this saves a scan of the store
      group.first.reset();
    else if (group.first && group.first->id == before->id)
      remove_first(x, key_of(x, *before));
  }
  if (first) {
    first->turn = with_round(first->turn, next_turn(x) | (tenant.offers > 0 ? has_offer_bit : 0));
    tenant.first = first;
    parked_.insert(key_of(x, *first));
    if (!group.first || *first < *group.first)
      group.first = first;
  }
  (settling_ ? timed_ : woken_).insert(x.reason);
}

void limit_queues::park_in_lane(const seat& x) {
  parked_.insert(lane_key_of(x));
  if (const auto& first = edit_tenant(x).first; !first || without_round(x.turn) < without_round(*first))
    set_first_of_lane(x, x.turn);
}

void limit_queues::unpark_from_lane(const seat& x) {
  auto key = lane_key_of(x);
  parked_.erase(key);
  if (const auto& first = edit_tenant(x).first; !first || first->id != x.turn.id)
    return;
  const auto next = parked_.first_in(key += '\0', keys::after_prefix(lane_of(x)));
  set_first_of_lane(x, next ? std::optional{turn_in_key(*next)} : std::nullopt);
}

bool limit_queues::passes_own_lane(const seat& x) {
  const auto* tenant = x.has_lane ? tenants_.find(x.tenant_row) : nullptr;
  return tenant != nullptr && tenant->first && without_round(*tenant->first) < without_round(x.turn);
}

// -- groups with several tenants -----------------------------------------------

// A task that waited before or is under a lock has no round, and goes by arrival.
bool limit_queues::is_tenants_first(const limit_turn& parked) {
  return place_in_order(parked.turn) != 0 && (parked.turn & has_offer_bit) == 0;
}

bool limit_queues::is_tenants_first(const seat& x) {
  const auto* tenant = x.has_lane ? tenants_.find(x.tenant_row) : nullptr;
  return place_in_order(x.turn.turn) != 0 && (tenant == nullptr || tenant->offers == 0);
}

// The offers of an earlier format were not counted, so their tenant may get one more.
void limit_queues::count_offer(const seat& x, bool is_offered) {
  if (!x.has_lane || context_.format < lock_order_format)
    return;
  auto& tenant = edit_tenant(x);
  const auto had_offer = tenant.offers > 0;
  tenant.offers = is_offered ? tenant.offers + 1 : std::max<uint64_t>(tenant.offers, 1) - 1;
  if (tenant.first && had_offer != (tenant.offers > 0))
    set_first_of_lane(x, tenant.first);
}

// Of the tenant whose next task has this turn. One with an offered task has missed none.
uint64_t limit_queues::missed_rounds(const limit_group& group, const std::optional<limit_turn>& turn) const {
  if (context_.format < shared_offers_format || !turn || !is_tenants_first(*turn))
    return 0;
  return group.virtual_time - std::min(group.virtual_time, place_in_order(turn->turn));
}

// While the group offers fewer tasks than this, it offers the first one of a further tenant.
size_t limit_queues::room_for_tenants(const std::string& reason, uint64_t group, bool has_missed_round) {
  if (context_.format < lock_order_format)
    return 0;
  if (is_line_name(reason))
    return max_line_leaders;
  const auto& queue = *queues_.find(reason);
  if (const auto sharing = queue.sharing.find(group); sharing == queue.sharing.end() || !sharing->second.is_mixed)
    return 0;
  const auto narrow_until = standing_of(queue, group).narrow_until;
  if (narrow_until <= context_.steady_now())
    return max_offered;
  const auto spent = spent_surplus_.find(reason);
  if (spent == spent_surplus_.end() || spent->second.surplus < max_offered_while_narrow)
    return max_offered_while_narrow;
  const auto was_just_full = narrow_until == context_.steady_now() + narrow_time;
  return (was_just_full || has_missed_round) && !spent->second.groups.contains(group) ? max_offered_while_narrow : 0;
}

// Call it before the task is offered.
void limit_queues::spend_surplus(const seat& x) {
  if (!settling_ || context_.format < shared_offers_format || is_line_name(x.reason))
    return;
  const auto& groups = queues_.find(x.reason)->groups;
  const auto& own = groups.at(x.group);
  if (!std::ranges::all_of(groups, [&](const auto& y) { return y.second.has_numbers_of(own); }))
    return;
  const auto is_surplus = !has_room(x.reason, x.group, own, x.turn, false);
  auto& spent = spent_surplus_[x.reason];
  spent.surplus += is_surplus ? 1 : max_offered_while_narrow;
  spent.groups.insert(x.group);
}

void limit_queues::note_capacity(const std::string& reason) {
  const auto* queue = context_.format >= lock_order_format ? table_of(reason).find(reason) : nullptr;
  if (queue == nullptr)
    return;
  for (const auto& [hash, sharing] : queue->sharing) {
    const auto* group = sharing.is_mixed ? &queue->groups.at(hash) : nullptr;
    if (group == nullptr || group->is_serial())
      continue;
    const auto is_full = capacity_of(reason, *group).free == 0;
    if (is_full != (standing_of(*queue, hash).narrow_until == timestamp::max()))
      queues_.edit(reason).standings[hash].narrow_until =
        is_full ? timestamp::max() : context_.steady_now() + narrow_time;
  }
}

// Call it before the task is counted. The group may have tasks from an earlier format.
void limit_queues::note_tenant(const seat& x, const std::string& fairness_key) {
  const auto tenant = tenant_hash_of(fairness_key);
  auto& all = queues_.edit(x.reason).sharing;
  const auto [known, is_new] = all.try_emplace(x.group, limit_sharing{tenant});
  if (is_new && all.size() > 1)
    timed_.insert(x.reason); // for `find_contested`
  if (!is_new) {
    known->second.is_mixed = known->second.is_mixed || known->second.tenant != tenant;
  } else if (const auto tasks = edit_group(x).tasks; tasks > 0) {
    const auto* own = tenants_.find(x.tenant_row);
    known->second.is_mixed = own == nullptr || own->tasks != tasks;
  }
}

// Tenants wait for each other's tasks in whichever group, and under a serial limit also for offered ones.
void limit_queues::find_contested(const std::string& reason, const hooks& to) {
  const auto* queue = queues_.find(reason);
  if (queue == nullptr)
    return;
  const auto& all = queue->sharing;
  const auto has_several_tenants = std::ranges::any_of(
    all, [&](const auto& x) { return x.second.is_mixed || x.second.tenant != all.begin()->second.tenant; });
  for (const auto& [hash, sharing] : all) {
    const auto& group = queue->groups.at(hash);
    const auto is_shared =
      group.is_serial() || context_.format >= lock_order_format ? has_several_tenants : sharing.is_mixed;
    if (sharing.is_contested || !is_shared || !(group.is_serial() || group.first))
      continue;
    queues_.edit(reason).sharing.at(hash).is_contested = true;
    for (const auto& turn : group.offered)
      to.mark_contested(turn.id);
  }
}

bool limit_queues::is_contested(const task_spec& spec) {
  if (!has(spec))
    return false;
  const auto& own = seats_of(spec, *places_.find(row_of(spec.id)));
  return std::any_of(own.all.begin(), own.all.begin() + static_cast<ptrdiff_t>(own.limits.size()), [&](const seat& x) {
    const auto& sharing = queues_.find(x.reason)->sharing;
    const auto group = sharing.find(x.group);
    return group != sharing.end() && group->second.is_contested;
  });
}

std::optional<timestamp> limit_queues::others_since(const task_spec& spec, timestamp now) {
  const auto& own = seats_of(spec, *places_.find(row_of(spec.id)));
  auto result = now;
  for (size_t i = 0; i < own.limits.size(); ++i) {
    const auto& group = *find_group(own.all[i].reason, own.all[i].group);
    if (group.tasks > group.offered.size())
      return std::nullopt;
    for (const auto& other : group.offered)
      if (other.id != spec.id)
        result = std::min(result, other.since);
  }
  return result;
}

// Only the first groups are woken, so one tenant's many sizes or types must not fill them. `groups` are sorted by
// age. Afterwards each tenant's oldest group comes first, with the tenants in an order that changes with each entry.
void limit_queues::spread_over_tenants(const limit_queue& queue,
                                       std::vector<std::pair<timestamp, uint64_t>>& groups) const {
  std::map<uint64_t, size_t> seen;                          // by tenant
  std::map<uint64_t, std::pair<size_t, uint64_t>> place_of; // by group
  for (const auto& [since, hash] : groups) {
    const auto& group = queue.groups.at(hash);
    const auto sharing = queue.sharing.find(hash);
    const auto tenant = sharing != queue.sharing.end() && !sharing->second.is_mixed ? sharing->second.tenant : hash;
    if (!group.is_serial())
      place_of[hash] = {seen[tenant]++, stable_hash{}.add(context_.totals.applied).add(tenant).value()};
  }
  std::ranges::stable_sort(
    groups, [&](const auto& x, const auto& y) { return std::pair{place_of[x.second]} < place_of[y.second]; });
}

// A tenant with few types must not wait until chance wakes one of them. So the groups go first whose first tenant has
// missed the most rounds. They get only some of the places, because a group with one tenant never misses a round.
void limit_queues::put_neediest_first(const limit_queue& queue,
                                      std::vector<std::pair<timestamp, uint64_t>>& groups) const {
  constexpr size_t places = max_woken_groups / 4;
  std::vector<uint64_t> missed;
  missed.reserve(groups.size());
  for (const auto& [since, hash] : groups) {
    const auto& group = queue.groups.at(hash);
    missed.push_back(missed_rounds(group, group.first));
  }
  for (ptrdiff_t place = 0; std::cmp_less(place, std::min(places, groups.size())); ++place) {
    const auto neediest = std::max_element(missed.begin() + place, missed.end()) - missed.begin();
    std::rotate(missed.begin() + place, missed.begin() + neediest, missed.begin() + neediest + 1);
    std::rotate(groups.begin() + place, groups.begin() + neediest, groups.begin() + neediest + 1);
  }
}

} // namespace overwatch
