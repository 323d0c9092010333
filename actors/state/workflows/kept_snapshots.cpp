#include "actors/state/workflows/kept_snapshots.hpp"

#include "actors/state/values/keys.hpp"
#include "actors/state/values/scope_set.hpp"
#include "config/text/strings.hpp"
#include "messages/owed_undo.hpp"

#include <algorithm>
#include <set>

namespace overwatch {

namespace {

std::vector<std::string> changed_scopes(const task_entry& x) { return scopes_of({x.spec->snapshot.keys, {}}); }

} // namespace

std::string describe_later_changes(const std::vector<task_id>& ids) {
  if (ids.empty())
    return {};
  return (ids.size() == 1 ? "the later changes of task " : "the later changes of the tasks ") +
         strings::join(ids, ", ", [](const task_id& id) { return to_string(id); }) +
         (ids.size() >= max_later_changes ? " and possibly others" : "");
}

std::string refusal_to_erase(const std::vector<task_id>& ids) {
  return "a restore would erase " + describe_later_changes(ids) + ", so only an operator can start it";
}

kept_snapshots::kept_snapshots(partition_context& context, task_table& tasks)
  : tasks_{tasks}, prefix_{keys::prefix(context.partition, 'S') + 'c'}, index_{context} {}

// Two scopes overlap if one begins with the other.
std::vector<task_id> kept_snapshots::overlapping(const task_entry& x) const {
  std::set<task_id> found;
  const auto add_all = [&](const std::string& start) {
    const auto end = keys::after_prefix(start);
    for (auto key = index_.first_in(start, end); key; key = index_.first_in(*key + '\0', end))
      if (const auto id = parse_task_id(key->substr(key->rfind('\0') + 1)))
        found.insert(*id);
  };
  for (const auto& scope : changed_scopes(x)) {
    add_all(prefix_ + scope);
    for (size_t size = 1; size < scope.size(); ++size)
      add_all(prefix_ + scope.substr(0, size) + '\0');
  }
  found.erase(x.spec->id);
  return {found.begin(), found.end()};
}

// The tasks of one workflow are rolled back in reverse order, so they do not count for each other.
void kept_snapshots::add_change(const task_entry& x) {
  for (const auto& id : x.changed_no_key ? std::vector<task_id>{} : overlapping(x)) {
    auto* earlier = tasks_.lookup(id);
    if (earlier == nullptr || (!x.spec->workflow.is_nil() && earlier->spec->workflow == x.spec->workflow))
      continue;
    auto later = earlier->spec->further.get(later_changes).value_or(std::vector<task_id>{});
    later.push_back(x.spec->id);
    tasks_.edit_spec(*earlier).further.set(later_changes, later);
    if (later.size() >= max_later_changes)
      forget(*earlier);
  }
  if (x.state.snapshot_until)
    for (const auto& scope : changed_scopes(x))
      index_.insert(prefix_ + scope + '\0' + to_string(x.spec->id));
}

void kept_snapshots::remove_change(const task_entry& x) {
  for (const auto& id : overlapping(x)) {
    auto* earlier = tasks_.lookup(id);
    auto later = earlier != nullptr ? earlier->spec->further.get(later_changes) : std::nullopt;
    if (!later)
      continue;
    later->erase(std::remove(later->begin(), later->end(), x.spec->id), later->end());
    tasks_.edit_spec(*earlier).further.set(later_changes, *later);
  }
  forget(x);
}

void kept_snapshots::forget(const task_entry& x) {
  for (const auto& scope : changed_scopes(x))
    if (auto key = prefix_ + scope + '\0' + to_string(x.spec->id); index_.first_in(key, key + '\0'))
      index_.erase(std::move(key));
}

} // namespace overwatch
