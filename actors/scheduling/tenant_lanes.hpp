#pragma once

#include "actors/interfaces/log.hpp"
#include "actors/scheduling/ready_key.hpp"
#include "actors/scheduling/window.hpp"

#include <functional>
#include <map>
#include <set>
#include <vector>

namespace overwatch {

/// One ready queue: a window over each tenant's tasks, and the tenants in the order of their turns.
///
/// It holds a bounded number of lanes. With more tenants, it sweeps over the store's lanes again and again, and a lane
/// makes room once it has had its start.
class tenant_lanes {
public:
  /// `limit`: the most lanes, and the most tasks of one lane. `complete`: the store has no task in this queue.
  tenant_lanes(ready_queue_id id, size_t limit, bool complete) : id_{id}, limit_{limit}, is_complete_{complete} {}
  tenant_lanes(const tenant_lanes&) = delete; // `by_turn_` points into `lanes_`
  tenant_lanes& operator=(const tenant_lanes&) = delete;

  const ready_queue_id& id() const { return id_; }

  /// `lane_limit` is the initial size of a new lane's window, which grows when it runs dry.
  void insert(const ready_key& key, uint64_t index, size_t lane_limit);

  /// The task has left the queue. Without a start, its tenant's turn is unknown again, because `pop` has counted one.
  void erase(const ready_position& x, bool started);

  /// The oldest task of the tenant whose turn it is; null if none is in memory. Valid until the queue changes.
  const ready_key* next() const { return by_turn_.empty() ? nullptr : &(*by_turn_.begin())->tasks.front(); }

  /// Likewise the oldest task of this tenant, with the earliest turn that it can have.
  std::pair<const ready_key*, turn_time> next_of(uint64_t tenant) const;

  /// These need `next`. `postpone` moves its tenant behind those that have waited since before `turn`.
  turn_time turn() const { return (*by_turn_.begin())->turn; }
  void postpone(turn_time turn);

  /// Takes `next` out, whose tenant has its next turn no earlier than `turn`.
  void pop(turn_time turn);

  /// Takes at most `limit` tasks of one tenant, or of any.
  void take(std::optional<uint64_t> tenant, size_t limit, std::vector<ready_key>& to);

  /// Calls `each` with the window of each tenant that has tasks in memory, in the order of their turns, until it
  /// returns false.
  void for_each_lane(const std::function<bool(const window<ready_key>&)>& each) const;

  /// Stands for all its tasks in the choice of a worker. Null until one has been seen.
  const ready_key* sample() const { return next() != nullptr ? next() : sample_ ? &*sample_ : nullptr; }
  void set_sample(ready_key key);

  /// True if no task is in memory, but a page may bring some that were not submitted just now.
  bool awaits_page() const;
  bool has_started_since_page() const { return has_started_since_page_; }
  bool is_complete() const { return is_complete_; } ///< every lane of the store is in memory
  bool idle() const { return is_complete_ && lanes_.empty(); }
  size_t size() const { return size_; }
  size_t tenants() const { return lanes_.size(); }

  /// True if it is time for a page. `add_parts` then also fills the windows that are only half empty.
  bool is_low() const;
  void add_parts(std::vector<ready_request::part>& to);

  /// `keys` are those of `x.positions`, and nothing for a task that has ended. `applied` is that of the page.
  void add_page(const ready_page::part& x, const std::vector<std::optional<ready_key>>& keys, uint64_t applied,
                size_t lane_limit);
  void page_failed();

  /// It gets no page for a while, so the tasks that it lacks no longer count as submitted just now.
  void fall_behind();

  /// Whether `is_low` may have become true since the last call.
  bool take_shortage() { return std::exchange(has_shortage_, false); }

private:
  struct lane {
    window<ready_key> tasks;
    turn_time turn{};
    task_id first{};        // orders equal turns
    bool caught_up = false; // its last page reached its end, so only new tasks are missing

    bool is_low() const { return tasks.incomplete() && tasks.size() <= tasks.limit() / 4; }
  };
  using lane_map = std::map<uint64_t, lane>;

  struct by_turn {
    bool operator()(const lane* x, const lane* y) const {
      return std::tie(x->turn, x->first) < std::tie(y->turn, y->first);
    }
  };

  bool is_crowded() const { return lanes_.size() > limit_ / 2; }
  template <class Change>
  void change(lane_map::iterator x, Change edit);
  void set_turn(lane& x, turn_time turn);
  void add_lanes(const ready_page::part& x, const std::vector<std::optional<ready_key>>& keys, uint64_t applied,
                 size_t lane_limit);
  void note_hidden_lane();

  ready_queue_id id_;
  size_t limit_;
  lane_map lanes_;                   // by tenant
  std::set<lane*, by_turn> by_turn_; // those with tasks in memory
  std::optional<ready_key> sample_;
  size_t size_ = 0;
  bool has_shortage_ = false;
  bool has_started_since_page_ = false;

  bool is_complete_;
  std::optional<uint64_t> swept_to_; // the last tenant that this sweep has read
  bool needs_next_sweep_ = false;
  bool is_caught_up_ = false; // the last page ended a sweep
  uint64_t newest_index_ = 0; // of the log entries that have added a task
  uint64_t hidden_at_ = 0;    // the same when a lane was last left out
};

} // namespace overwatch
