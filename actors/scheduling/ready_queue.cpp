#include "actors/scheduling/ready_queue.hpp"

#include "actors/state/constraint_class.hpp"
#include "actors/state/gate_setting.hpp"
#include "actors/state/partition_state.hpp"
#include "messages/task_rank.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace overwatch {

namespace {

// Positions count the turns of one class, so they cannot order the tasks of different ones.
auto arrival_of(const ready_key& x) { return std::tuple{x.order >> order_rank_shift, x.queued, x.id}; }

auto place_of(const ready_queue::candidate& x) { return std::tie(x.rank, x.key.queued, x.key.id); }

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

ready_key ready_key_of(const task_spec& spec, const task_state& state) {
  const auto& x = spec.resources;
  auto is_serial = false;
  uint64_t limits = 0;
  for (const auto& limit : shared_limits_of(spec)) {
    is_serial = is_serial || limit.is_serial();
    limits += stable_hash{}.add(limit.reason).value();
  }
  return {state.order,
          spec.id,
          state.queued_at.value_or(spec.created_at),
          {x.cpu, x.io, x.memory_mb, isolation::none, !may_prefetch(spec, state.fence.attempt + 1)},
          placement_with_gates(spec),
          spec.subsystem,
          state.lost_in_a_row,
          is_serial,
          constraint_class_of(spec),
          stable_hash{}.add(spec.fairness_key).value(),
          limits};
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

// -- ranges ----------------------------------------------------------------------

const ready_queue::ranges& ready_queue::ranges_of(const std::string& task_type) const {
  static const ranges none;
  auto i = queues_.find(task_type);
  return i != queues_.end() ? i->second : none;
}

// Does nothing if there is no such range.
template <class Change>
void ready_queue::change_range(const std::string& task_type, range_key which, Change change) {
  auto all = queues_.find(task_type);
  if (all == queues_.end())
    return;
  auto range = all->second.find(which);
  if (range == all->second.end())
    return;
  active_.insert(task_type);
  change(range->second);
  if (range->second.idle())
    all->second.erase(range);
  if (all->second.empty())
    queues_.erase(all);
}

void ready_queue::expect(const std::string& task_type) {
  active_.insert(task_type);
  for (size_t x = 0; x < priority_names.size(); ++x)
    for (auto resources : {false, true})
      queues_[task_type].try_emplace({static_cast<priority>(x), resources}, options_.window, false);
}

// -- tasks -----------------------------------------------------------------------

double ready_queue::rank(priority importance, timestamp queued, timestamp now) const {
  auto level = static_cast<double>(importance);
  if (importance == priority::critical || options_.ageing_step.count() <= 0)
    return level;
  auto waited = std::chrono::duration<double>(clock_.age(queued, now)).count();
  auto risen = waited / static_cast<double>(options_.ageing_step.count());
  return std::max(static_cast<double>(priority::high), level - risen);
}

void ready_queue::insert(const task_spec& spec, const task_state& state, uint64_t index) {
  auto range = queues_[spec.task_type].try_emplace({spec.importance, asks_for_resources(spec)}, options_.window, true);
  active_.insert(spec.task_type);
  range.first->second.insert(key_of(spec, state), index);
}

void ready_queue::erase(const task_spec& spec, uint64_t order) {
  change_range(spec.task_type, {spec.importance, asks_for_resources(spec)}, [&](ready_range& range) {
    ready_key key{order, spec.id};
    key.constraints = constraint_class_of(spec);
    range.erase(key);
  });
}

void ready_queue::pop(const std::string& task_type, const candidate& x) {
  change_range(task_type, {x.importance, x.resources}, [&](ready_range& range) { range.erase(x.key); });
}

void ready_queue::find_contenders(const std::string& task_type, timestamp now, const fits& has_room, uint64_t round,
                                  std::vector<candidate>& to) const {
  const auto& all = ranges_of(task_type);
  const auto type_hash = stable_hash{}.add(task_type).value();
  active_.insert(task_type);
  to.clear();
  for (auto range = all.begin(); range != all.end();) {
    const auto importance = range->first.first;
    const auto higher = static_cast<ptrdiff_t>(to.size());
    ready_range::choice next;
    for (; range != all.end() && range->first.first == importance; ++range) {
      auto found = range->second.choose(has_room, round);
      auto add = [&](const ready_key* x) {
        to.push_back({importance, *x, rank(importance, x->queued, now), range->first.second, type_hash});
      };
      if (found.first)
        add(found.first);
      std::for_each(found.rivals.begin(), found.rivals.end(), add);
      if (found.first && (!next.first || *found.first < *next.first))
        next.first = found.first;
      if (found.unread && (!next.unread || *found.unread < *next.unread))
        next.unread = std::move(found.unread);
    }
    if (next.unread && (!next.first || *next.unread < *next.first)) {
      to.erase(to.begin() + higher, to.end());
      if (to.empty())
        break;
      continue;
    }
    if (!next.first)
      continue;
    auto has_later_rank = [own = next.first->order >> order_rank_shift](const candidate& x) {
      return x.key.order >> order_rank_shift != own;
    };
    to.erase(std::remove_if(to.begin() + higher, to.end(), has_later_rank), to.end());
    if (importance == priority::critical || is_ranked_order(next.first->order))
      break;
  }
}

std::optional<ready_queue::candidate> ready_queue::best(const std::string& task_type, timestamp now,
                                                        const fits& has_room, uint64_t round) const {
  std::vector<candidate> all;
  find_contenders(task_type, now, has_room, round, all);
  const auto first =
    std::min_element(all.begin(), all.end(), [](const auto& x, const auto& y) { return place_of(x) < place_of(y); });
  return first != all.end() ? std::optional{*first} : std::nullopt;
}

std::optional<ready_queue::candidate> ready_queue::first_with_demand(const std::string& task_type, timestamp now,
                                                                     const fits& possible) const {
  std::optional<candidate> result;
  for (const auto& [which, range] : ranges_of(task_type)) {
    if (!which.second)
      continue;
    const ready_key* first = nullptr;
    range.for_each_head([&](const ready_key& key, size_t) {
      const auto& x = key.demand;
      if ((x.cpu > 0 || x.io > 0 || x.memory_mb > 0) && (!first || arrival_of(key) < arrival_of(*first)) &&
          possible(key))
        first = &key;
    });
    if (!first)
      continue;
    candidate next{which.first, *first, rank(which.first, first->queued, now), true};
    if (!result || place_of(next) < place_of(*result))
      result = std::move(next);
  }
  return result;
}

std::vector<ready_key> ready_queue::take_stranded(const std::function<bool(const std::string&)>& is_absent,
                                                  size_t limit) {
  auto is_stranded = [&](const ready_key& x) { return x.where && !x.where->node.empty() && is_absent(x.where->node); };
  std::vector<ready_key> result;
  for (const auto& task_type : active_)
    if (const auto all = queues_.find(task_type); all != queues_.end())
      for (auto& [which, range] : all->second)
        if (which.second)
          for (auto& key : range.crowding(is_stranded, limit - result.size()))
            range.erase(result.emplace_back(std::move(key)));
  return result;
}

std::vector<ready_key> ready_queue::take_of_tenants(const std::set<uint64_t>& tenants, size_t limit) {
  std::vector<std::tuple<std::string, range_key, ready_key>> found;
  for (const auto& of_type : queues_)
    for (const auto& range : of_type.second)
      range.second.for_each_task([&](const ready_key& key) {
        if (found.size() < limit && tenants.count(key.tenant) > 0)
          found.emplace_back(of_type.first, range.first, key);
      });
  std::vector<ready_key> result;
  for (auto& [task_type, which, key] : found) {
    result.push_back(std::move(key));
    change_range(task_type, which, [&](ready_range& range) { range.erase(result.back()); });
  }
  return result;
}

bool ready_queue::idle(const task_spec& spec) const {
  const auto& all = ranges_of(spec.task_type);
  return std::all_of(all.begin(), all.end(), [&](const auto& x) {
    return x.first.second != asks_for_resources(spec) || x.second.idle(constraint_class_of(spec));
  });
}

// -- pages -----------------------------------------------------------------------

std::vector<ready_request> ready_queue::wanted_pages() {
  std::vector<ready_request> result;
  for (auto task_type = active_.begin(); task_type != active_.end();) {
    auto is_oversized = false;
    if (const auto all = queues_.find(*task_type); all != queues_.end())
      for (auto& [which, range] : all->second) {
        range.want_pages({*task_type, which.second, which.first, {}, 0}, result);
        is_oversized = is_oversized || range.is_oversized();
      }
    task_type = is_oversized ? std::next(task_type) : active_.erase(task_type);
  }
  return result;
}

void ready_queue::add_page(const ready_page& page) {
  std::vector<ready_key> found;
  found.reserve(page.items.size());
  for (const auto& item : page.items)
    found.emplace_back(key_of(*item.task.spec, item.state)).order = item.order;
  change_range(page.task_type, {page.importance, page.resources},
               [&](ready_range& range) { range.add_page(page, std::move(found)); });
}

void ready_queue::page_failed(const ready_request& request) {
  change_range(request.task_type, {request.importance, request.resources},
               [&](ready_range& range) { range.page_failed(request.classes); });
}

// -- counting --------------------------------------------------------------------

uint64_t ready_queue::ahead_of(const task_spec& spec, const task_state& state, const fits& shares) const {
  auto own_key = ready_key_of(spec, state);
  uint64_t count = 0;
  auto is_before = [&](priority importance, const ready_key& key) {
    if (importance != spec.importance)
      return importance < spec.importance;
    return key.constraints == own_key.constraints ? key < own_key : arrival_of(key) < arrival_of(own_key);
  };
  for (const auto& [which, range] : ranges_of(spec.task_type)) {
    std::set<uint64_t> rivals;
    range.for_each_head([&](const ready_key& key, size_t) {
      if (shares(key))
        rivals.insert(key.constraints);
    });
    range.for_each_task([&, importance = which.first](const ready_key& key) {
      count += rivals.count(key.constraints) > 0 && is_before(importance, key) ? 1 : 0;
    });
  }
  return count;
}

priority_counts ready_queue::waiting(const std::string& task_type, timestamp now, uint32_t limit,
                                     const fits& has_room) const {
  priority_counts counts{};
  active_.insert(task_type);
  for (const auto& [which, range] : ranges_of(task_type)) {
    range.choose(has_room); // if it finds nothing, the range looks further
    range.for_each_head([&, importance = which.first](const ready_key& key, size_t tasks) {
      auto& count = counts[static_cast<size_t>(std::ceil(rank(importance, key.queued, now)))];
      if (count < limit && has_room(key))
        count = static_cast<uint32_t>(std::min<size_t>(count + tasks, limit));
    });
  }
  return counts;
}

uint64_t ready_queue::size() const {
  uint64_t total = 0;
  for (const auto& [task_type, all] : queues_)
    for (const auto& [which, range] : all)
      total += range.size();
  return total;
}

} // namespace overwatch
