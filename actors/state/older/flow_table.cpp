#include "actors/state/older/flow_table.hpp"

#include "actors/state/values/keys.hpp"
#include "actors/state/older/turn_table.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

constexpr size_t min_flows_to_sweep = 1'024; // of one type and priority
constexpr size_t max_unused_ranges = 4'096;  // of one flow

// The position that the starts of every class have reached in the store. `name` is the type and the priority.
uint64_t slowest_stored_start(const partition_context& context, const std::string& name) {
  const auto prefix = keys::limits(context.partition, keys::limit_table::class_turns) + name;
  auto place = UINT64_MAX;
  for (auto i = context.base.scan(key_space::state, prefix, keys::after_prefix(prefix)); i->valid(); i->next())
    place =
      std::min(place, 2 * read_stored<class_turns>(context.base, std::string{i->key()}, "a class is readable")->round);
  return place;
}

} // namespace

void give_back_place(uint64_t place, uint64_t& last, unused_places& unused) {
  if (place > last)
    return;
  auto first = place;
  if (auto below = unused.extract(place - 1))
    first = below.mapped();
  if (auto above = unused.upper_bound(place); above != unused.end() && above->second == place + 1)
    above->second = first;
  else if (place == last)
    last = first - 1;
  else if (unused.size() < max_unused_ranges)
    unused.emplace(place, first);
}

flow_table::flow_table(const partition_context& context) : context_{context} {
  auto first = keys::prefix(context_.partition, 'n');
  for (auto i = context_.base.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next()) {
    auto rest = i->key().substr(first.size());
    auto end = rest.find('\0');
    task_spec of;
    of.task_type = std::string{rest.substr(0, end)};
    of.importance = static_cast<priority>(rest[end + 1]);
    auto& flow = flow_of(of);
    auto place = keys::read_u64(i->value());
    if (rest.size() == end + 2)
      flow.virtual_time = place;
    else
      load(flow.newest[std::string{rest.substr(end + 3)}], i->value());
  }
}

void flow_table::load(flow_place& x, std::string_view value) {
  x.place = keys::read_u64(value);
  for (value.remove_prefix(8); !value.empty(); value.remove_prefix(16))
    x.unused.emplace(keys::read_u64(value), keys::read_u64(value.substr(8)));
}

flow_table::flow_clock& flow_table::flow_of(const task_spec& spec) {
  auto i = flows_.find(spec.task_type);
  if (i == flows_.end()) {
    i = flows_.emplace(spec.task_type, type_flows{}).first;
    for (auto& flow : i->second)
      flow.virtual_time = context_.totals.last_order;
  }
  return i->second[static_cast<size_t>(spec.importance)];
}

uint64_t flow_table::next_place(const task_spec& spec) {
  auto& flow = flow_of(spec);
  auto& newest = flow.newest[spec.fairness_key];
  newest.unused.erase(newest.unused.begin(), newest.unused.upper_bound(flow.virtual_time));
  newest.place = std::max(flow.virtual_time, newest.place) + 1;
  if (!std::exchange(newest.dirty, true))
    flow.dirty.push_back(spec.fairness_key);
  return newest.place;
}

void flow_table::start(const task_spec& spec, uint64_t place) {
  auto& flow = flow_of(spec);
  flow.virtual_time = std::max(flow.virtual_time, place);
  flow.time_dirty = true;
}

void flow_table::give_back(const task_spec& spec, uint64_t place) {
  if (context_.format < queue_format)
    return;
  auto& flow = flow_of(spec);
  auto i = flow.newest.find(spec.fairness_key);
  if (i == flow.newest.end() || place <= flow.virtual_time || place > i->second.place)
    return;
  give_back_place(place, i->second.place, i->second.unused);
  if (!std::exchange(i->second.dirty, true))
    flow.dirty.push_back(spec.fairness_key);
}

uint64_t flow_table::last_place(const task_spec& spec) {
  const auto& flow = flow_of(spec);
  const auto i = flow.newest.find(spec.fairness_key);
  return i != flow.newest.end() ? i->second.place : 0;
}

bool flow_table::is_idle(std::string_view key, std::string_view value) const {
  auto rest = key.substr(3);
  auto end = rest.find('\0');
  auto flows = flows_.find(rest.substr(0, end));
  return rest.size() > end + 2 && flows != flows_.end() &&
         keys::read_u64(value) <= flows->second[static_cast<uint8_t>(rest[end + 1])].virtual_time;
}

void flow_table::flush(write_batch& batch) {
  auto number = [](uint64_t x) {
    std::string value;
    keys::append_u64(value, x);
    return value;
  };
  for (auto& [task_type, flows] : flows_)
    for (size_t importance = 0; importance < flows.size(); ++importance) {
      auto& flow = flows[importance];
      const auto name = task_type + '\0' + static_cast<char>(importance);
      const auto prefix = keys::prefix(context_.partition, 'n') + name;
      if (std::exchange(flow.time_dirty, false))
        batch.put(key_space::state, prefix, number(flow.virtual_time));
      const auto has_classes = context_.format >= turns_format;
      auto passed = has_classes ? 0 : flow.virtual_time;
      if (flow.newest.size() > 2 * flow.swept + min_flows_to_sweep) {
        if (const auto stored = has_classes ? context_.base.get(key_space::state, prefix) : std::nullopt)
          passed = std::min(keys::read_u64(*stored), slowest_stored_start(context_, name));
        for (auto& [key, newest] : flow.newest)
          if (newest.place <= passed && !std::exchange(newest.dirty, true))
            flow.dirty.push_back(key);
        flow.swept = flow.newest.size();
      }
      for (const auto& key : std::exchange(flow.dirty, {})) {
        auto i = flow.newest.find(key);
        i->second.dirty = false;
        if (i->second.place > passed) {
          auto value = number(i->second.place);
          for (const auto& [last, first] : i->second.unused)
            value += number(last) + number(first);
          batch.put(key_space::state, prefix + '\1' + key, std::move(value));
        } else { // an idle flow equals one that never existed
          batch.erase(key_space::state, prefix + '\1' + key);
          flow.newest.erase(i);
        }
      }
    }
}

} // namespace overwatch
