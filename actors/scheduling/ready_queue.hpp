#pragma once

#include "actors/interfaces/actors.hpp"
#include "actors/scheduling/ready_range.hpp"

#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace overwatch {

ready_key ready_key_of(const task_spec& spec, const task_state& state);

/// Whether a task that is to run at `x` may run on this node.
bool allows(const task_placement& x, const std::string& node, const std::map<std::string, std::string>& labels);

/// One number for each priority.
using priority_counts = std::array<uint32_t, priority_names.size()>;

/// Which queued tasks of a type may run next. Below `critical`, a task that waits rises by one priority per
/// `ageing_step` (0: never), up to `high`. Within a priority and class the order counts, which lets tenants take turns
/// (see `turn_table.hpp`). `start_turns` chooses between priorities and classes.
///
/// Only the first task of each constraint class is examined (see `ready_range`), so tasks that fit no free worker hold
/// up no others, however many they are.
class ready_queue {
public:
  struct options {
    size_t window = 4096; ///< tasks in memory per type and priority
    std::chrono::seconds ageing_step{60};
  };

  struct candidate {
    priority importance = priority::normal;
    ready_key key;
    double rank = 0; ///< smaller runs first
    bool resources = false;
    uint64_t task_type = 0; ///< a hash
  };

  /// True when there is room for this task now.
  using fits = ready_range::fits;

  explicit ready_queue(options opts) : options_{opts} {}

  /// What is known of the clock by which tasks were queued.
  void use_clock(const clock_record& x) { clock_ = x; }

  void insert(const task_spec& spec, const task_state& state, uint64_t index);
  void erase(const task_spec& spec, uint64_t order);

  /// Replaces `to` by the first tasks of this type's priorities and classes. None while a page may bring one that goes
  /// before them. Call it only while a worker of the type has a free slot. For `round`, see `ready_range::choose`.
  void find_contenders(const std::string& task_type, timestamp now, const fits& has_room, uint64_t round,
                       std::vector<candidate>& to) const;

  /// The contender that has risen highest, and of those the oldest.
  std::optional<candidate> best(const std::string& task_type, timestamp now, const fits& has_room,
                                uint64_t round = 0) const;

  /// The keys of `by_type` that have tasks in the queue, or may have. The smaller of the two sets decides the cost.
  template <class Map>
  std::vector<std::string> types_among(const Map& by_type) const {
    std::vector<std::string> result;
    auto intersect = [&](const auto& few, const auto& many) {
      for (const auto& x : few)
        if (many.count(x.first) > 0)
          result.push_back(x.first);
    };
    if (by_type.size() < queues_.size())
      intersect(by_type, queues_);
    else
      intersect(queues_, by_type);
    return result;
  }

  /// Takes tasks that are pinned to an absent node out of crowded windows, where they would hide those behind them.
  /// Returns at most `limit`.
  std::vector<ready_key> take_stranded(const std::function<bool(const std::string& node)>& is_absent, size_t limit);

  /// Takes the tasks in memory whose `ready_key::tenant` is one of `tenants`. Returns at most `limit`.
  std::vector<ready_key> take_of_tenants(const std::set<uint64_t>& tenants, size_t limit);

  /// The first of those that ask for a share of a node, whether it fits now or not, as far as `possible` says that it
  /// may.
  std::optional<candidate> first_with_demand(const std::string& task_type, timestamp now, const fits& possible) const;
  void pop(const std::string& task_type, const candidate& x);

  /// True when no task like this one waits, neither in memory nor in the store.
  bool idle(const task_spec& spec) const;

  /// Pages that should be read now; each is told once until `add_page` or `page_failed`.
  std::vector<ready_request> wanted_pages();
  void add_page(const ready_page& page);
  void page_failed(const ready_request& request);

  /// The store may have queued tasks of this type: said before the first change is inserted. All other
  /// types have none yet.
  void expect(const std::string& task_type);

  /// How many tasks of this type would run before this one where it may run, which is what `shares` is asked for;
  /// counts only what is in memory, and not the share of aged tasks.
  uint64_t ahead_of(const task_spec& spec, const task_state& state, const fits& shares) const;

  /// How many tasks of this type could start if slots were free, by the priority to which they have risen: at most
  /// `limit` of each.
  priority_counts waiting(const std::string& task_type, timestamp now, uint32_t limit, const fits& has_room) const;

  uint64_t size() const;

private:
  using range_key = std::pair<priority, bool>; // and whether its tasks ask for resources
  using ranges = std::map<range_key, ready_range>;

  double rank(priority importance, timestamp queued, timestamp now) const;
  const ranges& ranges_of(const std::string& task_type) const;
  ready_key key_of(const task_spec& spec, const task_state& state);

  template <class Change>
  void change_range(const std::string& task_type, range_key which, Change change);

  options options_;
  clock_record clock_;
  std::map<std::string, ranges> queues_; // by task type; no range is idle
  mutable std::set<std::string> active_; // types that were used since `wanted_pages`, or have an oversized window
  std::map<std::pair<std::string, std::map<std::string, std::string>>, std::shared_ptr<const task_placement>>
    placements_;               // each once, so that pointers can be compared
  size_t used_placements_ = 0; // when they were last pruned
};

} // namespace overwatch
