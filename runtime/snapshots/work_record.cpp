#include "runtime/snapshots/work_record.hpp"

#include "config/fs/paths.hpp"
#include "messages/codec.hpp"

#include <algorithm>
#include <utility>

namespace overwatch::snapshots {

namespace {

constexpr uint32_t work_record_version = 1;

void erase_paths(path_set& from, const path_set& paths) {
  for (auto i = from.begin(); i != from.end();)
    i = paths.contains(*i) ? from.erase(i) : std::next(i);
}

// A `SELECT` or a `git status` changes these parts of a database or a repository.
bool is_written_by_readers(const std::string& path) { return path.ends_with("-shm") || path.ends_with("/.git/index"); }

// The codec has no sets.
template <class Inspector>
bool inspect_paths(Inspector& f, path_set& x) {
  std::vector<std::string> list{x.begin(), x.end()};
  const bool done = f(list);
  if constexpr (Inspector::writes_state)
    x = {list.begin(), list.end()};
  return done;
}

} // namespace

work_record::work_record(const change& own, const attempt_traits& traits)
  : traits_{traits}, scopes_{own.scopes}, own_{own_part(own.paths)} {
  remember(own_, own.after);
}

bool work_record::includes(const std::string& path) const { return is_within_any(path, scopes_); }

bool work_record::overlaps(const std::vector<std::string>& scopes) const { return have_common_files(scopes_, scopes); }

path_set work_record::own_part(const path_set& paths) const {
  path_set result;
  std::ranges::copy_if(paths, std::inserter(result, result.end()),
                       [this](const std::string& x) { return includes(x); });
  return result;
}

// -- changes -------------------------------------------------------------------

void work_record::remember(const path_set& paths, const path_stamps& current) {
  for (const auto& path : paths)
    seen_[path] = stamp_at(current, path);
}

// No task with a snapshot has made the differences that this finds.
void work_record::notice(const path_set& paths, const path_stamps& current, const captured_stamps& captured) {
  entry found{workflow_runs_ ? author::workflow : author::other};
  for (const auto& path : paths) {
    const auto seen = seen_.find(path);
    if (!restoring_.contains(path) &&
        stamp_at(current, path) != (seen != seen_.end() ? seen->second : stamp_at(captured(), path)))
      found.paths.insert(path);
  }
  remember(found.paths, current);
  later_.push_back(std::move(found));
  merge_entries();
}

void work_record::observe(const path_stamps& current, const std::vector<std::string>& skipped,
                          const captured_stamps& captured) {
  path_set paths;
  for (const auto* all : {&current, &captured(), &std::as_const(seen_)})
    for (const auto& [path, stamp] : *all)
      if (includes(path) && !is_within_any(path, skipped))
        paths.insert(path);
  notice(paths, current, captured);
}

// A task of the same workflow that a compensating task reverts is one of the workflow's later tasks like any other.
void work_record::add_attempt(const change& x, const attempt_traits& traits, const captured_stamps& captured) {
  auto paths = own_part(x.paths);
  notice(paths, x.before, captured);
  remember(paths, x.after);
  const auto is_own = traits.has_compensation && !traits.workflow.is_nil() && traits.workflow == traits_.workflow;
  later_.push_back({is_own ? author::workflow : author::task, std::move(paths), x.capture,
                    x.paths.empty() ? std::vector<std::string>{} : x.scopes, traits.has_compensation});
}

std::vector<work_record::entry>::iterator work_record::find_attempt(const std::string& capture) {
  return std::ranges::find_if(later_,
                              [&capture](const entry& x) { return x.capture == capture && x.by != author::restore; });
}

// The restored paths are again what they were before that attempt, so only a change before it can still be unnoticed.
void work_record::add_restore(const change& x, bool is_repetition, const captured_stamps& captured) {
  const auto paths = own_part(x.paths);
  const auto attempt = find_attempt(x.capture);
  if (attempt == later_.end()) {
    if (!is_repetition)
      later_.push_back({author::restore, paths, x.capture, {}, false, true});
  } else {
    auto unnoticed = paths;
    for (auto i = attempt; i != later_.end(); ++i) {
      erase_paths(unnoticed, i->paths);
      erase_paths(i->paths, paths);
    }
    later_.erase(attempt);
    notice(unnoticed, x.before, captured);
  }
  remember(paths, x.after);
  merge_entries();
}

// A schedule must not make the record grow with each run, so the first of its runs stands for the others.
bool work_record::settle_attempt(const std::string& capture) {
  const auto attempt = find_attempt(capture);
  if (attempt == later_.end())
    return false;
  attempt->is_settled = true;
  if (attempt->by == author::task && !attempt->has_compensation)
    for (auto i = later_.begin(); i != attempt; ++i)
      if (i->by == author::task && i->is_settled && !i->has_compensation) {
        erase_paths(attempt->paths, i->paths);
        if (attempt->scopes == i->scopes)
          attempt->scopes.clear();
      }
  merge_entries();
  return true;
}

void work_record::merge_entries() {
  std::vector<entry> merged;
  for (auto& x : later_) {
    const auto is_scan = x.capture.empty();
    if (x.paths.empty() && x.scopes.empty() && (is_scan || x.is_settled))
      continue;
    if (is_scan && !merged.empty() && merged.back().capture.empty() && merged.back().by == x.by)
      merged.back().paths.merge(x.paths);
    else
      merged.push_back(std::move(x));
  }
  later_ = std::move(merged);
}

// -- the undo ------------------------------------------------------------------

// A directory that the work created is no reason for a conflict, because it is removed only if it is empty.
work_record::plan work_record::plan_undo(undo_cause cause, const capture_filter& is_compensated,
                                         const path_stamps& captured,
                                         const std::function<std::string(const std::string&)>& main_file) const {
  const auto add_to = [&main_file](path_set& to, const path_set& paths) {
    std::ranges::transform(paths, std::inserter(to, to.end()), main_file);
  };
  changes_since_work since;
  path_set reverted;
  path_set by_tasks;
  add_to(since.work, own_);
  for (const auto& x : later_) {
    if (x.by == author::workflow) {
      add_to(since.work, x.paths);
    } else if (x.by == author::other) {
      for (const auto& path : x.paths)
        if (auto main = main_file(path); main == path || !is_written_by_readers(path))
          since.by_others.insert(std::move(main));
    } else if (x.by == author::task && is_compensated(x.capture)) {
      add_to(reverted, x.paths);
    } else {
      add_to(since.by_tasks.emplace_back(task_change_record{x.capture, x.scopes, {}}).paths, x.paths);
      add_to(by_tasks, x.paths);
    }
  }
  erase_paths(since.by_others, reverted);
  auto selected = since.work;
  for (const auto& path : selected)
    if (!captured.contains(path) && is_directory_stamp(stamp_at(seen_, path)))
      since.work.erase(path);
  plan result{decide_undo(since, cause), {}};
  if (!restores_files(result.decision.outcome))
    return result;
  if (result.decision.conflict == undo_conflict::other_changed_path)
    for (const auto& [path, stamp] : seen_)
      selected.insert(main_file(path));
  erase_paths(selected, by_tasks);
  for (const auto* all : {&seen_, &captured})
    for (const auto& [path, stamp] : *all)
      if (selected.contains(main_file(path)))
        result.paths.insert(path);
  return result;
}

void work_record::end_restore(undo_decision decision) {
  *this = {};
  result_ = std::move(decision);
}

// -- storage -------------------------------------------------------------------

template <class Inspector>
bool inspect(Inspector& f, work_record::entry& x) {
  return f(x.by, x.capture, x.scopes, x.has_compensation, x.is_settled) && inspect_paths(f, x.paths);
}

template <class Inspector>
bool work_record::inspect_fields(Inspector& f) {
  auto version = work_record_version;
  return f(version) && version == work_record_version &&
         f(traits_.workflow, traits_.is_repair, scopes_, later_, seen_, workflow_runs_, result_) &&
         inspect_paths(f, own_) && inspect_paths(f, restoring_);
}

std::string work_record::to_bytes() const {
  std::string bytes;
  encoder f{bytes};
  work_record{*this}.inspect_fields(f);
  f(work_record_version);
  return bytes;
}

// The version also ends the bytes, because the decoder accepts a truncated input.
std::optional<work_record> work_record::from_bytes(std::string_view bytes) {
  work_record x;
  decoder f{bytes};
  uint32_t end = 0;
  if (!x.inspect_fields(f) || !f(end) || end != work_record_version)
    return std::nullopt;
  return x;
}

} // namespace overwatch::snapshots
