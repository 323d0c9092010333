#include "runtime/snapshots/work_tracker.hpp"

#include "config/fs/paths.hpp"
#include "runtime/snapshots/changed_paths.hpp"
#include "runtime/snapshots/git_files.hpp"
#include "runtime/snapshots/sqlite_files.hpp"

#include <algorithm>
#include <exception>
#include <utility>

namespace overwatch::snapshots {

namespace {

// The files of a database or a Git repository refer to each other, so restoring only some would corrupt it. A database
// that has been deleted cannot be examined, so its name decides.
std::string main_file_of(const std::string& path, const path_stamps& captured, const path_stamps& current) {
  if (const auto repository = git_directory_of(path); !repository.empty())
    return std::string{repository};
  std::string database;
  if (!is_sqlite_companion(path, database))
    return path;
  if (!current.contains(database))
    return captured.contains(database) ? database : path;
  return is_database_in(open_live_file, database) ? database : path;
}

} // namespace

void work_tracker::edit(const std::string& name,
                        const std::function<void(work_record&, const work_record::captured_stamps&)>& how) {
  std::optional<path_stamps> stamps;
  const auto captured = [&]() -> const path_stamps& {
    if (!stamps)
      stamps = links_.read_snapshot(name).stamps;
    return *stamps;
  };
  try {
    how(*records_.find(name), captured);
    records_.save(name);
  } catch (const std::exception&) {
    records_.erase(name);
  }
}

// What a running attempt with a snapshot changes is its own, so its snapshot stands for the files in its scopes.
path_stamps work_tracker::observe(const std::string& name, work_record& x,
                                  const work_record::captured_stamps& captured) const {
  auto current = links_.scan(x.scopes());
  for (const auto& other : links_.running_after(name)) {
    auto before = links_.read_snapshot(other);
    for (const auto& scope : before.scopes)
      for (auto i = current.lower_bound(scope); i != current.end() && i->first.starts_with(scope);)
        i = is_within(i->first, scope) ? current.erase(i) : std::next(i);
    current.merge(before.stamps);
  }
  std::vector<std::string> skipped;
  for (const auto& [other, scopes] : restoring_)
    skipped.insert(skipped.end(), scopes.begin(), scopes.end());
  x.observe(
    current, [&skipped](const std::string& path) { return !is_within_any(path, skipped); }, captured);
  return current;
}

// -- the later tasks of workflows ----------------------------------------------

void work_tracker::set_workflow_runs(const std::function<bool(const task_id&)>& is_meant, bool runs) {
  const auto changes = [&](const work_record& x) { return is_meant(x.traits().workflow) && x.workflow_runs() != runs; };
  for (const auto& name : records_.select(changes))
    edit(name, [&](work_record& x, const auto& captured) {
      observe(name, x, captured);
      x.set_workflow_runs(runs);
    });
}

void work_tracker::begin_attempt(const std::string& name, const task_id& workflow) {
  running_[workflow].insert(name);
  set_workflow_runs([&workflow](const task_id& x) { return x == workflow; }, true);
}

void work_tracker::end_attempt(const std::string& name, const task_id& workflow) {
  const auto found = running_.find(workflow);
  if (found == running_.end() || found->second.erase(name) == 0 || !found->second.empty())
    return;
  running_.erase(found);
  set_workflow_runs([&workflow](const task_id& x) { return x == workflow; }, false);
}

void work_tracker::end_all_attempts() {
  running_.clear();
  set_workflow_runs([](const task_id&) { return true; }, false);
}

// -- attempts and restores -----------------------------------------------------

std::vector<std::string> work_tracker::overlapping(const std::string& name,
                                                   const std::vector<std::string>& scopes) const {
  auto result = records_.select([&scopes](const work_record& x) { return x.overlaps(scopes); });
  std::erase(result, name);
  return result;
}

bool work_tracker::watches(const std::string& name, const std::vector<std::string>& scopes) const {
  return !overlapping(name, scopes).empty();
}

void work_tracker::add_attempt(const work_record::change& x, const std::optional<attempt_traits>& traits) {
  for (const auto& name : overlapping(x.capture, x.scopes))
    edit(name, [&](work_record& other, const auto& captured) {
      other.add_attempt(x, traits.value_or(attempt_traits{}), captured);
    });
  if (!traits)
    return;
  work_record own{x, *traits};
  const auto running = running_.find(traits->workflow);
  own.set_workflow_runs(running != running_.end() && running->second.size() > running->second.count(x.capture));
  records_.put(x.capture, std::move(own));
}

void work_tracker::forget_overlapping(const std::vector<std::string>& scopes) {
  for (const auto& name : overlapping({}, scopes))
    records_.erase(name);
}

void work_tracker::begin_restore(const std::string& name, std::vector<std::string> scopes) {
  restoring_[name] = std::move(scopes);
}

void work_tracker::end_restore(const std::string& name, const work_record::change* done, undo_decision decision,
                               std::string remark) {
  restoring_.erase(name);
  if (done == nullptr)
    return;
  const auto* known = records_.find(name);
  const auto is_repetition = known != nullptr && known->result();
  for (const auto& other : overlapping(name, done->scopes))
    edit(other, [&](work_record& x, const auto& captured) { x.add_restore(*done, is_repetition, captured); });
  work_record own;
  own.end_restore(std::move(decision), std::move(remark));
  records_.put(name, std::move(own));
}

// An attempt that is still running counts with what it has changed so far.
std::optional<work_record::plan> work_tracker::plan_undo(const std::string& name, undo_cause cause,
                                                         const capture_filter& is_compensated) {
  const auto* known = records_.find(name);
  if (known == nullptr)
    return std::nullopt;
  if (known->result())
    return work_record::plan{.decision = *known->result(), .is_done = true, .remark = known->remark()};
  std::optional<work_record::plan> result;
  edit(name, [&](work_record& x, const auto& captured) {
    const auto current = observe(name, x, captured);
    auto so_far = x;
    for (const auto& other : links_.running_after(name))
      so_far.add_attempt(links_.read_change(other), {}, captured);
    result = so_far.plan_undo(cause, is_compensated, captured(),
                              [&](const std::string& path) { return main_file_of(path, captured(), current); });
    x.begin_restore(result->paths);
  });
  return result;
}

path_stamps work_tracker::stamps_of_work(const std::string& name) {
  const auto* x = records_.find(name);
  return x != nullptr ? x->stamps_of_work() : path_stamps{};
}

void work_tracker::release(const std::string& name) {
  if (const auto* x = records_.find(name); x != nullptr && !x->traits().is_repair)
    records_.erase(name);
}

void work_tracker::drop(const std::string& name) {
  records_.erase(name);
  for (const auto& other : records_.select([](const work_record&) { return true; }))
    if (records_.find(other)->settle_attempt(name))
      records_.save(other);
}

} // namespace overwatch::snapshots
