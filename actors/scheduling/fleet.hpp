#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/interfaces/pool_kind.hpp"
#include "actors/scheduling/aged_share.hpp"
#include "actors/scheduling/failed_workers.hpp"
#include "actors/scheduling/node_holds.hpp"
#include "actors/scheduling/probation_state.hpp"
#include "actors/scheduling/ready_queue.hpp"
#include "actors/state/values/worker_exclusions.hpp"
#include "messages/type_constraints.hpp"
#include "messages/worker_identity.hpp"

#include <array>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// The nodes and pools that a scheduler knows: what they have, what of it is taken, and which task may run where.
///
/// Who is there outlives a leadership. What is taken (`work`) is of the one that leads now, and is forgotten with it.
class fleet {
public:
  /// Tells pools apart, on whatever node they are; as plain values, so that nobody needs an actor for it.
  using address = std::pair<caf::actor_id, caf::node_id>;

  struct pool;

  struct node {
    std::string name;
    uint64_t number = 0; ///< no other node, program or pool has it, now or later
    uint32_t limit = 0;  ///< attempts at once; 0: not told
    bool limit_is_default = false;
    double cpus = 0;
    uint64_t memory_mb = 0;
    std::map<std::string, std::string> labels;
    snapshotter_actor snapshotter; ///< null: away
    uint32_t pools = 0;            ///< 0: it is absent
    bool is_edge = false;
    pool* session = nullptr; ///< the one pool of an edge node that is connected

    bool shared = false; ///< its slots, among partitions: by its keeper
    caf::strong_actor_ptr keeper;
    uint64_t heard_share = 0;
    uint32_t share = 0;                                                  ///< of `all`, that may run there at once
    uint32_t all = 0;                                                    ///< those of all partitions
    std::map<std::pair<std::string, std::string>, uint32_t> pool_shares; ///< by task type and name

    struct {
      uint32_t busy = 0;
      std::array<uint32_t, 3> busy_by_kind{}; ///< by `pool_kind`
      resource_demand held;                   ///< by what starts and runs there
      std::optional<task_id> reserved_for;
      bool draining = false;   ///< nothing starts here
      bool is_removed = false; ///< see `set_server_removed`
      std::optional<timestamp> drain_until;
      uint32_t content_pools = 0; ///< of `server_pools`
      node_holds holds;
      std::optional<std::chrono::steady_clock::time_point> left_at; ///< when it last lost a pool
      std::set<std::string> closed_gates;                           ///< by `gate_nodes_setting`
      aged_share aged;
    } work;
  };

  /// What the pools of one attached worker have in common.
  struct program {
    uint64_t number = 0;                       ///< as for a node
    std::map<std::string, std::string> labels; ///< empty: those of its node
    std::optional<node> machine;               ///< its own resources; none: those of its node

    uint32_t concurrency = 0; ///< attempts of all its types at once; 0: no bound
    std::vector<pool*> pools;

    struct {
      uint32_t busy = 0;
      uint32_t need_free_slots = 0; ///< as for a pool
      uint32_t suspects = 0;        ///< see `isolation`
      aged_share aged;
    } work;

    /// Whether its `concurrency` admits another attempt; see `pool::can_take`.
    bool can_take(bool ahead, uint32_t prefetch) const;
  };

  struct pool {
    address who;
    uint64_t number = 0; ///< as for a node
    pool_actor handle;
    std::string task_type;
    std::string name;                                  ///< on its node
    worker_identity worker;                            ///< of an attached worker
    std::optional<failed_workers::worker_hash> remote; ///< set for an attached worker outside the nodes
    pool_kind kind = pool_kind::local;
    node* host = nullptr;
    std::set<std::string> subsystems; ///< whose tasks it takes; none: of all
    uint32_t slots = 0;
    uint32_t prefetch = 0; ///< the last so many of `slots` hold attempts that wait in the worker
    bool live = false;
    bool shared = false;     ///< with other partitions
    uint32_t share = 0;      ///< of its slots, when it is
    uint64_t offers = 0;     ///< number of the newest
    uint32_t unanswered = 0; ///< questions since then
    custody_report custody;  ///< the newest

    struct {
      uint32_t busy = 0;
      uint32_t need_free_slots = 0; ///< of `busy`; see `resource_demand::needs_free_slot`
      message_mark asked;           ///< what it holds
      bool agreed = false;          ///< it has answered that: it gets work
      bool is_drained = false;      ///< by the name of its worker: it gets no task
      bool is_retired = false;      ///< it gets only the tasks that are pinned to its version
      uint64_t last_start = 0;      ///< see `count_start`
      aged_share aged;
      probation_state probation;

      bool has_custody = false;       ///< it was sent its `custody_notice`
      std::vector<task_id> inherited; ///< tasks that this leader has assigned to a predecessor, and that may still run
    } work;

    std::shared_ptr<program> owner; ///< null: it is a pool of the node itself

    /// Of an edge node, whose pool has no `task_type`.
    struct {
      std::vector<std::string> task_types;
      uint64_t epoch = 0;
      bool any_work = false;
      timestamp remembers_since{};
    } edge;

    bool is_edge() const { return host->session == this; }

    /// Whether its worker has one `concurrency` for all its types.
    bool is_bounded() const { return owner && owner->concurrency > 0; }
    bool has_type(const std::string& x) const;

    /// Whose resources its attempts use.
    node& machine() const { return owner && owner->machine ? *owner->machine : *host; }

    /// Attempts of this partition that it may run at once.
    uint32_t usable_slots() const { return shared ? std::min(slots, share) : slots; }

    /// Those of its `slots` that hold no prefetched attempts.
    uint32_t real_slots() const { return slots > prefetch ? slots - prefetch : 1; }

    /// Whether it can take another attempt that begins at once or, with `ahead`, one that waits in the worker.
    bool can_take(bool ahead) const;
    bool is_content() const { return work.agreed && work.busy == 0; } ///< it waits for nothing
  };

  /// Another leadership begins: nothing is taken.
  void start_over();

  // -- who is there

  /// False: it was offered before. What it has is said by `update`.
  bool add(const pool_actor& handle, const address& who, const pool_offer& x,
           const std::vector<std::string>& subsystems, const worker_capacity& capacity = {});

  /// Adds the session of an edge node, or updates it. The node must have no other one.
  pool& put(const pool_actor& handle, const address& who, const edge_offer& x);

  /// An admin removed this edge node, or its name joined again.
  void set_removed(const std::string& name, bool removed);
  bool is_removed(const std::string& name) const { return removed_.count(name) > 0; }

  /// The handlers of these types capture something by themselves on some node.
  void add_hooked_types(const std::set<std::string>& types) { hooked_types_.insert(types.begin(), types.end()); }

  /// False: the offer was overtaken by a newer one.
  bool update(pool& to, const pool_offer& x);
  std::unique_ptr<pool> remove(const address& who);
  pool* find(const address& who);
  void set_agreed(pool& x, bool agreed);

  /// Whether one of the `server_pools` on another node than this one is not content. It walks no pools.
  bool waits_beyond(const std::string& name) const;

  void update(const node_capacity& x);

  /// False: the share is not newer than the one that counts.
  bool update(const slot_share& x, const caf::strong_actor_ptr& keeper);
  bool has_shares() const { return has_shares_; } ///< in the slots of some node

  /// One that was not heard of is away.
  node& at(const std::string& name);
  const node* find_node(const std::string& name) const;

  const std::map<address, std::unique_ptr<pool>>& pools() const { return pools_; }
  const std::map<address, pool*>& server_pools() const { return server_pools_; } ///< without those of edge nodes
  const std::vector<pool*>& pools_of(const std::string& task_type) const;

  /// Has every type of which a pool has a free slot, and others until `forget_if_full` is called for them.
  const std::set<std::string>& types_with_slots() const { return types_with_slots_; }
  void forget_if_full(const std::string& task_type);

  /// Grows whenever `has_pool_for` or `is_paused` may have changed.
  uint64_t changes() const { return changes_; }

  std::map<std::string, node>& nodes() { return nodes_; }
  const std::map<std::string, node>& nodes() const { return nodes_; }

  // -- settings

  /// Of every node whose slots are not shared, instead of its own limit; 0: none.
  void set_limit(uint32_t attempts) { limit_ = attempts; }
  uint32_t limit() const { return limit_; }

  /// No task of a paused type starts.
  void set_paused(const std::string& task_type, bool paused);
  bool is_paused(const std::string& task_type) const { return paused_.count(task_type) > 0; }

  /// The scheduler passes the settings on to it.
  type_constraint_table& constraints() { return constraints_; }

  /// Follows a setting for which `is_exclusion_setting` holds.
  void set_exclusion(const std::string& key, const std::string& value);

  /// `until`: when what still runs there goes back to the queue; none: never.
  void drain(const std::string& name, std::optional<timestamp> until);
  void end_drain(const std::string& name);
  /// A removed server is not among the `resources`, and returns without its capacity and labels unless it has kept
  /// running. Its entry stays, because other parts refer to it, and so does its drain, because its pools may stay too.
  void set_server_removed(const std::string& name, bool removed);
  bool must_drain() const; ///< something runs that goes back to the queue at a time

  /// A gate is closed on exactly these nodes. `setting`: its `gate_nodes_setting`.
  void close_gate_on(const std::string& setting, const std::set<std::string>& names);

  /// The clock was corrected: what was to happen in a while still does.
  void move_times(std::chrono::microseconds by);

  // -- who may run what

  /// Some pool takes tasks of the type that are of this subsystem.
  bool serves(const std::string& task_type, const std::string& subsystem) const;
  std::set<std::string> named_subsystems(const std::string& task_type) const;
  static bool may_run_on(const ready_key& task, const pool& x);
  static bool fits(const ready_key& task, const pool& x); ///< the same, even if its worker is drained or retired
  static bool has_room(const node& x, const ready_key& task);

  /// Also respects the `isolation` of the task, and of those that the pool's worker runs.
  static bool has_room(const pool& x, const ready_key& task);

  /// Whether the task could start on some pool if nothing else ran.
  bool has_pool_for(const std::string& task_type, const ready_key& task) const;

  /// Something is captured before each attempt of the task. A node that is away is taken for one like the others.
  bool captures(const task_spec& x) const;
  uint32_t limit_of(const node& x) const;

  /// Attempts on the node that count against `limit_of`.
  uint32_t load_of(const node& x) const;

  /// Whether the limit of its node keeps the pool from starting another attempt.
  bool is_at_node_limit(const pool& x) const;

  /// Whether the pool can take some task now; see `pool::can_take`.
  bool is_open(const pool& x, bool ahead) const;

  /// Where the task should start now; null: nowhere. With `ahead`, workers that can only prefetch it count too.
  /// It avoids the workers in `failures`, the newest one most, but never waits for another.
  pool* free_pool(const std::string& task_type, const ready_key& task, bool ahead = false) const;

  /// Whether the pool's probation leaves the task to another worker for now.
  bool is_spared(const pool& x, const ready_key& task) const;

  failed_workers& failures() { return failures_; }

  /// Whether a start on `used` takes capacity that limits this task too: a slot of the same pool, or a part of a
  /// worker's `concurrency`, a node's limit or a machine's resources that runs out before the task's own slots do.
  bool competes(const std::string& task_type, const ready_key& task, const pool& used, bool took_resources) const;

  /// Names the slots of a pool, a worker's `concurrency`, a node's limit or a machine's resources. A start `competes`
  /// with a task if `capacities_taken` and `capacities_needed` have one in common. Both replace the content of `to`.
  using capacity_id = uint64_t;
  void capacities_taken(const pool& used, bool took_resources, std::vector<capacity_id>& to) const;
  void capacities_needed(const std::string& task_type, const ready_key& task, std::vector<capacity_id>& to) const;

  /// False if a start on the pool competes only with tasks of its own type.
  bool affects_other_types(const pool& used, bool took_resources) const;

  /// Whether aged work may start on the pool while a task of this type and priority competes with it.
  static bool lets_aged_pass(const pool& x, const std::string& task_type, priority higher, timestamp now);

  // -- what is taken

  /// Counts a start for `lets_aged_pass`, and for the turns of equally free workers.
  void count_start(pool& x, priority importance, passed_priorities passed, timestamp now);
  void take(pool& x, const resource_demand& demand);
  void give_back(pool& x, const resource_demand& demand);
  resources_reply resources() const;

private:
  static void share(pool& x);
  template <class Change>
  void change_work(pool& x, Change change);
  void note_slots(const pool& x);
  template <class Predicate>
  bool any_pool_for(const std::string& task_type, const ready_key& task, Predicate is_wanted) const;
  static bool is_short_of_concurrency(const pool& x);
  bool is_short_of_node_limit(const pool& x) const;
  static bool is_short_of_resources(const pool& x, const ready_key& task);
  bool shares_capacity(const pool& own, const ready_key& task, const pool& used, bool took_resources) const;
  struct preferences {
    bool ahead = false;
    bool takes_turns = false;
    std::span<const failed_workers::worker_hash> avoided{};
  };
  void apply_exclusions(pool& x) const;
  pool* best_of(const std::vector<pool*>& candidates, const std::string& task_type, const ready_key& task,
                const preferences& wanted) const;
  pool* best_pool(const std::string& task_type, const ready_key& task, const preferences& wanted) const;
  pool* free_edge(const std::string& task_type, const ready_key& task) const;
  bool counts(pool_kind kind, const node& host) const;

  std::map<std::string, node> nodes_;
  std::map<address, std::unique_ptr<pool>> pools_;
  std::map<address, pool*> server_pools_;
  size_t content_pools_ = 0; // among them
  std::vector<pool*> edges_;
  std::vector<pool*> general_edges_; // that take any work
  std::set<std::string> removed_;
  std::set<std::string> hooked_types_;
  std::set<std::string> timed_drains_; // nodes with a `drain_until`
  std::map<std::string, std::vector<pool*>> pools_of_type_;
  std::map<std::string, std::weak_ptr<program>> programs_; // by the id of the worker
  std::map<std::string, std::map<std::string, std::vector<pool*>>>
    pools_of_subsystem_; // by task type and subsystem; "": those that take all
  std::set<std::string> paused_;
  std::set<std::string> types_with_slots_;
  worker_exclusions exclusions_;
  type_constraint_table constraints_;
  failed_workers failures_;
  uint64_t starts_ = 0;
  uint64_t last_number_ = 0;
  uint64_t changes_ = 0;
  uint32_t limit_ = 0;
  bool has_shares_ = false;
};

/// Nobody: nothing.
fleet::address address_of(const caf::actor_addr& x);

} // namespace overwatch
