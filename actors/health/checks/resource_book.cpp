#include "actors/health/checks/resource_book.hpp"

#include <algorithm>

namespace overwatch {

namespace {

using resource_index = std::map<std::string, std::set<resource_book::key>>;

void leave_index(resource_index& index, const std::string& name, const resource_book::key& where) {
  auto i = index.find(name);
  if (i != index.end() && i->second.erase(where) > 0 && i->second.empty())
    index.erase(i);
}

const std::set<resource_book::key>& keys_in(const resource_index& index, const std::string& name) {
  static const std::set<resource_book::key> none;
  auto i = index.find(name);
  return i == index.end() ? none : i->second;
}

} // namespace

// Of a monitor that moved, the node that had it before may report once more.
bool resource_book::take(const resource_state& x, bool pushed) {
  auto [i, is_new] = entries_.try_emplace({x.resource_type, x.resource_id});
  auto& known = i->second;
  if (is_new && entries_.size() > max_resources) {
    entries_.erase(i);
    return false;
  }
  auto other = !is_new && !pushed && !known.missed_since && known.state.node != x.node;
  auto knows_less = x.status == health_status::no_data && known.state.status != health_status::no_data;
  if (other && (knows_less || x.checked_at < known.state.checked_at))
    return false;
  known.pushed = pushed;
  set_state({x.resource_type, x.resource_id}, known, x);
  known.missed_since.reset();
  std::set<std::string> had_value;
  for (const auto& reading : x.readings)
    if (reading.value || known.had_value.count(reading.metric) > 0)
      had_value.insert(reading.metric);
  if (x.problem.empty()) // then these are all that it has
    known.had_value = std::move(had_value);
  else
    known.had_value.merge(had_value);
  return true;
}

void resource_book::expect(const resource_state& x, timestamp now) {
  auto& known = entries_[{x.resource_type, x.resource_id}];
  auto readings = std::move(known.state.readings); // of another alert of it
  for (const auto& reading : x.readings) {
    readings.push_back(reading);
    known.had_value.insert(reading.metric);
  }
  set_state({x.resource_type, x.resource_id}, known, x);
  known.state.readings = std::move(readings);
  known.missed_since = now;
}

void resource_book::set_state(const key& where, entry& known, resource_state x) {
  if (known.state.monitor != x.monitor)
    leave_index(of_monitor_, known.state.monitor, where);
  of_monitor_[x.monitor].insert(where);
  if (known.state.node != x.node || known.pushed)
    leave_index(of_node_, known.state.node, where);
  if (!known.pushed)
    of_node_[x.node].insert(where);
  known.state = std::move(x);
}

void resource_book::remove(const key& x) {
  auto i = entries_.find(x);
  if (i == entries_.end())
    return;
  leave_index(of_monitor_, i->second.state.monitor, i->first);
  leave_index(of_node_, i->second.state.node, i->first);
  entries_.erase(i);
}

std::set<resource_book::key> resource_book::of_monitor(const std::string& name) const {
  return keys_in(of_monitor_, name);
}

const std::set<resource_book::key>& resource_book::of_node(const std::string& name) const {
  return keys_in(of_node_, name);
}

bool resource_book::has_blind_sibling(const resource_state& x, bool same_node) const {
  const auto& candidates = same_node ? of_node(x.node) : keys_in(of_monitor_, x.monitor);
  return std::any_of(candidates.begin(), candidates.end(), [&](const key& where) {
    const auto& other = entries_.at(where);
    return other.state.monitor == x.monitor && where.second != x.resource_id && !other.missed_since &&
           other.state.status == health_status::no_data && !other.state.problem.empty();
  });
}

void resource_book::miss(const key& x, timestamp now) {
  if (auto i = entries_.find(x); i != entries_.end() && !i->second.missed_since && !i->second.pushed)
    i->second.missed_since = now;
}

void resource_book::miss_others(const watch_report& x, timestamp now) {
  std::set<key> said;
  for (const auto& one : x.resources)
    said.emplace(one.resource_type, one.resource_id);
  for (const auto& where : of_node(x.node))
    if (said.count(where) == 0)
      miss(where, now);
}

std::vector<resource_book::key> resource_book::lost(timestamp now,
                                                    const std::function<bool(const resource_state&)>& waits) {
  std::vector<key> result;
  for (auto& [key, known] : entries_)
    if (known.missed_since) {
      if (waits(known.state))
        known.missed_since = now;
      else if (now - *known.missed_since >= missed_for)
        result.push_back(key);
    }
  return result;
}

const resource_book::entry* resource_book::find(const std::string& type, const std::string& id) const {
  auto i = entries_.find({type, id});
  return i == entries_.end() ? nullptr : &i->second;
}

void resource_book::move_times(std::chrono::microseconds by) {
  for (auto& [key, known] : entries_)
    if (known.missed_since)
      *known.missed_since += by;
}

} // namespace overwatch
