#include "actors/state/limits/parked_order.hpp"

#include "actors/state/values/keys.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace overwatch {

void parked_order::add(const std::string& reason, uint64_t rank, const task_id& id) {
  auto key = keys::parked(partition_, id, reason, rank);
  if (auto i = lower_bounds_.find(reason); i != lower_bounds_.end() && key <= i->second.key)
    i->second = {key, true};
  changes_[std::move(key)] = {true, next_flush_};
}

void parked_order::remove(const std::string& reason, uint64_t rank, const task_id& id) {
  auto key = keys::parked(partition_, id, reason, rank);
  if (auto i = lower_bounds_.find(reason); i != lower_bounds_.end() && key == i->second.key)
    i->second.exact = false;
  changes_[std::move(key)] = {false, next_flush_};
}

bool parked_order::has_before(const std::string& reason, uint64_t rank, const task_id& id) {
  auto prefix = keys::parked_prefix(partition_, reason);
  auto key = keys::parked(partition_, id, reason, rank);
  auto& bound = lower_bounds_.try_emplace(reason, lower_bound{prefix, false}).first->second;
  if (!bound.exact && bound.key < key) {
    auto last = keys::after_prefix(prefix);
    bound.key = first_from(bound.key, last);
    bound.exact = bound.key != last;
  }
  return bound.key < key;
}

// The lowest key of a parked task in [first, last), or `last`.
std::string parked_order::first_from(const std::string& first, const std::string& last) const {
  auto result = last;
  for (auto i = base_.scan(key_space::state, first, last); i->valid() && result == last; i->next())
    if (std::string key{i->key()}; !changes_.contains(key))
      result = std::move(key);
  auto end = changes_.lower_bound(result);
  auto changed = std::find_if(changes_.lower_bound(first), end, [](const auto& x) { return x.second.parked; });
  return changed != end ? changed->first : result;
}

void parked_order::flushed(uint64_t number) {
  for (auto i = changes_.begin(); i != changes_.end();)
    i = i->second.flush_number <= number ? changes_.erase(i) : std::next(i);
}

} // namespace overwatch
