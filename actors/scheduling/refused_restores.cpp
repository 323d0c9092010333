#include "actors/scheduling/refused_restores.hpp"

#include "actors/state/values/scope_set.hpp"

#include <algorithm>
#include <functional>

namespace overwatch {

namespace {

// The keys, and the paths on the task's node.
std::vector<std::string> restored_scopes_of(const task_spec& spec, const task_state& state) {
  auto result = file_scopes_on(spec, state.node);
  for (auto& scope : scopes_of({spec.snapshot.keys, {}}))
    result.push_back(std::move(scope));
  return result;
}

bool overlaps_any(const scope_set& held, const std::vector<std::string>& scopes) {
  return std::any_of(scopes.begin(), scopes.end(), [&](const std::string& x) { return held.overlap(x) != nullptr; });
}

} // namespace

void refused_restores::add(const task_spec& spec, const task_state& state) {
  refused_[spec.id] = {state.finished_at.value_or(timestamp{}), restored_scopes_of(spec, state)};
}

std::vector<task_id> refused_restores::note_rollback(const task_spec& spec, const task_state& state) {
  if (refused_.empty())
    return {};
  scope_set reverted;
  reverted.hold(restored_scopes_of(spec, state));
  std::multimap<timestamp, task_id, std::greater<>> newest_first;
  for (auto next = refused_.begin(); next != refused_.end();) {
    const auto i = next++;
    if (!overlaps_any(reverted, i->second.scopes))
      continue;
    if (i->second.finished_at < state.finished_at)
      newest_first.emplace(i->second.finished_at, i->first);
    else
      refused_.erase(i);
  }
  std::vector<task_id> result;
  scope_set taken;
  for (const auto& [finished_at, id] : newest_first)
    if (const auto& scopes = refused_.at(id).scopes; !overlaps_any(taken, scopes)) {
      taken.hold(scopes);
      result.push_back(id);
    }
  return result;
}

} // namespace overwatch
