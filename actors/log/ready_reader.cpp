#include "actors/log/ready_reader.hpp"

#include "actors/state/tasks/ready_index.hpp"
#include "actors/state/values/task_codec.hpp"

#include <algorithm>
#include <array>

namespace overwatch {

namespace {

// Calls `each(position, has_more)` with the first key of each group that shares `group_bytes` bytes. Returns true if it
// has reached the cursor's end.
template <class Each>
bool visit_ready_groups(store_cursor& cursor, size_t group_bytes, size_t limit, Each each) {
  std::string group;
  for (; limit > 0 && cursor.valid(); --limit) {
    const auto position = position_in_ready_key(cursor.key());
    group = cursor.key().substr(0, group_bytes);
    cursor.next();
    const auto has_more = cursor.valid() && cursor.key().starts_with(group);
    each(position, has_more);
    if (has_more)
      cursor.seek(keys::after_prefix(group));
  }
  return !cursor.valid();
}

} // namespace

ready_page read_ready_positions(const store_reader& db, partition_id partition, const ready_request& x) {
  ready_page page{x.task_type};
  const auto prefix = ready_index_prefix(partition, x.task_type);
  for (const auto& part : x.parts) {
    auto& found = page.parts.emplace_back(ready_page::part{part});
    const auto limit = std::min<size_t>(part.limit, x.limit - page.items.size());
    if (limit == 0)
      continue;
    const auto key = ready_index_key(partition, x.task_type, part.at);
    const std::array<size_t, 4> shared_bytes{prefix.size(), prefix.size() + ready_queue_bytes,
                                             prefix.size() + ready_lane_bytes, key.size()};
    const auto range = key.substr(0, shared_bytes[static_cast<size_t>(part.by)]);
    const auto group_bytes = shared_bytes[static_cast<size_t>(part.by) + 1];
    // Each part has its own bounds, or it would end with a walk over the deleted keys of the next lane.
    const auto last = keys::after_prefix(range);
    const auto first = part.continues ? std::min(keys::after_prefix(key.substr(0, group_bytes)), last) : range;
    found.exhausted = visit_ready_groups(*db.scan(key_space::state, first, last), group_bytes, limit,
                                         [&](const ready_position& position, bool has_more) {
                                           page.items.push_back({position.id});
                                           found.positions.push_back({position, has_more});
                                         });
  }
  return page;
}

runnable_page read_runnable(const store_reader& db, partition_id partition) {
  constexpr size_t max_lanes = 4'096;
  runnable_page page;
  for (const auto& [task_type, count] : read_ready_counts(db, partition)) {
    const auto prefix = ready_index_prefix(partition, task_type);
    std::optional<ready_position> oldest;
    ready_queue_id last_queue;
    uint64_t queues = 0;
    visit_ready_groups(*db.scan(key_space::state, prefix, keys::after_prefix(prefix)), prefix.size() + ready_lane_bytes,
                       max_lanes, [&](const ready_position& x, bool) {
                         queues += !oldest || last_queue < x.queue ? 1 : 0;
                         last_queue = x.queue;
                         if (!oldest || arrival_in_order(x.order) < arrival_in_order(oldest->order))
                           oldest = x;
                       });
    task_spec spec;
    task_state state;
    if (oldest && read_task(db, partition, oldest->id, spec, state, nullptr))
      page.types.push_back({task_type, count, state.queued_at.value_or(spec.created_at), 0, queues});
  }
  return page;
}

} // namespace overwatch
