#pragma once

#include "actors/state/limits/limit_usage.hpp"
#include "actors/state/limits/lock_watches.hpp"
#include "actors/state/limits/parked_counts.hpp"
#include "actors/state/log/stored_set.hpp"
#include "actors/state/tasks/task_table.hpp"

#include <array>
#include <functional>
#include <map>
#include <set>
#include <tuple>

namespace overwatch {

/// The tasks that keep locks between their attempts, by the reasons of those locks.
using kept_locks = std::multimap<std::string, task_id>;

/// A task's position among the tasks of one limit: its tenant's turn, then its arrival.
struct limit_turn {
  uint64_t turn = 0;
  timestamp since;
  task_id id;

  /// The `since` of a task with `resumes_locks`. Its `turn` is 0, so only another such task precedes it: one of the
  /// same or a higher priority. Before `kept_arrival_format`, all count as critical.
  static constexpr timestamp of_retry(priority x) { return timestamp{std::chrono::microseconds{static_cast<int>(x)}}; }

  bool is_of_retry() const { return since >= of_retry(priority::critical) && since <= of_retry(priority::background); }
  bool operator<(const limit_turn& y) const { return std::tie(turn, since, id) < std::tie(y.turn, y.since, y.id); }
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_turn& x) {
  return f(x.turn, x.since, x.id);
}

/// The queued tasks of one limit that are interchangeable: same type, priority, constraint class and numbers.
struct limit_group {
  priority importance = priority::normal;
  uint32_t limit = 1;
  milliseconds per{0};
  uint64_t tasks = 0;              ///< never 0
  uint64_t virtual_time = 0;       ///< the greatest turn that has started
  std::vector<limit_turn> offered; ///< sorted; these are in the ready queue
  std::optional<limit_turn> first; ///< of those that are parked here

  bool is_serial() const { return shared_limit{{}, limit, per}.is_serial(); }
  bool has_numbers_of(const limit_group& y) const { return limit == y.limit && per == y.per; }
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_group& x) {
  return f(x.importance, x.limit, x.per, x.tasks, x.virtual_time, x.offered, x.first);
}

/// Whose tasks a group has had since it was last empty.
struct limit_sharing {
  uint64_t tenant = 0;       ///< of its first task; see `tenant_hash_of`
  bool is_mixed = false;     ///< another tenant has joined
  bool is_contested = false; ///< a tenant has had to wait behind another one's task
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_sharing& x) {
  return f(x.tenant, x.is_mixed, x.is_contested);
}

/// What a group has gained with `lock_order_format`.
struct limit_standing {
  /// Of a lock: its tasks that wait somewhere else, each line counted once, and the oldest of them. Of a line: only the
  /// task that stands for it at its locks.
  uint64_t away = 0;
  std::optional<limit_turn> first_away;
  uint64_t watched_class = 0;   ///< of a lock; see `lock_watches`. 0: the group is not watched.
  timestamp narrow_until{};     ///< of another limit, in `steady_now`; the greatest time while the limit is full
  bool has_descendants = false; ///< of a lock: its tasks have `limit_place::is_descendant`
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_standing& x) {
  return f(x.away, x.first_away, x.watched_class, x.narrow_until, x.has_descendants);
}

struct limit_queue {
  std::map<uint64_t, limit_group> groups;       ///< by a hash of what their tasks have in common
  std::optional<uint64_t> reserved_by;          ///< a group that has a parked task and offers none
  std::map<uint64_t, limit_sharing> sharing;    ///< by group; since `arrival_format`
  std::map<uint64_t, limit_standing> standings; ///< by group; one that is missing has the defaults
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_queue& x) {
  if (Inspector::writes_state || !x.standings.empty())
    return f(x.groups, x.reserved_by, x.sharing, x.standings);
  if (x.sharing.empty()) // the bytes that replicas of earlier formats store
    return x.reserved_by ? f(x.groups, x.reserved_by) : f(x.groups);
  return f(x.groups, x.reserved_by, x.sharing);
}

/// The tasks of one fairness key in a group.
struct limit_tenant {
  uint64_t last_turn = 0;
  uint64_t tasks = 0;              ///< never 0
  uint64_t with_lane = 0;          ///< those of `tasks` that have `limit_place::has_lanes`
  std::optional<limit_turn> first; ///< of its lane, with the tenant's next turn
  uint64_t offers = 0;             ///< its offered tasks that have a lane; since `lock_order_format`
  uint64_t used_turn = 0;          ///< the last one that a start in another group has used; likewise
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_tenant& x) {
  if (Inspector::writes_state || x.offers > 0 || x.used_turn > 0)
    return f(x.last_turn, x.tasks, x.with_lane, x.first, x.offers, x.used_turn);
  if (x.with_lane == 0) // as for `limit_queue`
    return f(x.last_turn, x.tasks);
  return f(x.last_turn, x.tasks, x.with_lane, x.first);
}

/// Where a task is in the queues of its limits.
struct limit_place {
  enum class stage : uint8_t {
    elsewhere, ///< it waits for a gate, a scope or a node
    offered,   ///< in the ready queue
    parked,    ///< under its limit number `blocker`
    behind,    ///< in its line, behind a parked task
    at_scope,  ///< it waits for a scope, and keeps its place at its locks; since `lock_order_format`
  };
  stage at = stage::elsewhere;
  uint32_t blocker = 0;
  priority importance = priority::normal;
  timestamp since;
  std::vector<uint64_t> turns; ///< one for each of `shared_limits_of`; then the line's, once it is not their minimum
  bool was_refused = false;    ///< it was parked by the refusal of its start; since `turns_format`
  bool has_lanes = false;      ///< it gets its turns when it comes first in its lanes; since `arrival_format`
  bool has_left_lanes = false; ///< those of its limits, to lead its line; see `leave_lanes`
  bool is_descendant = false;  ///< see `passes_for_kept_locks`; since `lock_order_format`
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, limit_place& x) {
  const auto done = f(x.at, x.blocker, x.importance, x.since, x.turns);
  if (Inspector::writes_state || x.is_descendant)
    return f(x.was_refused, x.has_lanes, x.has_left_lanes, x.is_descendant);
  if (!x.has_lanes) // as for `limit_queue`
    return x.was_refused ? f(x.was_refused) : done;
  return f(x.was_refused, x.has_lanes, x.has_left_lanes);
}

/// How far the queued tasks have moved to the lines of `line_names_format`.
struct line_rebuild {
  enum class stage : uint8_t {
    emptying, ///< the locks' indexes of tasks that wait outside them
    moving,   ///< the tasks, in the order of their ids
    waking,   ///< the limits
  };
  stage at = stage::emptying;
  std::string next; ///< the stage continues at this name
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, line_rebuild& x) {
  return f(x.at, x.next);
}

/// The queues of exclusive names, concurrency keys and rate keys, since `queue_format`. They are in the store.
///
/// Each group of a limit offers only as many of its first tasks to the scheduler as the limit would let start, and
/// parks the rest. Groups offer independently, so one that has no worker holds up no other.
///
/// A group parks each tenant's tasks in a lane, by arrival. Only the first task of a lane has a turn, which follows the
/// tenant's starts and offered tasks, so a task that never ran uses none. A serial limit has no lanes, and neither
/// has a task that has waited before: these go by arrival, in front of all lanes. A start uses its tenant's turn in
/// every group of the limit, so the rounds of all groups keep in step.
///
/// An offered task may wait long for a slot, behind its tenant's other tasks. So that it hides no other tenant, a group
/// with capacity also offers the first task of each tenant that has no offer. The surplus is refused when the limit
/// fills, so a group is *narrow*, and offers few such tasks, until its limit has had capacity for `narrow_time`.
/// The narrow groups of a limit share a budget for them in each log entry. An entry that offers a task within the
/// limit's capacity has none, because that task usually fills the limit. If it does not, the limit's timer is due.
/// If slots are as scarce as the limit, offers are never refused, and stay for many rounds. So a tenant that has missed
/// a round does not wait for the offers of earlier entries: it claims free capacity, and needs no budget.
/// A group whose offers never get a slot has no rounds, so its first offer after the limit was full needs none either.
/// The budget does not apply while the groups state different numbers. A group without an offer reserves the key at the
/// next start, so the larger number would get only one start for each of the smaller one.
///
/// Tasks with the same several limits form a line. Only each tenant's first task is parked under the limit that blocks
/// it, so when another limit becomes the blocker, a few tasks move instead of the backlog.
///
/// A lock, which is a serial limit, has one *front* for each priority: its oldest task, in whichever group and wherever
/// it waits. No younger task is offered or starts. Tasks that cannot run at all are left out: those that are withdrawn,
/// those with a paused limit, and those whose class steps aside. All locks use the same order, so there is no cycle.
/// A task that has kept its names through a backoff is the front for its own and all lower priorities, and until its
/// `precedes_all_until` also for the higher ones.
///
/// A holder closes a cycle if it waits for a task that is behind one which needs the held lock. So a task is also left
/// out while another of its locks has had one holder for `long_lock_hold`, unless it has `keep_order`.
///
/// A task that keeps a lock is known to wait for its *descendants*, so these need not wait that long. They have groups
/// of their own. While the front waits for a kept lock, directly or behind other fronts, they have their own front: the
/// oldest of them that needs no kept lock. A task with `borrowed_names` counts as one of them at its other locks.
///
/// Tasks may state different numbers for a key. When a larger number lets a task overtake one that is parked under a
/// smaller number, that one's group reserves the key: groups with other numbers have no capacity until it has offered a
/// task. An offer ends the reservation, not a start, so a group without a worker holds up no other. A group whose
/// own running tasks fill its number has not been overtaken.
///
/// Invariant after `settle`: a parked task either has a limit without capacity, or is behind offered tasks that fit
/// wherever it fits, or its limit has a timer that is due.
class limit_queues {
public:
  /// The most tasks that one group offers.
  static constexpr uint32_t max_offered = 256;

  /// The groups of one limit and priority that begin to offer in one log entry. The others follow if capacity remains.
  static constexpr size_t max_woken_groups = 16;

  /// The most tasks that a narrow group offers for its tenants' sake, and the most that lead one line.
  static const size_t max_offered_while_narrow;
  static const size_t max_line_leaders;
  static constexpr milliseconds narrow_time{250};

  /// `older`: the tasks that were parked before `queue_format`. A limit offers nothing until those have joined.
  limit_queues(partition_context& context, const task_table& tasks, limit_usage& usage, const parked_counts& older,
               const kept_locks& kept);

  bool has(const task_spec& spec);

  /// Adds a queued task. `resumes`: it has waited before, and goes in front of those that have not.
  /// It takes the place of `replaced`, a task of the same tenant that has joined, in the groups that they share.
  void join(const task_spec& spec, timestamp since, bool resumes, const task_spec* replaced = nullptr);
  void leave(const task_spec& spec, bool started);

  /// Offers or parks a task that has joined. Returns the reason for which it is parked, or an empty string. It is
  /// parked if `refused_by` names one of its limits.
  std::string assign(const task_spec& spec, std::string_view refused_by = {});

  /// The task waits for something else now, and keeps its turns. Unless that is a scope, it steps aside at its locks.
  void withdraw(const task_spec& spec, bool is_for_scope);

  /// The limit under which a start of this task would overtake one that has yet to be offered, or an empty string.
  std::string overtaken_by(const task_spec& spec);

  /// A limit of the task under which tasks of another group wait, or an empty string.
  std::string contested_limit(const task_spec& spec);

  /// True if other tenants may wait behind the offered task. It must then not wait for its own tenant's backlog.
  bool is_contested(const task_spec& spec);

  /// No other task in the groups of this one has joined before the result, which is at most `now`. Nothing if one is
  /// not offered, because a group does not know the age of such tasks.
  std::optional<timestamp> others_since(const task_spec& spec, timestamp now);

  /// The task is about to start and to use its limits' capacity.
  void reserve_for_overtaken(const task_spec& spec);

  /// The next `settle` examines the limit, the task, or all tasks that the limit offers.
  void wake(const std::string& reason) { woken_.insert(reason); }
  void recheck(const task_id& id) { rechecks_.push_back(id); }
  void recheck_offered(const std::string& reason);

  struct hooks {
    std::function<void(const task_id&)> recheck; ///< must call `assign` or `withdraw` if the task is offered or parked
    std::function<void(const task_id&, const shared_limit&, timestamp)> set_timer; ///< `wake` the limit at that time
    std::function<void(const task_id&)> mark_contested; ///< `is_contested` has become true for this offered task
    std::function<bool(const task_id&)> has_paused_tenant;
    std::function<void(const task_id&)> park_for_tenant; ///< must call `withdraw`
  };

  /// Offers the tasks that the changes since the last call allow.
  void settle(const hooks& to);

  /// True if `settle` has left work for the next log entry.
  bool has_work_left() const { return unconverted_ || rebuild_ || watches_.has_woken(); }

  /// `lock_order_format` has taken effect. The tasks that have joined before are converted in slices.
  void begin_conversion() { unconverted_.emplace(); }

  /// `line_names_format` has taken effect. The tasks move to their new lines in slices. Meanwhile the locks are
  /// *closed*: one that has several queued tasks admits none of them.
  void begin_rebuild();
  bool are_locks_closed() const;

  lock_watches& watches() { return watches_; }
  const lock_watches& watches() const { return watches_; }

  /// Sets the record's numbers and its count of waiting tasks, and if asked, its `in_front`.
  void describe(const std::string& reason, limit_record& x, bool with_fronts) const;

  /// The tasks of its rank that its limits offer in front of it. A task may be listed more than once.
  std::vector<task_id> offered_in_front(const task_spec& spec);

private:
  // A task's membership in one group.
  struct seat {
    std::string reason;
    uint64_t group = 0;
    limit_turn turn;
    bool has_lane = false;
    std::string tenant_row; // the name of the group, then the fairness key

    seat(std::string reason, uint64_t group, const task_spec& spec);
    std::string_view group_name() const;
    std::string group_key(const std::string& table) const; // with room for a lane and a turn
  };

  // A seat for each limit, and one in its line if it has several.
  struct seats {
    std::vector<shared_limit> limits;
    std::vector<seat> all;
    const seat* line() const { return all.size() > limits.size() ? &all.back() : nullptr; }
  };

  using head = std::tuple<priority, timestamp, std::string, uint64_t>; // of a group: and its reason and hash

  struct lock_front {
    limit_turn turn;
    uint64_t group = 0;
    bool is_away = false;
  };
  using lock_fronts = std::array<std::optional<lock_front>, priority_names.size()>;

  // What a task that waits for a lock needs besides that lock.
  struct other_limits {
    std::vector<shared_limit> all;
    bool keeps_order = false;
    timestamp precedes_all_until{}; // of a retry, in `steady_now`
  };

  seats find_seats(const task_spec& spec, const limit_place& place) const;
  static void set_turns(seats& x, const limit_place& place);
  seats& seats_of(const task_spec& spec, const limit_place& place); // valid until the call for another task
  const std::string& row_of(const task_id& id);                     // likewise
  stored_table<limit_queue>& table_of(const std::string& reason);
  limit_group& edit_group(const seat& x);
  const limit_group* find_group(const std::string& reason, uint64_t group);
  std::string key_of(const seat& x, const limit_turn& turn) const;
  limit_usage::capacity capacity_of(const std::string& reason, const limit_group& group);
  bool has_room(const std::string& reason, uint64_t hash, const limit_group& group, const limit_turn& turn,
                bool is_first_of_tenant);
  bool has_room(const seat& x);
  bool admits_first(const std::string& reason, uint64_t hash, const limit_group& group,
                    const lock_fronts* known = nullptr);
  std::optional<size_t> find_blocker(const seats& x, std::string_view refused_by);
  bool yields_to_reservation(const std::string& reason, const limit_group& group);
  bool passes_waking_group(const seat& x);
  void end_reservation(const seat& x);
  void offer(const seat& x);
  void retract(const seat& x);
  void park(const seat& x);
  void unpark(const seat& x);
  void unlink(const seats& x, limit_place& place);
  void remove_first(const seat& x, std::string key);
  void add_heads(const std::string& reason, std::set<head>& heads);
  void set_timer(const std::string& reason, const hooks& to);

  // Lanes, in `limit_queues_lanes.cpp`.
  static limit_turn without_round(limit_turn x); // the order within a lane, and under a lock
  static void append_turn(std::string& key, const limit_turn& x);
  static limit_turn turn_in_key(std::string_view key);
  static bool holds_turn(const seats& x, const seat& own, const limit_place& place);
  std::string lane_of(const seat& x) const;
  std::string lane_key_of(const seat& x) const;
  limit_tenant& edit_tenant(const seat& x);
  uint64_t next_turn(const seat& x);
  void draw_turns(const seats& x, limit_place& place);
  uint64_t earliest_round_of(const seat& x);
  void count_turns(const seats& x, const limit_place& place, bool taken);
  void use_turn_in_other_groups(const seat& x, const task_spec& spec);
  limit_turn present_turn_of(const seat& x);
  void leave_lanes(seats& x, limit_place& place);
  void set_first_of_lane(const seat& x, std::optional<limit_turn> first);
  void park_in_lane(const seat& x);
  void unpark_from_lane(const seat& x);
  bool passes_own_lane(const seat& x);
  static bool is_tenants_first(const limit_turn& parked);
  bool is_tenants_first(const seat& x);
  void count_offer(const seat& x, bool is_offered);
  size_t room_for_tenants(const std::string& reason, uint64_t group, bool has_missed_round = false);
  uint64_t missed_rounds(const limit_group& group, const std::optional<limit_turn>& turn) const;
  void spend_surplus(const seat& x);
  void note_capacity(const std::string& reason);
  void note_tenant(const seat& x, const std::string& fairness_key);
  void find_contested(const std::string& reason, const hooks& to);
  void spread_over_tenants(const limit_queue& queue, std::vector<std::pair<timestamp, uint64_t>>& groups) const;
  void put_neediest_first(const limit_queue& queue, std::vector<std::pair<timestamp, uint64_t>>& groups) const;

  // The order under locks, in `limit_queues_locks.cpp`.
  static const limit_standing& standing_of(const limit_queue& queue, uint64_t group);
  std::string away_key_of(const std::string& reason, uint64_t group, const limit_turn* turn) const;
  std::pair<std::string, uint64_t> group_in_away_key(std::string_view key) const;
  std::optional<limit_turn> next_away(const std::string& reason, uint64_t group, const limit_turn& after) const;
  void set_away(const seats& x, const limit_turn& turn, bool is_away);
  void update_line_at_locks(const seats& x);
  void wake_locks(const seats& x);
  other_limits other_limits_of(const task_id& id, const std::string& except) const;
  std::optional<timestamp> time_to_step_aside(const other_limits& x) const;
  lock_fronts fronts_of(const std::string& reason, const limit_queue& queue, bool of_descendants = false,
                        std::optional<priority> only = std::nullopt) const;
  std::optional<timestamp> end_of_precedence(const std::string& reason, const limit_turn& retry) const;
  bool is_behind_front(const std::string& reason, uint64_t hash, const limit_group& group, const limit_turn& turn,
                       const lock_fronts* known = nullptr);
  bool is_behind_front(const seat& x);
  void watch_fronts(const std::string& reason, bool of_descendants, size_t& parked_for_tenants, const hooks& to);
  bool passes_for_kept_locks(const task_spec& spec) const;
  bool waits_for_kept_lock(const std::string& reason, const lock_front& first, size_t level);
  timestamp next_look_at_front(const limit_turn& descendant) const;
  void convert_slice(const hooks& to);

  // The change to `line_names_format`, in `limit_queues_rebuild.cpp`.
  bool has_exact_line(const task_id& id) const; // the task's line, if any, has a name from `line_name_of`
  void expect_exact_index(bool holds, std::string_view what) const; // an invariant that older lines can break
  size_t empty_indexes(size_t count);
  size_t move_to_exact_lines(size_t count, const hooks& to);
  size_t wake_limits(size_t count);
  void show_rebuild_progress(size_t moved_tasks);
  void rebuild_slice(const hooks& to);

  // Tasks that got their turns when they joined, in `limit_queues_older.cpp`.
  void give_turns(const task_spec& spec, const seats& x, limit_place& place, const task_spec* replaced);
  void renew_turns(const seats& x, limit_place& place);
  bool passes_older_group(const seat& x, const limit_place& place); // only before `lock_order_format`

  partition_context& context_;
  const task_table& tasks_;
  limit_usage& usage_;
  const parked_counts& older_;
  const kept_locks& kept_;
  stored_table<limit_queue> queues_{context_, keys::limits(context_.partition, keys::limit_table::queues)};
  stored_table<limit_queue> lines_{context_, keys::limits(context_.partition, keys::limit_table::lines)};
  stored_table<limit_tenant> tenants_{context_, keys::limits(context_.partition, keys::limit_table::tenants)};
  stored_table<limit_place> places_{context_, keys::limits(context_.partition, keys::limit_table::places)};
  stored_set parked_{context_};
  std::string parked_prefix_ = keys::limits(context_.partition, keys::limit_table::parked);
  std::string lanes_prefix_ = keys::limits(context_.partition, keys::limit_table::lanes);
  lock_watches watches_{context_};
  std::optional<std::string> unconverted_; // the next row of `places_` to convert
  std::optional<line_rebuild> rebuild_;
  std::unique_ptr<long_work> rebuild_progress_; // of this process; it is not replicated
  seats last_seats_;                            // a command asks for those of one task several times
  std::string last_row_;

  // These are empty between log entries.
  std::set<std::string> woken_;
  std::set<std::string> timed_; // limits whose timer may have to change
  std::vector<task_id> rechecks_;
  struct entry_offers {
    size_t surplus = 0;
    std::set<uint64_t> groups; // that have offered a task
  };
  std::map<std::string, entry_offers> spent_surplus_; // by limit, while `settling_`
  bool settling_ = false;

  // All limits of the tasks that `other_limits_of` has read. It exists only during `settle`, which asks for each front
  // several times. A task's limits change only after it has left.
  mutable std::optional<std::map<task_id, other_limits>> read_limits_;
};

} // namespace overwatch
