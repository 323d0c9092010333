#include "runtime/snapshots/changed_paths.hpp"
#include "runtime/snapshots/guarded.hpp"
#include "runtime/snapshots/restore.hpp"
#include "runtime/snapshots/snapshot_store.hpp"

#include <utility>

/// The part of the store that records what attempts have changed, and restores their snapshots.
namespace overwatch {

using snapshots::change_records;
using snapshots::guarded;
using snapshots::manifest;
using snapshots::path_set;
using snapshots::work_record;
using snapshots::work_tracker;

// -- records -------------------------------------------------------------------

// A damaged snapshot is left out: its own operations report it.
void snapshot_store::load_changes() {
  std::multimap<timestamp, std::pair<stored_snapshot, std::vector<std::string>>> found;
  for (const auto& snapshot : list({}))
    guarded([&] {
      if (const auto x = records_of(snapshot.name).read_manifest())
        found.insert({x->started, {snapshot, scope_paths_of(*x)}});
    });
  auto& changes = changes_.emplace(options_.directory);
  for (auto& [started, x] : found) {
    const auto& [name, keep_until] = x.first;
    changes.add_snapshot(name, started, std::move(x.second),
                         !keep_until && !snapshots::work_records::is_stored(options_.directory, name));
  }
}

manifest snapshot_store::require_manifest(const std::string& name) {
  auto x = records_of(name).read_manifest();
  if (!x)
    throw snapshots::trouble{ec::not_found, "there is no snapshot '" + name + "' on this node", false};
  return std::move(*x);
}

manifest snapshot_store::rescan(const std::vector<std::string>& scopes) {
  std::string path;
  open_store(path);
  return snapshots::rescan(roots_, scopes, options_.limits, path);
}

work_record::change snapshot_store::read_change(const std::string& name) {
  const auto before = require_manifest(name);
  auto scopes = scope_paths_of(before);
  const auto after = rescan(scopes);
  const auto paths = changed_paths(before, records_of(name), after, options_.limits.recent);
  return {name, std::move(scopes), {paths.begin(), paths.end()}, stamps_of(before), stamps_of(after)};
}

void snapshot_store::with_work(const std::function<void(work_tracker&)>& use) {
  const std::lock_guard<std::mutex> guard{work_mutex_};
  guarded([&] {
    if (!work_) {
      const auto running_after = [this](const std::string& name) {
        return with_changes([&](change_records& x) { return x.open_after(name); });
      };
      work_.emplace(options_.directory,
                    work_tracker::links{[this](const std::string& name) { return require_manifest(name); },
                                        [this](const std::vector<std::string>& scopes) { return rescan(scopes); },
                                        running_after, [this](const std::string& name) { return read_change(name); }});
    }
    use(*work_);
  });
}

// A scope that can no longer be scanned counts as changed. A failure must not prevent a drop, which may free the disk.
void snapshot_store::record_changes(work_tracker& work, const std::string& name,
                                    const std::optional<attempt_traits>& traits) {
  guarded([&] {
    if (!with_changes([&](change_records& x) { return x.is_open(name); }))
      return;
    const auto scopes = with_changes([&](change_records& x) { return x.scopes_of(name); });
    std::vector<std::string> paths;
    const auto is_needed = with_changes([&](change_records& x) { return x.needs_record(name); });
    if (traits || is_needed || work.watches(name, scopes)) {
      paths = scopes;
      const auto is_unknown = guarded([&] {
        const auto change = read_change(name);
        paths.assign(change.paths.begin(), change.paths.end());
        work.add_attempt(change, traits);
      });
      if (is_unknown)
        work.forget_overlapping(scopes);
    }
    with_changes([&](change_records& x) { x.close(name, is_needed ? paths : std::vector<std::string>{}); });
  });
}

void snapshot_store::begin_attempt(const std::string& name, const task_id& workflow) {
  with_work([&](work_tracker& work) { work.begin_attempt(name, workflow); });
}

void snapshot_store::end_attempt(const std::string& name, const attempt_traits& traits) {
  with_work([&](work_tracker& work) {
    if (traits.has_stopped)
      record_changes(work, name, traits);
    work.end_attempt(name, traits.workflow);
  });
}

void snapshot_store::end_all_attempts() {
  with_work([](work_tracker& work) { work.end_all_attempts(); });
}

// An open snapshot may be closed meanwhile, so the records are read last.
failure snapshot_store::list_later_changes(const std::string& name, std::vector<std::string>& names) {
  return guarded([&] {
    std::set<std::string> found;
    for (const auto& other : with_changes([&](change_records& x) { return x.open_after(name); })) {
      path_set paths;
      if (guarded([&] { paths = read_change(other).paths; }) || with_changes([&](change_records& x) {
            return x.overlaps(name, {paths.begin(), paths.end()});
          }))
        found.insert(other);
    }
    for (auto& other : with_changes([&](change_records& x) { return x.recorded_after(name); }))
      found.insert(std::move(other));
    names.assign(found.begin(), found.end());
  });
}

// -- restores ------------------------------------------------------------------

restore_result snapshot_store::restore(const std::string& name, const stop_check& stop) {
  return restore_paths(name, nullptr, stop);
}

undo_result snapshot_store::undo(const std::string& name, undo_cause cause, const capture_filter& is_compensated,
                                 const stop_check& stop) {
  std::optional<work_record::plan> plan;
  with_work([&](work_tracker& work) { plan = work.plan_undo(name, cause, is_compensated); });
  if (!plan)
    return {};
  if (!restores_files(plan->decision.outcome))
    return {plan->decision, {{}, true, {}, {}}};
  return {plan->decision, restore_paths(name, &*plan, stop)};
}

// Without a plan it restores the whole scope. The files may be restored although a record of that cannot be kept.
restore_result snapshot_store::restore_paths(const std::string& name, const work_record::plan* plan,
                                             const stop_check& stop) {
  restore_result result;
  std::optional<work_record::change> done;
  result.error = guarded([&] {
    const auto records = records_of(name);
    result.found = true; // also if it is unreadable
    auto x = records.read_manifest();
    result.found = x.has_value();
    if (!x)
      return;
    result.hook_state = x->hook_state;
    if (plan != nullptr && plan->is_done)
      return;
    work_record::change change{name, scope_paths_of(*x), {}, {}, {}};
    auto is_watched = false;
    auto has_later_snapshot = false;
    with_work([&](work_tracker& work) {
      record_changes(work, name, std::nullopt);
      work.begin_restore(name, change.scopes);
      is_watched = work.watches(name, change.scopes);
      has_later_snapshot = with_changes([&](change_records& y) { return y.has_later_snapshot(name); });
    });
    if (plan != nullptr)
      change.paths = plan->paths;
    else if ((is_watched || has_later_snapshot) && guarded([&] { change.paths = read_change(name).paths; }))
      change.paths = {change.scopes.begin(), change.scopes.end()};
    snapshots::restorer work{*x, records, name, roots_, options_.limits, stop};
    work.run(plan != nullptr ? &plan->paths : nullptr);
    result.counts = work.counts();
    guarded([&] {
      const auto reverted = has_later_snapshot ? change.paths : path_set{};
      with_changes([&](change_records& y) { y.add_restore(name, {reverted.begin(), reverted.end()}); });
    });
    if (is_watched && guarded([&] { change.after = stamps_of(rescan(change.scopes)); }))
      with_work([&](work_tracker& y) { y.forget_overlapping(change.scopes); });
    change.before = is_watched ? stamps_of(*x) : snapshots::path_stamps{};
    done = std::move(change);
  });
  with_work(
    [&](work_tracker& work) { work.end_restore(name, done, plan != nullptr ? plan->decision : undo_decision{}); });
  return result;
}

} // namespace overwatch
