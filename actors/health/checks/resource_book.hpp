#pragma once

#include "messages/monitor.hpp"

#include <functional>
#include <map>
#include <set>

namespace overwatch {

/// The newest state of each resource, as the nodes report it. One that nobody speaks of any more is not gone at once: a
/// node that has just started, or got its monitor from another one, has not looked yet.
class resource_book {
public:
  using key = std::pair<std::string, std::string>; // type and id
  struct entry {
    resource_state state;
    std::set<std::string> had_value; ///< metrics that were collected before
    std::optional<timestamp> missed_since;
    bool pushed = false; ///< no node reports it, so it is never missed
  };

  /// Takes what a node says. False: another node says more of it, or there are too many.
  bool take(const resource_state& x, bool pushed = false);

  /// It is known from before, and has to be reported.
  void expect(const resource_state& x, timestamp now);

  void remove(const key& x);

  /// The node does not speak of it any more; another one may.
  void miss(const key& x, timestamp now);

  /// The node has said all that it looks at: what is not in it is missed.
  void miss_others(const watch_report& x, timestamp now);

  /// What is missed for so long that it may be gone. `waits`: the time does not count for it now.
  std::vector<key> lost(timestamp now, const std::function<bool(const resource_state&)>& waits);

  const entry* find(const std::string& type, const std::string& id) const;
  const std::map<key, entry>& all() const { return entries_; }
  std::set<key> of_monitor(const std::string& name) const;

  /// Those that the node reports; not the pushed ones. Valid until the book changes.
  const std::set<key>& of_node(const std::string& name) const;

  /// True if a check of the resource's monitor fails altogether, so that nothing is known about the resources that it
  /// does not list. `same_node`: only a check on the resource's own node counts.
  bool has_blind_sibling(const resource_state& x, bool same_node) const;

  void move_times(std::chrono::microseconds by);

private:
  void set_state(const key& where, entry& known, resource_state x);

  std::map<key, entry> entries_;
  std::map<std::string, std::set<key>> of_monitor_;
  std::map<std::string, std::set<key>> of_node_;
};

inline constexpr size_t max_resources = 100'000;
inline constexpr auto missed_for = std::chrono::seconds{60}; ///< then a resource may be gone

} // namespace overwatch
