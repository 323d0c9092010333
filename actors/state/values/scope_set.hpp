#pragma once

#include "messages/snapshot_scope.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace overwatch {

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

/// Scopes that are held, each by one or more tasks. Only this class decides whether scopes overlap.
class scope_set {
public:
  scope_set() = default;
  explicit scope_set(const std::vector<std::string>& scopes) { hold(scopes); }

  /// The first held scope that lies within `scope`, or else the widest one around it. Null if there is none.
  const std::string* overlap(const std::string& scope) const;

  /// The same for the first of `scopes` that has one.
  const std::string* overlap(const std::vector<std::string>& scopes) const;

  void hold(const std::vector<std::string>& scopes, const task_id& owner = {});
  void release(const std::vector<std::string>& scopes);

  /// Returns the scopes that `owner` has held.
  std::vector<std::string> release_all(const task_id& owner);
  bool empty() const { return held_.empty(); }

private:
  std::map<std::string, std::set<task_id>> held_;
};

} // namespace overwatch
