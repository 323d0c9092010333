#pragma once

#include "actors/state/log/partition_context.hpp"

#include <array>
#include <map>
#include <string_view>
#include <unordered_map>

namespace overwatch {

/// Ranges of positions that were given back: the last of each, and its first.
using unused_places = std::map<uint64_t, uint64_t>;

/// Frees a position of a sequence that ends at `last`. Once all positions behind it are free, `last` falls below it.
void give_back_place(uint64_t place, uint64_t& last, unused_places& unused);

/// Positions in the ready queues, by start-time fair queueing (Goyal, Vin and Cheng, 1996) with tasks of equal size. A
/// flow is the tasks of one type, priority and fairness key. Flows take turns, and an idle flow earns no credit.
///
/// In `turns_format`, `turn_table` numbers new tasks, and this table follows the starts. Later formats use neither.
class flow_table {
public:
  explicit flow_table(const partition_context& context);

  /// The position after the last one of the task's flow, or after the latest start if that is greater.
  uint64_t next_place(const task_spec& spec);
  void start(const task_spec& spec, uint64_t place);

  /// A task leaves the queue without a start. Once none is behind it in its flow, the next task takes its position.
  void give_back(const task_spec& spec, uint64_t place);

  uint64_t latest_start(const task_spec& spec) { return flow_of(spec).virtual_time; }

  /// The last position of the task's flow. It may be 0 once the starts of all classes have reached it.
  uint64_t last_place(const task_spec& spec);

  /// True if this stored key belongs to a flow without queued tasks, which a flush may remove at any time.
  bool is_idle(std::string_view key, std::string_view value) const;

  void flush(write_batch& batch);

private:
  struct flow_place {
    uint64_t place = 0; // the last one assigned
    bool dirty = false;
    unused_places unused;
  };
  struct flow_clock {
    uint64_t virtual_time = 0;                          // the greatest position that has started
    std::unordered_map<std::string, flow_place> newest; // by fairness key
    std::vector<std::string> dirty;
    bool time_dirty = false;
    size_t swept = 0; // the number of flows at the last sweep
  };
  using type_flows = std::array<flow_clock, priority_names.size()>;

  static void load(flow_place& x, std::string_view value);
  flow_clock& flow_of(const task_spec& spec);

  const partition_context& context_;
  std::map<std::string, type_flows, std::less<>> flows_; // by task type
};

} // namespace overwatch
