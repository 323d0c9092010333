#include "runtime/snapshots/changed_paths.hpp"
#include "runtime/snapshots/guarded.hpp"
#include "runtime/snapshots/snapshot_store.hpp"

#include <utility>

/// The part of the store that records what attempts have changed.
namespace overwatch {

using snapshots::change_records;
using snapshots::guarded;
using snapshots::manifest;
using snapshots::path_set;
using snapshots::work_record;
using snapshots::work_tracker;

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

work_tracker::stamped_scopes snapshot_store::read_stamps(const std::string& name) {
  auto records = std::make_shared<const snapshots::snapshot_records>(records_of(name));
  auto found = records->read_manifest();
  if (!found)
    throw snapshots::trouble{ec::not_found, "there is no snapshot '" + name + "' on this node", false};
  const auto x = std::make_shared<const manifest>(std::move(*found));
  return {scope_paths_of(*x), stamps_of(*x, captured_source(x, std::move(records)), options_.limits.recent)};
}

manifest snapshot_store::rescan(const std::vector<std::string>& scopes) {
  std::string path;
  open_store(path);
  return snapshots::rescan(roots_, scopes, options_.limits, path);
}

work_record::change snapshot_store::read_change(const std::string& name) {
  auto [scopes, before] = read_stamps(name);
  auto after = stamps_of(rescan(scopes));
  auto [changed, touched] = changed_paths(before, after);
  return {name, std::move(scopes), std::move(changed), std::move(before), std::move(after), std::move(touched)};
}

void snapshot_store::with_work(const std::function<void(work_tracker&)>& use) {
  const std::lock_guard<std::mutex> guard{work_mutex_};
  guarded([&] {
    if (!work_) {
      const auto running_after = [this](const std::string& name) {
        return with_changes([&](change_records& x) { return x.open_after(name); });
      };
      work_.emplace(
        options_.directory,
        work_tracker::links{[this](const std::string& name) { return read_stamps(name); },
                            [this](const std::vector<std::string>& scopes) { return stamps_of(rescan(scopes)); },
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

} // namespace overwatch
