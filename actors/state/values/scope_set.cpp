#include "actors/state/values/scope_set.hpp"

#include <algorithm>

namespace overwatch {

std::vector<std::string> scopes_of(const snapshot_scope& x) {
  std::vector<std::string> all;
  for (const auto& prefix : x.keys)
    all.push_back("k" + prefix);
  for (const auto& path : x.files)
    all.push_back("f" + path + (path.empty() || path.back() != '/' ? "/" : ""));
  std::sort(all.begin(), all.end());
  std::vector<std::string> result;
  for (auto& scope : all) // what lies within another comes right behind it
    if (result.empty() || !scope.starts_with(result.back()))
      result.push_back(std::move(scope));
  return result;
}

std::vector<std::string> file_scopes_on(const task_spec& x, const std::string& node) {
  auto result = scopes_of({{}, node.empty() ? std::vector<std::string>{} : x.snapshot.files});
  for (auto& scope : result)
    scope.replace(0, 1, 'n' + node);
  return result;
}

std::vector<std::string> scopes_on(const task_spec& x, const std::string& node) {
  const auto is_placed = !x.placement.node.empty() || !x.placement.labels.empty();
  auto result = scopes_of(is_placed ? snapshot_scope{x.snapshot.keys, {}} : x.snapshot);
  for (auto& scope : file_scopes_on(x, node))
    result.push_back(std::move(scope));
  return result;
}

std::string describe_scope(const std::string& scope) {
  const auto path = scope.find('/');
  if (scope.front() != 'n' || path == std::string::npos)
    return scope.substr(1);
  return scope.substr(path) + " on node " + scope.substr(1, path - 1);
}

// A held scope around `scope` also begins its predecessor, so the search goes on with their common prefix.
const std::string* scope_set::overlap(const std::string& scope) const {
  auto next = held_.lower_bound(scope);
  if (next != held_.end() && next->first.starts_with(scope))
    return &next->first;
  const std::string* widest = nullptr;
  while (next != held_.begin()) {
    const auto& before = std::prev(next)->first;
    const auto common = std::mismatch(before.begin(), before.end(), scope.begin(), scope.end()).first;
    if (common == before.end())
      widest = &(--next)->first;
    else
      next = held_.upper_bound(std::string{before.begin(), common});
  }
  return widest;
}

const std::string* scope_set::overlap(const std::vector<std::string>& scopes) const {
  for (const auto& scope : scopes)
    if (const auto* other = overlap(scope))
      return other;
  return nullptr;
}

void scope_set::hold(const std::vector<std::string>& scopes, const task_id& owner) {
  for (const auto& scope : scopes)
    held_[scope].insert(owner);
}

void scope_set::release(const std::vector<std::string>& scopes) {
  for (const auto& scope : scopes)
    held_.erase(scope);
}

std::vector<std::string> scope_set::release_all(const task_id& owner) {
  std::vector<std::string> result;
  for (auto i = held_.begin(); i != held_.end();) {
    if (i->second.erase(owner) > 0)
      result.push_back(i->first);
    i = i->second.empty() ? held_.erase(i) : std::next(i);
  }
  return result;
}

} // namespace overwatch
