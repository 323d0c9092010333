#pragma once

#include "actors/edge/effects.hpp"
#include "actors/health/alerts/repairs.hpp"
#include "actors/health/checks/resource_book.hpp"
#include "actors/seams/series_store.hpp"

namespace overwatch {

/// Stands in for the health manager on an edge node, online or not: keeps the monitors, records status changes and
/// samples for the outbox, and starts repairs. Its values begin with `monitor/`. Without actors, clock and I/O.
class local_monitors {
public:
  local_monitors(std::string node, uint64_t seed, const edge_values& stored, timestamp now);
  local_monitors(const local_monitors&) = delete;
  local_monitors& operator=(const local_monitors&) = delete;

  /// The version of the orders that it has from the cluster; 0: none.
  uint64_t version() const;

  /// From the cluster. May change nothing.
  void obey(const watch_orders& orders, timestamp now, edge_effects& out);

  /// From the node's watcher, which gets the result as its answer.
  watch_orders hear(const watch_report& report, timestamp now, edge_effects& out);

  /// From the node's watcher. They are gathered, and go to the outbox with `flush`.
  void add(std::vector<series_sample> samples, edge_effects& out);

  /// Called every 30 s, and before the node stops.
  void flush(edge_effects& out);

  /// All resources as they are now, for the cluster; nothing while the watcher has not reported.
  std::optional<watch_report> current() const;

  /// One of the node's own tasks has ended, after all of its attempts.
  void task_ended(const task_record& task, timestamp now, edge_effects& out);

  /// Whether an unfinished repair may still start.
  bool wants_repair(const task_id& task, timestamp now);

  /// Called at least every 5 s.
  void tick(timestamp now, edge_effects& out);

  /// The completed repairs that did not help, and whose snapshots are to be restored. Call it after `hear` and `tick`.
  std::vector<task_id> take_rollbacks() { return std::exchange(rollbacks_, {}); }

private:
  struct counters {
    uint64_t sequence = 0; // of the newest status change
    uint64_t stream = 0;
    timestamp batch; // the number of the newest one
    timestamp clock; // when they were stored

    template <class Inspector>
    friend Inspector::result_type inspect(Inspector& f, counters& x) {
      return f(x.sequence, x.stream, x.batch, x.clock);
    }
  };

  void take_orders(const watch_orders& orders);
  watch_orders orders_for_watcher(uint64_t known) const;
  void take(resource_state x, timestamp now);
  void forget(const resource_book::key& x, timestamp now);
  void follow_clock(timestamp now);
  void advance(timestamp now, edge_effects& out);
  void collect_repair_steps();
  void store(timestamp now, edge_effects& out);
  watch_report all_resources() const;

  std::string node_;
  task_id_generator ids_;
  uint64_t version_ = 0;
  counters counters_;
  bool reported_ = false; // the watcher has, since the start
  bool complete_ = false; // it has reported all resources of these orders

  // The same decisions as in the health manager. These alerts only drive repairs, and never leave the node.
  monitor_book monitors_;
  silence_book silences_;
  resource_book resources_;
  alert_book alerts_;
  message_holds holds_;
  repairs repairs_;

  edge_status_change change_; // that the current call has gathered
  std::vector<series_sample> samples_;
  std::vector<task_id> rollbacks_;
};

} // namespace overwatch
