#include "actors/state/older/older_positions.hpp"

#include "actors/state/values/wait_reason.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

queue_standing standing_of(const task_entry& x) {
  if (x.state.order == 0)
    return queue_standing::unnumbered;
  if (x.state.status == task_status::queued && x.state.waits_for.empty())
    return queue_standing::ready;
  return wait_of(x.state).parks() ? queue_standing::parked : queue_standing::away;
}

older_positions::older_positions(partition_context& context, task_table& tasks, limit_queues& queues)
  : context_{context}, tasks_{tasks}, queues_{queues} {
  for (const auto& prefix : prefixes())
    has_rows_ = has_rows_ || context.has_keys(prefix);
}

std::vector<std::string> older_positions::prefixes() const {
  const auto partition = context_.partition;
  return {keys::prefix(partition, 'n'), keys::limits(partition, keys::limit_table::class_turns),
          keys::limits(partition, keys::limit_table::tenant_turns),
          keys::limits(partition, keys::limit_table::tenant_classes)};
}

uint64_t older_positions::first_place(const task_spec& spec) {
  has_rows_ = true;
  return context_.format >= turns_format ? 1 : flows_.next_place(spec);
}

const task_entry& older_positions::offered_task(const task_id& id) {
  const auto* task = tasks_.lookup(id);
  invariant(task != nullptr, "a task that a limit offers exists");
  return *task;
}

// The tasks in front of it under its limits may have got new positions while it waited. Ids order equal positions.
uint64_t older_positions::place_behind_offered(const task_spec& spec, uint64_t place, bool of_all_tenants) {
  for (const auto& id : queues_.offered_in_front(spec))
    if (const auto& other = offered_task(id); of_all_tenants || other.spec->fairness_key == spec.fairness_key)
      place = std::max(place, place_in_order(other.state.order) + (spec.id < id ? 1 : 0));
  return place;
}

// An unblocked task goes forward as far as the order under its limits demands, and no further.
uint64_t older_positions::latest_place(const task_spec& spec, uint64_t place) {
  auto latest = UINT64_MAX;
  if (queues_.is_owed_a_turn(spec) && !turns_.has_ready(spec))
    latest = place_behind_offered(spec, place, true);
  for (const auto& id : queues_.younger_offered_behind(spec))
    latest = std::min(latest, place_in_order(offered_task(id).state.order) - (id < spec.id ? 1 : 0));
  return latest == UINT64_MAX ? latest : place_behind_offered(spec, std::max(place, latest), false);
}

// A task that was away is an interrupted attempt or a replacement, and returns to its position.
turn_table::position older_positions::enter_turn(const task_spec& spec, uint64_t place, queue_standing before) {
  using entrance = turn_table::entrance;
  if (before == queue_standing::unnumbered)
    return turns_.enter(spec, entrance::direct, place);
  const auto returns = before == queue_standing::away || spec.further.get(was_interrupted);
  if (!queues_.has(spec))
    return turns_.enter(spec, returns ? entrance::returning : entrance::unblocked, place);
  if (returns || queues_.keeps_position(spec))
    return turns_.enter(spec, entrance::returning, place_behind_offered(spec, place, false));
  return turns_.enter(spec, entrance::unblocked, place, latest_place(spec, place));
}

void older_positions::update(task_entry& x, queue_standing before) {
  auto& order = x.state.order;
  if (!counts_turns() || order == 0)
    return;
  has_rows_ = true;
  const auto is_ready = standing_of(x) == queue_standing::ready;
  const auto old_place = place_in_order(order);
  auto place = old_place;
  if (!is_ready) {
    if (before == queue_standing::ready)
      turns_.leave(*x.spec, place, false);
    else if (before == queue_standing::unnumbered)
      place = turns_.earliest_place(*x.spec);
    else if (before == queue_standing::away && x.state.fence.attempt > 0 &&
             !queues_.has(*x.spec)) // see `keeps_position`
      tasks_.edit_spec(x).further.set(was_interrupted, true);
  } else if (before != queue_standing::ready) {
    const auto entered = enter_turn(*x.spec, place, before);
    place = entered.place;
    if (entered.needs_mark)
      tasks_.edit_spec(x).further.set(has_counted_turn, true);
  }
  if ((is_ready || before == queue_standing::unnumbered) && x.spec->further.get(was_interrupted))
    tasks_.edit_spec(x).further.take(was_interrupted);
  order = order - old_place + place;
}

void older_positions::leave_ready_queue(const task_entry& x, const task_spec& spec) {
  if (counts_turns() && standing_of(x) == queue_standing::ready)
    turns_.leave(spec, place_in_order(x.state.order), false);
}

void older_positions::give_back(const task_entry& x) {
  if (context_.format < arrival_format && x.state.order != 0 && !x.spec->further.get(has_counted_turn))
    flows_.give_back(*x.spec, place_in_order(x.state.order));
}

void older_positions::start(const task_entry& x) {
  if (context_.format >= arrival_format)
    return;
  has_rows_ = true;
  if (counts_turns() && standing_of(x) == queue_standing::ready)
    turns_.leave(*x.spec, place_in_order(x.state.order), true);
  flows_.start(*x.spec, place_in_order(x.state.order));
}

void older_positions::flush(write_batch& batch) {
  if (context_.format < arrival_format)
    flows_.flush(batch);
  else if (std::exchange(has_rows_, false))
    for (const auto& prefix : prefixes())
      batch.erase_range(key_space::state, prefix, keys::after_prefix(prefix));
}

} // namespace overwatch
