#include "actors/state/older/turn_table.hpp"

#include "actors/state/values/constraint_class.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>

namespace overwatch {

namespace {

uint64_t round_of_place(uint64_t place) { return place / 2; }
bool is_direct_place(uint64_t place) { return place % 2 == 1; }

std::string turn_queue_name(const task_spec& spec) {
  auto name = spec.task_type;
  name += '\0';
  name += static_cast<char>(spec.importance);
  name += static_cast<char>(spec.further.get(task_rank).value_or(0)); // a rank orders before any round
  return name;
}

std::string turn_class_name(const task_spec& spec) {
  auto name = turn_queue_name(spec);
  keys::append_u64(name, constraint_class_of(spec));
  return name;
}

// The round of the tenant's last task from before `turns_format`, or 0 if the class has reached it. Faster classes may
// have passed it long ago.
uint64_t last_older_round(flow_table& older, const task_spec& spec, const class_turns* all) {
  const auto round = round_of_place(older.last_place(spec));
  return round > (all != nullptr ? all->round : round_of_place(older.latest_start(spec))) ? round : 0;
}

bool is_counted(const task_spec& spec, uint64_t place, const tenant_turns& own) {
  return place >= own.first_place || spec.further.get(has_counted_turn);
}

} // namespace

turn_table::turn_table(partition_context& context, flow_table& older)
  : older_{older}, classes_{context, keys::limits(context.partition, keys::limit_table::class_turns)},
    turns_{context, keys::limits(context.partition, keys::limit_table::tenant_turns)},
    tenants_{context, keys::limits(context.partition, keys::limit_table::tenant_classes)} {}

uint64_t turn_table::earliest_place(const task_spec& spec) {
  const auto class_name = turn_class_name(spec);
  const auto* own = turns_.find(class_name + spec.fairness_key);
  return 2 * (1 + (own != nullptr ? own->last_direct : last_older_round(older_, spec, classes_.find(class_name))));
}

bool turn_table::has_ready(const task_spec& spec) {
  return turns_.find(turn_class_name(spec) + spec.fairness_key) != nullptr;
}

tenant_turns& turn_table::join(const task_spec& spec, const std::string& class_name) {
  auto& own = turns_.edit(class_name + spec.fairness_key);
  if (own.tasks++ > 0)
    return own;
  own.last_direct = last_older_round(older_, spec, classes_.find(class_name));
  own.first_place = std::max(older_.last_place(spec), older_.latest_start(spec)) + 1;
  auto& tenant = tenants_.edit(turn_queue_name(spec) + spec.fairness_key);
  ++tenant.classes;
  if (auto& all = classes_.edit(class_name); all.tenants++ == 0)
    all.round = std::max(round_of_place(older_.latest_start(spec)), tenant.last_round);
  return own;
}

turn_table::position turn_table::enter(const task_spec& spec, entrance how, uint64_t place, uint64_t latest) {
  const auto class_name = turn_class_name(spec);
  auto& own = join(spec, class_name);
  const auto current = classes_.find(class_name)->round;
  for (auto* unused : {&own.unused_direct, &own.unused_unblocked})
    unused->erase(unused->begin(), unused->upper_bound(current));
  const auto next = std::max(current, own.last_unblocked) + 1;
  // A position from before `turns_format` is valid until the starts, or a task that was parked in front, have passed
  // it.
  const auto has_older_place = how == entrance::unblocked && place <= older_.last_place(spec) &&
                               place > std::max(older_.latest_start(spec), 2 * own.last_unblocked);
  if (how == entrance::direct)
    place = 2 * std::max(next, own.last_direct + 1) + 1;
  else if (how == entrance::unblocked && !has_older_place)
    place = 2 * std::max(next, std::min(round_of_place(place), own.last_direct + 1));
  place = std::min(place, latest);
  auto& last = is_direct_place(place) ? own.last_direct : own.last_unblocked;
  last = std::max(last, round_of_place(place));
  auto& tenant = tenants_.edit(turn_queue_name(spec) + spec.fairness_key);
  tenant.last_round = std::max(tenant.last_round, last);
  return {place, !is_counted(spec, place, own)};
}

void turn_table::leave(const task_spec& spec, uint64_t place, bool started) {
  const auto class_name = turn_class_name(spec);
  if (classes_.find(class_name) == nullptr)
    return;
  auto& all = classes_.edit(class_name);
  const auto round = round_of_place(place);
  if (started)
    all.round = std::max(all.round, round);
  const auto name = class_name + spec.fairness_key;
  if (const auto* known = turns_.find(name); known == nullptr || !is_counted(spec, place, *known))
    return;
  auto& own = turns_.edit(name);
  if (--own.tasks > 0) {
    if (round > all.round && is_direct_place(place))
      give_back_place(round, own.last_direct, own.unused_direct);
    else if (round > all.round)
      give_back_place(round, own.last_unblocked, own.unused_unblocked);
    return;
  }
  turns_.erase(name);
  if (--all.tenants == 0)
    classes_.erase(class_name);
  if (const auto tenant = turn_queue_name(spec) + spec.fairness_key; --tenants_.edit(tenant).classes == 0)
    tenants_.erase(tenant);
}

} // namespace overwatch
