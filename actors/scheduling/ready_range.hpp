#pragma once

#include "actors/interfaces/log.hpp"
#include "actors/scheduling/ready_key.hpp"
#include "actors/scheduling/window.hpp"

#include <functional>
#include <map>
#include <unordered_map>
#include <vector>

namespace overwatch {

/// One key range of the ready queue, viewed as one queue per constraint class. A choice examines only the first task of
/// each class.
///
/// All classes begin in one shared window. When that is full and none of its tasks fits a free worker, its large
/// classes get windows of their own, and it reads on past them. If there are only small classes, it grows instead.
/// Large classes also move out when they hide another one, because each class counts its own turns (see `turn_table`).
/// A new leader assumes that they do, until the shared window has reached the end of the range.
///
/// Invariant: each class is in exactly one window, which shows the class's first tasks without a gap.
class ready_range {
public:
  using fits = std::function<bool(const ready_key&)>;

  /// `limit`: the usual size of a window. `complete`: the store has no task in this range.
  ready_range(size_t limit, bool complete) : limit_{limit}, shared_{{limit, complete}}, may_hide_class_{!complete} {}
  ready_range(const ready_range&) = delete; // the index points into the window
  ready_range& operator=(const ready_range&) = delete;

  void insert(const ready_key& key, uint64_t index);

  /// Needs the key's order, id and class.
  void erase(const ready_key& key);

  struct choice {
    const ready_key* first = nullptr;       ///< the first task that fits; valid until the range changes
    std::optional<ready_key> unread{};      ///< tasks after this position may fit too, but a page has yet to bring them
    std::vector<const ready_key*> rivals{}; ///< first tasks of other classes that fit, and may have the next turn
  };

  /// The classes of the shared window that `choose` examines for rivals.
  static constexpr size_t max_rivals = 32;

  /// Call it only while a worker of the type has a free slot: finding nothing makes the range look further.
  /// Calls with the same `round` other than 0 skip the classes that did not fit before. Within a round, no task may be
  /// inserted and `has_room` may only become stricter.
  choice choose(const fits& has_room, uint64_t round = 0) const;

  /// Calls `each` with the first task of each class in memory, and with the number of the class's tasks there.
  void for_each_head(const std::function<void(const ready_key&, size_t)>& each) const;
  void for_each_task(const std::function<void(const ready_key&)>& each) const;

  /// Whether the shared window has grown so much that it gives up tasks.
  bool is_oversized() const;

  /// The tasks in an oversized shared window whose classes `selects`, at most `limit`.
  std::vector<ready_key> crowding(const fits& selects, size_t limit) const;

  /// Appends the pages that should be read now, as variants of `request`.
  void want_pages(ready_request request, std::vector<ready_request>& to);
  void add_page(const ready_page& page, std::vector<ready_key> keys);
  void page_failed(const ready_classes& which);

  /// True when no task waits, neither in memory nor in the store; the same for one class.
  bool idle() const { return own_.empty() && shared_.tasks.empty() && !shared_.tasks.incomplete(); }
  bool idle(uint64_t constraints) const;
  size_t size() const;

private:
  struct lane {
    window<ready_key> tasks;
    bool caught_up = false; // its last page reached the end of the range, so only new tasks are missing
    ready_key sample{};     // of an own window: any task of its class

    std::optional<ready_key> unread() const;
  };

  struct class_head {
    const ready_key* first = nullptr;
    size_t count = 0;
  };

  struct by_position {
    bool operator()(const ready_key* x, const ready_key* y) const { return *x < *y; }
  };

  bool is_crowded() const { return shared_.tasks.incomplete() && shared_.tasks.is_crowded(); }
  void index(const ready_key& key);
  void unindex(const ready_key& key);
  void reindex();
  void add_rivals(choice& to, const fits& has_room) const;
  void note_hidden(uint64_t constraints);
  void split_large_classes();
  void drop_if_idle(std::map<uint64_t, lane>::iterator own);

  size_t limit_;
  lane shared_;
  std::unordered_map<uint64_t, class_head> classes_; // of the shared window
  std::set<const ready_key*, by_position> heads_;    // their first tasks
  std::map<uint64_t, lane> own_;                     // by class
  mutable bool is_stuck_ = false;                    // `choose` found nothing in the crowded shared window
  bool may_hide_class_;                              // a class may have tasks only behind the shared window
  bool splits_next_ = false;                         // so `want_pages` looks for large classes again

  struct round_progress {
    uint64_t round = 0;
    std::optional<std::pair<uint64_t, task_id>> first_fitting{}; // its order and id; none: no class fits
  };
  mutable round_progress progress_;
};

} // namespace overwatch
