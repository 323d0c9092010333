#pragma once

#include "messages/task.hpp"

#include <set>
#include <string>
#include <vector>

namespace overwatch {

inline bool has_snapshot_scope(const task_spec& x) { return !x.snapshot.files.empty() || !x.snapshot.keys.empty(); }

/// The scopes of a snapshot as text in which overlap is: one begins with the other. `f` and a path that ends in a
/// slash, or `k` and a prefix of keys. Those that lie within another one of the same task are left out.
std::vector<std::string> scopes_of(const snapshot_scope& x);

/// The scopes that a task holds on `node`, from `owed_undo_format` on: its keys, and its paths there as `n`, the node
/// and the path. A task without any placement also holds its paths as before, so two of them never overlap in time.
/// An empty `node` stands for one that is not chosen yet.
std::vector<std::string> scopes_on(const task_spec& x, const std::string& node);

/// Only the paths on that node.
std::vector<std::string> file_scopes_on(const task_spec& x, const std::string& node);

/// For messages: the prefix of keys or the path, followed by its node if it has one.
std::string describe_scope(const std::string& scope);

/// Scopes that are held; none of them overlaps with another.
class scope_set {
public:
  /// The held scope that overlaps with `scope`, or null.
  const std::string* overlap(const std::string& scope) const;

  void hold(const std::vector<std::string>& scopes) { held_.insert(scopes.begin(), scopes.end()); }
  void release(const std::vector<std::string>& scopes);
  bool empty() const { return held_.empty(); }

private:
  std::set<std::string> held_;
};

} // namespace overwatch
