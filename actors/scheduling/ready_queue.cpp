#include "actors/scheduling/ready_queue.hpp"

#include "actors/state/values/constraint_class.hpp"
#include "actors/state/documents/gate_setting.hpp"
#include "actors/state/tasks/ready_index.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "messages/heady_task.hpp"
#include "messages/task_rank.hpp"
#include "messages/undo_start.hpp"
#include "messages/worker_versions.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace overwatch {

namespace {

// A lane of this size needs a page only every few rounds.
constexpr size_t least_lane_limit = 16;

// A lane of this size that is found in the store loads more than its first task only after a start.
constexpr size_t least_stored_lane_limit = 2;

// Beyond this multiple of the window, a type gives up the tasks of absent nodes.
constexpr size_t tolerated_growth = 16;

// A gate can be closed on some nodes only, so each required gate restricts the placement, as a label without a value.
std::shared_ptr<const task_placement> placement_with_gates(const task_spec& spec) {
  if (spec.placement.empty() && spec.required_gates.empty())
    return nullptr;
  auto result = std::make_shared<task_placement>(spec.placement);
  for (const auto& gate : spec.required_gates)
    result->labels.try_emplace(gate_nodes_setting(gate));
  return result;
}

} // namespace

std::vector<ready_limit> ready_limits_of(const task_spec& spec) {
  std::vector<ready_limit> result;
  for (const auto& limit : shared_limits_of(spec))
    result.push_back({stable_hash{}.add(limit.reason).value(), limit.is_serial(), limit.is_rate()});
  return result;
}

resource_demand demand_of(const task_spec& x) {
  return {x.resources.cpu, x.resources.io, x.resources.memory_mb, isolation::none, false, x.importance};
}

ready_key ready_key_of(const task_spec& spec, const task_state& state) {
  const auto queued = state.queued_at.value_or(spec.created_at);
  const auto place = arrival_in_order(state.order);
  const auto arrival = place >= first_arrival ? place : static_cast<uint64_t>(queued.time_since_epoch().count());
  auto demand = demand_of(spec);
  demand.needs_free_slot = !may_prefetch(spec, state.fence.attempt + 1);
  const auto pin = spec.further.get(pinned_version);
  return {state.order,
          spec.id,
          queued,
          demand,
          placement_with_gates(spec),
          spec.subsystem,
          state.lost_in_a_row,
          tenant_hash_of(spec.fairness_key),
          arrival,
          ready_limits_of(spec),
          spec.further.get(precedes_restores).has_value(),
          state.fence.attempt > 0,
          pin ? std::make_shared<const std::string>(*pin) : nullptr,
          !is_heady_task(spec)};
}

bool allows(const task_placement& x, const std::string& node, const std::map<std::string, std::string>& labels) {
  return (x.node.empty() || x.node == node) && std::all_of(x.labels.begin(), x.labels.end(), [&](const auto& label) {
           if (label.second.empty() && label.first.rfind(gate_nodes_prefix, 0) == 0)
             return true; // see `fleet::may_run_on`
           auto i = labels.find(label.first);
           return i != labels.end() && i->second == label.second;
         });
}

// Placements that no task in memory has any more are forgotten when there are many.
ready_key ready_queue::key_of(const task_spec& spec, const task_state& state) {
  constexpr size_t many = 1'000;
  auto key = ready_key_of(spec, state);
  newest_arrival_ = std::max(newest_arrival_, key.arrival);
  if (key.demand.takes_resources())
    types_with_demand_.insert(spec.task_type);
  if (!key.where)
    return key;
  if (placements_.size() >= used_placements_ * 2 + many) {
    for (auto i = placements_.begin(); i != placements_.end();)
      i = i->second.use_count() == 1 ? placements_.erase(i) : std::next(i);
    used_placements_ = placements_.size();
  }
  auto& one = placements_[{key.where->node, key.where->labels}];
  if (!one)
    one = key.where;
  key.where = one;
  return key;
}

// -- queues ----------------------------------------------------------------------

const ready_queue::queues& ready_queue::known_queues(const std::string& task_type) const {
  static const queues none;
  const auto i = types_.find(task_type);
  return i != types_.end() ? i->second.all : none;
}

ready_queue::of_type& ready_queue::activate(const std::string& task_type) {
  active_.insert(task_type);
  return types_[task_type];
}

ready_queue::queues* ready_queue::queues_of(const std::string& task_type) {
  auto* own = types_.count(task_type) > 0 ? &activate(task_type) : nullptr;
  return own != nullptr && own->is_listed ? &own->all : nullptr;
}

std::vector<std::string> ready_queue::types_among(const std::set<std::string>& some) const {
  std::vector<std::string> result;
  if (some.size() < types_.size()) {
    std::copy_if(some.begin(), some.end(), std::back_inserter(result), [&](auto& x) { return types_.count(x) > 0; });
    return result;
  }
  for (const auto& [task_type, own] : types_)
    if (some.count(task_type) > 0)
      result.push_back(task_type);
  return result;
}

void ready_queue::for_each_queue(const std::function<void(const std::string&, const tenant_lanes&)>& each) const {
  for (const auto& [task_type, own] : types_)
    for (const auto* some : {&own.all, &own.aside})
      for (const auto& [id, queue] : *some)
        each(task_type, queue);
}

void ready_queue::set_aside(const std::string& task_type, const ready_queue_id& id) {
  auto& own = types_.at(task_type);
  auto& queue = own.aside.insert(own.all.extract(id)).position->second;
  queue.fall_behind();
  own.aside_lanes += queue.tenants();
  own.aside_tasks += queue.size();
  types_with_aside_.insert(task_type);
}

ready_queue::queues::iterator ready_queue::wake(of_type& x, queues::iterator aside) {
  x.aside_lanes -= aside->second.tenants();
  x.aside_tasks -= aside->second.size();
  x.may_be_low = x.may_be_low || aside->second.is_low();
  return x.all.insert(x.aside.extract(aside)).position;
}

void ready_queue::wake_all(of_type& x) {
  while (!x.aside.empty())
    wake(x, x.aside.begin());
}

void ready_queue::wake_queues() {
  for (const auto& task_type : std::exchange(types_with_aside_, {}))
    wake_all(activate(task_type));
}

// In `x.all`, for a change.
ready_queue::queues::iterator ready_queue::find_queue(of_type& x, const ready_queue_id& id) {
  const auto aside = x.aside.find(id);
  return aside != x.aside.end() ? wake(x, aside) : x.all.find(id);
}

size_t ready_queue::lane_limit(const of_type& x, size_t least) const {
  return std::min(options_.window, std::max(least, options_.window / (x.lanes + 1)));
}

void ready_queue::expect(const std::string& task_type) { activate(task_type).is_listed = false; }

// -- tasks -----------------------------------------------------------------------

// A task that becomes contested is reported again while it is ready.
void ready_queue::insert(const task_spec& spec, const task_state& state, uint64_t index) {
  const auto id = ready_position_of(spec, state.order).queue;
  if (id.is_contested)
    erase(spec, state.order & ~contested_order_bits);
  if ((state.order & contested_order_bit) != 0) // likewise when it is converted
    erase(spec, state.order ^ contested_order_bits);
  auto& own = activate(spec.task_type);
  find_queue(own, id);
  auto& queue = own.all.try_emplace(id, id, options_.window, own.is_listed).first->second;
  const auto before = queue.tenants();
  queue.insert(key_of(spec, state), index, lane_limit(own, least_lane_limit));
  own.lanes += queue.tenants() - before;
}

void ready_queue::erase(const task_spec& spec, uint64_t order, bool started) {
  const auto own = types_.find(spec.task_type);
  if (order == 0 || own == types_.end())
    return;
  const auto position = ready_position_of(spec, order);
  if (const auto queue = find_queue(own->second, position.queue); queue != own->second.all.end()) {
    active_.insert(spec.task_type);
    queue->second.erase(position, started);
  }
}

void ready_queue::erase_former(const task_spec& spec, uint64_t order) {
  erase(spec, order);
  if (const auto own = types_.find(spec.task_type); own != types_.end() && own->second.is_loading)
    own->second.former.emplace(order, spec.id);
}

double ready_queue::risen(priority importance, timestamp queued, timestamp now) const {
  auto level = static_cast<double>(importance);
  if (importance == priority::critical || options_.ageing_step.count() <= 0)
    return level;
  auto waited = std::chrono::duration<double>(clock_.age(queued, now)).count();
  auto steps = waited / static_cast<double>(options_.ageing_step.count());
  return std::max(static_cast<double>(priority::high), level - steps);
}

double ready_queue::risen(const tenant_lanes& x, timestamp now) const {
  auto result = static_cast<double>(x.id().importance);
  x.for_each_lane([&](const window<ready_key>& lane) {
    result = std::min(result, risen(x.id().importance, lane.front().queued, now));
    return result > static_cast<double>(priority::high);
  });
  return result;
}

const ready_key* ready_queue::first_with_demand(const std::string& task_type, timestamp now,
                                                const fits& possible) const {
  const ready_key* result = nullptr;
  const ready_queue_id* previous = nullptr;
  auto place_of = [&](const ready_key& x) {
    return std::tuple{risen(x.demand.importance, x.queued, now), x.arrival, x.id};
  };
  for (const auto& [id, queue] : known_queues(task_type)) {
    const auto* key = queue.next();
    if (key == nullptr || !key->demand.takes_resources() || !possible(*key))
      continue;
    if (previous != nullptr && outranks(*previous, id))
      break; // one of these two outranks every later queue
    previous = &id;
    if (result == nullptr || place_of(*key) < place_of(*result))
      result = key;
  }
  return result;
}

std::vector<ready_key> ready_queue::take_stranded(const std::function<bool(const std::string&)>& is_absent,
                                                  size_t limit) {
  std::vector<ready_key> result;
  for (const auto& task_type : active_) {
    auto& own = types_.at(task_type);
    auto size = own.aside_tasks;
    for (const auto& [id, queue] : own.all)
      size += queue.size();
    if (size <= tolerated_growth * options_.window)
      continue;
    auto is_stranded = [&](const tenant_lanes& queue) {
      const auto* key = queue.next();
      return key && key->where && !key->where->node.empty() && is_absent(key->where->node);
    };
    for (auto queue = own.aside.begin(); queue != own.aside.end();)
      if (const auto current = queue++; is_stranded(current->second))
        wake(own, current);
    for (auto& [id, queue] : own.all)
      if (is_stranded(queue))
        queue.take(std::nullopt, limit - result.size(), result);
  }
  return result;
}

std::vector<ready_key> ready_queue::take_of_tenants(const std::set<uint64_t>& tenants, size_t limit) {
  std::vector<ready_key> result;
  for (auto& [task_type, own] : types_) {
    active_.insert(task_type);
    wake_all(own);
    for (auto& [id, queue] : own.all)
      for (const auto tenant : tenants)
        queue.take(tenant, limit - result.size(), result);
  }
  return result;
}

std::vector<ready_key> ready_queue::take_of_class(const task_spec& like, size_t limit) {
  std::vector<ready_key> result;
  const auto constraints = constraint_class_of(like);
  auto& own = activate(like.task_type);
  wake_all(own);
  for (auto& [id, queue] : own.all)
    if (id.constraints == constraints)
      queue.take(std::nullopt, limit - result.size(), result);
  return result;
}

bool ready_queue::idle(const task_spec& spec) const {
  const auto own = types_.find(spec.task_type);
  if (own == types_.end())
    return true;
  const auto& all = own->second.all;
  ready_queue_id id{priority::critical, spec.further.get(task_rank).value_or(0), false, constraint_class_of(spec)};
  for (size_t i = 0; i < priority_names.size(); ++i) {
    id.importance = static_cast<priority>(i);
    if (const auto queue = all.find(id);
        (queue != all.end() && !queue->second.idle()) || own->second.aside.count(id) > 0)
      return false;
  }
  return own->second.is_listed;
}

// -- pages -----------------------------------------------------------------------

// Each page makes the replica flush, so one page serves all the lanes of a type that have room.
std::vector<ready_request::part> ready_queue::wanted_parts(of_type& x) const {
  if (!x.is_listed)
    return {{ready_request::step::queue,
             {x.listed_to.value_or(ready_queue_id{})},
             x.listed_to.has_value(),
             static_cast<uint32_t>(options_.window)}};
  std::vector<ready_request::part> result;
  if (std::exchange(x.may_be_low, false) &&
      std::any_of(x.all.begin(), x.all.end(), [](const auto& queue) { return queue.second.is_low(); }))
    for (auto& [id, queue] : x.all)
      queue.add_parts(result);
  return result;
}

std::vector<ready_request> ready_queue::wanted_pages() {
  std::vector<ready_request> result;
  for (const auto& task_type : std::exchange(active_, {})) {
    auto& own = types_.at(task_type);
    own.lanes = own.aside_lanes;
    for (auto queue = own.all.begin(); queue != own.all.end();) {
      own.lanes += queue->second.tenants();
      own.may_be_low = queue->second.take_shortage() || own.may_be_low;
      queue = queue->second.idle() && own.is_listed ? own.all.erase(queue) : std::next(queue);
    }
    if (own.is_loading)
      continue;
    if (auto parts = wanted_parts(own); !parts.empty()) {
      own.is_loading = true;
      result.push_back({task_type, std::move(parts), static_cast<uint32_t>(options_.window)});
    } else if (own.all.empty() && own.aside.empty()) {
      types_with_demand_.erase(task_type);
      types_.erase(task_type);
    }
  }
  return result;
}

void ready_queue::add_page(const ready_page& page) {
  auto& own = activate(page.task_type);
  own.is_loading = false;
  own.may_be_low = true;
  const auto former = std::exchange(own.former, {});
  for (const auto& part : page.parts) // the lanes of one page share the window too
    own.lanes += part.asked.by == ready_request::step::lane ? part.positions.size() : 0;
  auto item = page.items.begin();
  for (const auto& part : page.parts) {
    std::vector<std::optional<ready_key>> keys(part.positions.size());
    for (size_t i = 0; i < keys.size(); ++i, ++item)
      if (item->task.spec && former.count({part.positions[i].at.order, item->id}) == 0) {
        keys[i] = key_of(*item->task.spec, item->state);
        keys[i]->order = part.positions[i].at.order;
        keys[i]->tenant = part.positions[i].at.tenant;
      }
    if (part.asked.by != ready_request::step::queue) {
      if (const auto queue = find_queue(own, part.asked.at.queue); queue != own.all.end())
        queue->second.add_page(part, keys, page.applied, lane_limit(own, least_stored_lane_limit));
      continue;
    }
    for (size_t i = 0; i < keys.size(); ++i) {
      const auto id = *(own.listed_to = part.positions[i].at.queue);
      find_queue(own, id);
      auto& queue = own.all.try_emplace(id, id, options_.window, false).first->second;
      if (keys[i])
        queue.set_sample(std::move(*keys[i]));
    }
    own.is_listed = part.exhausted;
  }
}

void ready_queue::page_failed(const ready_request& request) {
  auto& own = activate(request.task_type);
  own.is_loading = false;
  own.may_be_low = true;
  own.former.clear();
  wake_all(own);
  for (auto& [id, queue] : own.all)
    queue.page_failed();
}

// -- counting --------------------------------------------------------------------

// In each round before the task's own, every other tenant starts one task.
ready_queue::tasks_ahead ready_queue::ahead_of(const task_spec& spec, const task_state& state,
                                               const fits& shares) const {
  const auto own = ready_key_of(spec, state);
  const auto own_level = std::tuple{spec.importance, static_cast<uint8_t>(state.order >> order_rank_shift)};
  struct rival {
    uint64_t tasks = 0;
    bool has_more = false;
    bool is_older = false;
  };
  std::map<uint64_t, rival> rivals;
  tasks_ahead result{0, !state.waits_for.empty()};
  uint64_t rounds = 0;
  auto is_in_memory = false;
  for (const auto& [id, queue] : known_queues(spec.task_type)) {
    const auto level = std::tuple{id.importance, id.rank};
    if (own_level < level || (queue.sample() != nullptr && !shares(*queue.sample())))
      continue;
    result.is_lower_bound = result.is_lower_bound || !queue.is_complete() || queue.awaits_page();
    queue.for_each_lane([&](const window<ready_key>& lane) {
      const auto& first = lane.front();
      if (level < own_level) {
        result.count += lane.size();
        result.is_lower_bound = result.is_lower_bound || lane.incomplete();
      } else if (first.tenant != own.tenant) {
        auto& other = rivals[first.tenant];
        other = {other.tasks + lane.size(), other.has_more || lane.incomplete(),
                 other.is_older || first.is_older_than(own)};
      } else {
        auto is_older = [&](const ready_key& x) { return x.is_older_than(own); };
        rounds += static_cast<uint64_t>(std::count_if(lane.keys().begin(), lane.keys().end(), is_older));
        is_in_memory = is_in_memory || lane.keys().count(own) > 0;
        result.is_lower_bound = result.is_lower_bound || (lane.incomplete() && is_older(*lane.keys().rbegin()));
      }
      return true;
    });
  }
  result.count += rounds;
  result.is_lower_bound = result.is_lower_bound || !is_in_memory;
  for (const auto& [tenant, other] : rivals) {
    const auto turns = rounds + (other.is_older ? 1 : 0);
    result.count += std::min(other.tasks, turns);
    result.is_lower_bound = result.is_lower_bound || (other.has_more && other.tasks < turns);
  }
  return result;
}

priority_counts ready_queue::waiting(const std::string& task_type, timestamp now, uint32_t limit,
                                     const fits& has_room) const {
  priority_counts counts{};
  for (const auto& [id, queue] : known_queues(task_type)) {
    if (queue.next() == nullptr)
      continue;
    auto& count = counts[static_cast<size_t>(std::ceil(risen(id.importance, queue.next()->queued, now)))];
    if (count < limit && has_room(*queue.next()))
      count = static_cast<uint32_t>(std::min<size_t>(count + queue.size(), limit));
  }
  return counts;
}

uint64_t ready_queue::size() const {
  uint64_t total = 0;
  for (const auto& [task_type, own] : types_) {
    total += own.aside_tasks;
    for (const auto& [id, queue] : own.all)
      total += queue.size();
  }
  return total;
}

} // namespace overwatch
