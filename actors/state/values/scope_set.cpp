#include "actors/state/values/scope_set.hpp"

#include "config/text/affixes.hpp"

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
    if (result.empty() || !strings::starts_with(scope, result.back()))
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

const std::string* scope_set::overlap(const std::string& scope) const {
  auto next = held_.lower_bound(scope);
  if (next != held_.end() && strings::starts_with(*next, scope))
    return &*next;
  // Of the held scopes that `scope` begins with, none can have another one between it and `scope`: that would begin
  // with it too, and held scopes do not overlap.
  if (next != held_.begin() && strings::starts_with(scope, *std::prev(next)))
    return &*std::prev(next);
  return nullptr;
}

void scope_set::release(const std::vector<std::string>& scopes) {
  for (const auto& scope : scopes)
    held_.erase(scope);
}

} // namespace overwatch
