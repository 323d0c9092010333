#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/scheduling/tenant_lanes.hpp"

#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

namespace overwatch {

resource_demand demand_of(const task_spec& x);
ready_key ready_key_of(const task_spec& spec, const task_state& state);
std::vector<ready_limit> ready_limits_of(const task_spec& spec);

/// Whether a task that is to run at `x` may run on this node.
bool allows(const task_placement& x, const std::string& node, const std::map<std::string, std::string>& labels);

/// Whether the tasks of `x` start before those of `y` however long these have waited. See `task_rank`.
inline bool outranks(const ready_queue_id& x, const ready_queue_id& y) {
  return x.importance == y.importance ? x.rank < y.rank : x.importance < y.importance && x.rank > 0;
}

/// One number for each priority.
using priority_counts = std::array<uint32_t, priority_names.size()>;

/// The tasks that wait only for a slot: for each type, one `tenant_lanes` per priority, rank and constraint class.
/// `contenders` chooses between these queues. Only the next task of each is examined, so tasks that fit no free worker
/// hold up no others, however many they are.
///
/// A queue that fits no worker at all can be set aside. It then costs nothing until it changes or `wake_queues` is
/// called.
class ready_queue {
public:
  struct options {
    size_t window = 4096; ///< the most tenants of a queue in memory, and the most tasks of one of them
    std::chrono::seconds ageing_step{60};
  };

  using queues = std::map<ready_queue_id, tenant_lanes>;

  /// True when there is room for this task now.
  using fits = std::function<bool(const ready_key&)>;

  explicit ready_queue(options opts) : options_{opts} {}

  /// What is known of the clock by which tasks were queued.
  void use_clock(const clock_record& x) { clock_ = x; }

  /// The store may have queued tasks of this type: said before the first change is inserted. All other
  /// types have none yet.
  void expect(const std::string& task_type);

  void insert(const task_spec& spec, const task_state& state, uint64_t index);
  void erase(const task_spec& spec, uint64_t order, bool started = false);

  /// Erases the former position of a task that is still ready, also from the page that is on its way. The task's start
  /// would not be refused, so it would pass the tasks that are in front of it now.
  void erase_former(const task_spec& spec, uint64_t order);

  /// Null if the type has no tasks, or a page has yet to list its queues. The caller may `pop` and `postpone`. Valid
  /// until the next call of another function that is not const.
  queues* queues_of(const std::string& task_type);

  /// Calls `each` with the type and the tasks of every queue, including those that are set aside.
  void for_each_queue(const std::function<void(const std::string&, const tenant_lanes&)>& each) const;

  /// Takes a queue that has a `next` task out of `queues_of`.
  void set_aside(const std::string& task_type, const ready_queue_id& id);
  void wake_queues();

  /// Those of `some` that have tasks in the queue, or may have. The smaller of the two sets decides the cost.
  std::vector<std::string> types_among(const std::set<std::string>& some) const;

  /// Has every type with a task in memory that asks for a share of a node.
  const std::set<std::string>& types_with_demand() const { return types_with_demand_; }

  /// The priority to which a task has risen; smaller is higher. Below `critical`, a task that waits rises by one
  /// priority per `ageing_step` (0: never), up to `high`. A queue has risen as far as its oldest task.
  double risen(priority importance, timestamp queued, timestamp now) const;
  double risen(const tenant_lanes& x, timestamp now) const;
  std::chrono::seconds ageing_step() const { return options_.ageing_step; }

  /// No task in memory has arrived later; see `ready_key::arrival`.
  uint64_t newest_arrival() const { return newest_arrival_; }

  // These take at most `limit` tasks out of memory, which the caller must propose to examine again.

  /// Those that are pinned to an absent node, once their type has very many in memory.
  std::vector<ready_key> take_stranded(const std::function<bool(const std::string& node)>& is_absent, size_t limit);

  /// Those whose `ready_key::tenant` is one of `tenants`.
  std::vector<ready_key> take_of_tenants(const std::set<uint64_t>& tenants, size_t limit);

  /// Those with the type and the constraint class of `like`.
  std::vector<ready_key> take_of_class(const task_spec& like, size_t limit);

  /// The first of those that ask for a share of a node, whether it fits now or not, as far as `possible` says that it
  /// may. Valid until the queue changes.
  const ready_key* first_with_demand(const std::string& task_type, timestamp now, const fits& possible) const;

  /// True when no task like this one waits, neither in memory nor in the store.
  bool idle(const task_spec& spec) const;

  /// Pages that should be read now, at most one per type until `add_page` or `page_failed`.
  std::vector<ready_request> wanted_pages();
  void add_page(const ready_page& page);
  void page_failed(const ready_request& request);

  struct tasks_ahead {
    uint64_t count = 0;
    bool is_lower_bound = false; ///< more of them may be in the store
  };

  /// How many tasks of this type start before this one where it may run, which is what `shares` is asked for, if no
  /// more arrive and none has aged.
  tasks_ahead ahead_of(const task_spec& spec, const task_state& state, const fits& shares) const;

  /// How many tasks of this type could start if slots were free, by the priority to which they have risen: at most
  /// `limit` of each.
  priority_counts waiting(const std::string& task_type, timestamp now, uint32_t limit, const fits& has_room) const;

  uint64_t size() const;

private:
  struct of_type {
    queues all;
    queues aside; // they do not change, so their sums stay true
    size_t aside_lanes = 0;
    size_t aside_tasks = 0;
    bool is_listed = true; // `all` and `aside` have every queue of the store
    std::optional<ready_queue_id> listed_to{};
    bool is_loading = false;
    std::set<std::pair<uint64_t, task_id>> former{}; // the orders and ids that `erase_former` got while it is loading
    bool may_be_low = false;
    size_t lanes = 0; // as of the last `wanted_pages`, and those that `insert` has added since
  };

  const queues& known_queues(const std::string& task_type) const;
  of_type& activate(const std::string& task_type);
  static queues::iterator wake(of_type& x, queues::iterator aside);
  static void wake_all(of_type& x);
  static queues::iterator find_queue(of_type& x, const ready_queue_id& id);
  size_t lane_limit(const of_type& x, size_t least) const;
  ready_key key_of(const task_spec& spec, const task_state& state);
  std::vector<ready_request::part> wanted_parts(of_type& x) const;

  options options_;
  clock_record clock_;
  std::map<std::string, of_type> types_;
  std::set<std::string> active_; // types that were used since `wanted_pages`, which removes what has become idle
  std::set<std::string> types_with_aside_;
  std::set<std::string> types_with_demand_;
  uint64_t newest_arrival_ = 0;
  std::map<std::pair<std::string, std::map<std::string, std::string>>, std::shared_ptr<const task_placement>>
    placements_;               // each once, so that pointers can be compared
  size_t used_placements_ = 0; // when they were last pruned
};

} // namespace overwatch
