#include "actors/scheduling/tenant_lanes.hpp"

#include <algorithm>

namespace overwatch {

// -- tasks ---------------------------------------------------------------------

// Every change of a window goes through here. It may remove the lane.
template <class Change>
void tenant_lanes::change(lane_map::iterator x, Change edit) {
  auto& own = x->second;
  const auto before = own.tasks.size();
  edit(own.tasks);
  size_ += own.tasks.size() - before;
  has_shortage_ = has_shortage_ || own.is_low();
  own.caught_up = own.caught_up && own.is_low(); // otherwise no page follows, and the missing tasks grow old
  if (own.tasks.empty()) {
    if (before > 0)
      by_turn_.erase(&own);
    if (!own.tasks.incomplete())
      lanes_.erase(x);
    has_shortage_ = has_shortage_ || !is_complete_;
  } else if (before == 0) {
    own.first = own.tasks.front().id;
    by_turn_.insert(&own);
  }
}

void tenant_lanes::set_turn(lane& x, turn_time turn) {
  auto node = x.tasks.empty() ? decltype(by_turn_)::node_type{} : by_turn_.extract(&x);
  x.turn = turn;
  by_turn_.insert(std::move(node));
}

void tenant_lanes::note_hidden_lane() {
  is_complete_ = is_caught_up_ = false;
  needs_next_sweep_ = true;
  hidden_at_ = newest_index_;
}

void tenant_lanes::set_sample(ready_key key) {
  key.losses = 0;
  sample_ = std::move(key);
}

// While lanes are hidden, new ones leave half of the room to the sweep.
void tenant_lanes::insert(const ready_key& key, uint64_t index, size_t lane_limit) {
  newest_index_ = index;
  auto own = lanes_.find(key.tenant);
  if (own == lanes_.end() && (is_complete_ ? lanes_.size() < limit_ : !is_crowded()))
    own = lanes_.emplace(key.tenant, lane{{lane_limit, is_complete_}}).first;
  if (!sample_ && (own == lanes_.end() || own->second.tasks.incomplete()))
    set_sample(key);
  if (own == lanes_.end()) {
    note_hidden_lane();
    return;
  }
  auto& x = own->second;
  if (x.tasks.empty() || key < x.tasks.front()) // it may return from a start that was refused
    set_turn(x, {});
  change(own, [&](auto& tasks) { tasks.insert(key, index); });
}

void tenant_lanes::erase(const ready_position& x, bool started) {
  const auto own = lanes_.find(x.tenant);
  if (own == lanes_.end())
    return;
  if (!started)
    set_turn(own->second, {});
  change(own, [&](auto& tasks) { tasks.erase({x.order, x.id}); });
}

std::pair<const ready_key*, turn_time> tenant_lanes::next_of(uint64_t tenant) const {
  const auto own = lanes_.find(tenant);
  if (own == lanes_.end() || own->second.tasks.empty())
    return {};
  return {&own->second.tasks.front(), own->second.turn};
}

void tenant_lanes::postpone(turn_time turn) { set_turn(**by_turn_.begin(), turn); }

void tenant_lanes::pop(turn_time turn) {
  has_started_since_page_ = true;
  const auto own = lanes_.find(next()->tenant);
  if (!sample_ && (!is_complete_ || own->second.tasks.incomplete()))
    set_sample(*next());
  if (own->second.turn < turn)
    set_turn(own->second, turn);
  if (is_complete_ || !is_crowded()) {
    change(own, [](auto& tasks) { tasks.pop_front(); });
    return;
  }
  if (own->second.tasks.size() > 1 || own->second.tasks.incomplete())
    note_hidden_lane();
  change(own, [this](auto& tasks) { tasks = {limit_, true}; });
}

void tenant_lanes::take(std::optional<uint64_t> tenant, size_t limit, std::vector<ready_key>& to) {
  for (; limit > 0 && next() != nullptr; --limit) {
    const auto own = lanes_.find(tenant.value_or(next()->tenant));
    if (own == lanes_.end() || own->second.tasks.empty())
      return;
    to.push_back(own->second.tasks.front());
    change(own, [](auto& tasks) { tasks.pop_front(); });
  }
}

void tenant_lanes::for_each_lane(const std::function<bool(const window<ready_key>&)>& each) const {
  for (auto i = by_turn_.begin(); i != by_turn_.end() && each((*i)->tasks);)
    ++i;
}

// -- pages ---------------------------------------------------------------------

bool tenant_lanes::awaits_page() const {
  return by_turn_.empty() && ((!is_complete_ && !is_caught_up_) ||
                              std::ranges::any_of(lanes_, [](const auto& x) { return !x.second.caught_up; }));
}

bool tenant_lanes::is_low() const {
  return (!is_complete_ && !is_crowded()) ||
         std::ranges::any_of(lanes_, [](const auto& x) { return x.second.is_low(); });
}

void tenant_lanes::add_parts(std::vector<ready_request::part>& to) {
  for (auto& [tenant, own] : lanes_) {
    auto& tasks = own.tasks;
    if (!tasks.wants_page())
      continue;
    const auto& after = tasks.page_start();
    if (tasks.empty() && after)
      tasks.set_limit(std::min(2 * tasks.limit(), limit_));
    to.push_back({ready_request::step::task,
                  {id_, tenant, after ? after->order : 0, after ? after->id : task_id{}},
                  after.has_value(),
                  static_cast<uint32_t>(tasks.page_size())});
  }
  if (is_complete_ || is_crowded())
    return;
  needs_next_sweep_ = needs_next_sweep_ && swept_to_.has_value();
  to.push_back({ready_request::step::lane,
                {id_, swept_to_.value_or(0)},
                swept_to_.has_value(),
                static_cast<uint32_t>(limit_ - lanes_.size())});
}

void tenant_lanes::add_page(const ready_page::part& x, const std::vector<std::optional<ready_key>>& keys,
                            uint64_t applied, size_t lane_limit) {
  has_started_since_page_ = has_started_since_page_ && x.positions.empty(); // other parts may have filled the page
  if (x.asked.by == ready_request::step::lane) {
    add_lanes(x, keys, applied, lane_limit);
    return;
  }
  const auto own = lanes_.find(x.asked.at.tenant);
  if (own == lanes_.end() || !own->second.tasks.is_loading())
    return; // it has made room since
  std::vector<ready_key> found;
  found.reserve(keys.size());
  for (const auto& key : keys)
    if (key)
      found.push_back(*key);
  std::optional<ready_key> reached;
  if (!x.positions.empty())
    reached = ready_key{x.positions.back().at.order, x.positions.back().at.id};
  own->second.caught_up = x.exhausted;
  change(own, [&](auto& tasks) { tasks.add_page(found, x.exhausted, applied, reached); });
}

// A lane that was left out after the page had been read may have tasks that the page lacks, also in front.
void tenant_lanes::add_lanes(const ready_page::part& x, const std::vector<std::optional<ready_key>>& keys,
                             uint64_t applied, size_t lane_limit) {
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto& found = x.positions[i];
    swept_to_ = found.at.tenant;
    const auto [own, is_new] = lanes_.emplace(found.at.tenant, lane{{lane_limit, false}});
    if (is_new && keys[i] && hidden_at_ <= applied)
      change(own, [&](auto& tasks) { tasks.add_page({*keys[i]}, !found.has_more, applied); });
  }
  is_caught_up_ = x.exhausted;
  if (!x.exhausted)
    return;
  swept_to_.reset();
  is_complete_ = !needs_next_sweep_;
}

void tenant_lanes::page_failed() {
  for (auto& [tenant, own] : lanes_)
    own.tasks.page_failed();
}

void tenant_lanes::fall_behind() {
  is_caught_up_ = false;
  for (auto& [tenant, own] : lanes_)
    own.caught_up = false;
}

} // namespace overwatch
