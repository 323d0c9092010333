#pragma once

#include "messages/monitor.hpp"

#include <set>

namespace overwatch {

/// True if a status, or the presence of a problem or value, differs. Values and texts change all the time.
bool status_differs(const resource_state& a, const resource_state& b);

/// What a node sees, and what of it the health manager does not know yet. A change is news when a status, a problem
/// that was none before, or what there is has changed; values go along with the next report of everything. Of monitors
/// that look at the same resource the one is reported that finds it worst.
class node_view {
public:
  explicit node_view(std::string node) : node_{std::move(node)} {}

  /// All resources of a monitor: what it had beside them is gone. True: there is news.
  bool put_all(const std::string& monitor, std::vector<resource_state> resources);

  /// One of them.
  bool put(resource_state x);

  /// The next report. At most one is on its way: `settled` says what became of it.
  watch_report report(uint64_t orders, bool all);
  void settled(bool accepted);
  bool has_news() const { return !changed_.empty() || !gone_.empty(); }

  /// Everything that is seen, also what several monitors look at.
  std::vector<resource_state> resources() const;

private:
  using key = std::pair<std::string, std::string>; // type and id
  using place = std::pair<key, std::string>;       // and monitor: several may look at one resource

  const resource_state* worst_of(const key& x) const;
  void forget(std::map<place, resource_state>::iterator i);

  std::string node_;
  std::map<place, resource_state> resources_;
  std::map<std::string, std::set<key>> of_monitor_;
  std::set<key> changed_;
  std::set<key> gone_;
  std::set<key> reported_changes_; // on their way
  std::set<key> reported_gone_;
};

} // namespace overwatch
