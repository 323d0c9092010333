#include "runtime/snapshots/work_record.hpp"

#include "config/fs/paths.hpp"
#include "messages/codec.hpp"
#include "runtime/snapshots/places.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace overwatch::snapshots {

namespace {

// Version 1 has only the status of a stamp, and no remark.
constexpr uint32_t work_record_version = 2;

void erase_paths(path_set& from, const path_set& paths) {
  for (auto i = from.begin(); i != from.end();)
    i = paths.contains(*i) ? from.erase(i) : std::next(i);
}

// The part of a set or a map of paths that lies in a directory.
template <class Paths>
auto below(const Paths& all, const std::string& directory) {
  return std::ranges::subrange{all.lower_bound(directory + '/'),
                               all.lower_bound(directory + static_cast<char>('/' + 1))};
}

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
  remember(own);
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

void work_record::remember(const path_set& paths, const path_stamps& current, bool is_by_task) {
  for (const auto& path : paths) {
    const auto& x = stamp_at(current, path);
    const auto needs_digest = is_by_task || is_rewritten_by_readers(current, path);
    seen_[path] = {x.status, x.ctime_ns, needs_digest ? x.digest(path) : x.known_digest};
  }
}

void work_record::remember(const change& x) {
  remember(own_part(x.touched), x.after, false);
  remember(own_part(x.paths), x.after, true);
}

change_finder work_record::finder_for(const path_stamps& current, const captured_stamps& captured) const {
  return {[this, &captured](const std::string& path) -> const path_stamp& {
            const auto seen = seen_.find(path);
            return seen != seen_.end() ? seen->second : stamp_at(captured(), path);
          },
          current};
}

// No task with a snapshot has made these differences.
void work_record::notice(path_differences found, const path_stamps& current) {
  erase_paths(found.changed, restoring_);
  erase_paths(found.touched, restoring_);
  remember(found.touched, current, false);
  remember(found.changed, current, workflow_runs_);
  later_.push_back({workflow_runs_ ? author::workflow : author::other, std::move(found.changed)});
  merge_entries();
}

void work_record::observe(const path_stamps& current, const path_filter& is_compared, const captured_stamps& captured) {
  auto finder = finder_for(current, captured);
  for (const auto* all : {&current, &captured(), &std::as_const(seen_)})
    for (const auto& [path, stamp] : *all)
      if ((all == &current || !current.contains(path)) && includes(path) && is_compared(path))
        finder.compare(path);
  notice(finder.take(), current);
}

// A task of the same workflow that a compensating task reverts is one of the workflow's later tasks like any other.
void work_record::add_attempt(const change& x, const attempt_traits& traits, const captured_stamps& captured) {
  auto paths = own_part(x.paths);
  if (!x.paths.empty() || !x.touched.empty())
    observe(
      x.before, [&x](const std::string& path) { return is_within_any(path, x.scopes); }, captured);
  remember(x);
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
    if (x.is_partial)
      attempt->scopes.clear();
    else
      later_.erase(attempt);
    auto finder = finder_for(x.before, captured);
    for (const auto& path : unnoticed)
      finder.compare(path);
    notice(finder.take(), x.before);
  }
  remember(x);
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

// A directory that the work created is no reason for a conflict, because the files in it decide whether it goes.
work_record::plan work_record::plan_undo(undo_cause cause, const capture_filter& is_compensated,
                                         const path_stamps& captured, const main_file_finder& main_file) const {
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
      add_to(since.by_others, x.paths);
    } else if (x.by == author::task && is_compensated(x.capture)) {
      add_to(reverted, x.paths);
    } else {
      add_to(since.by_tasks.emplace_back(task_change_record{x.capture, x.scopes, {}}).paths, x.paths);
      add_to(by_tasks, x.paths);
    }
  }
  erase_paths(since.by_others, reverted);
  const auto work = since.work;
  std::erase_if(since.work, [&](const std::string& path) {
    return !captured.contains(path) && stamp_at(seen_, path).is_directory();
  });
  plan result{decide_undo(since, cause)};
  if (!restores_files(result.decision.outcome))
    return result;
  auto selected = work;
  if (result.decision.conflict == undo_conflict::other_changed_path)
    for (const auto& [path, stamp] : seen_)
      selected.insert(main_file(path));
  erase_paths(selected, by_tasks);
  for (const auto* all : {&seen_, &captured})
    for (const auto& [path, stamp] : *all)
      if (selected.contains(main_file(path)))
        result.paths.insert(path);
  add_created_directories(result, work, by_tasks, captured, main_file);
  for (const auto& path : result.paths)
    if (const auto& seen = stamp_at(seen_, path);
        seen.status != 0 && !seen.is_directory() && stamp_at(captured, path).status == 0 && !own_.contains(path) &&
        !result.added.contains(path) && main_file(path) == path && !path.contains("/__pycache__/"))
      result.foreign.insert(path);
  since.by_others.merge(by_tasks);
  for (const auto& path : since.by_others)
    if (const auto& seen = stamp_at(seen_, path);
        !selected.contains(path) && !result.paths.contains(path) && !seen.is_directory() &&
        (seen.status != 0 || captured.contains(path) || !seen_.contains(path)))
      result.left.add(path);
  return result;
}

// All that is in such a directory is in `seen_`, because the snapshot has none of it.
void work_record::add_created_directories(plan& to, const path_set& work, const path_set& by_tasks,
                                          const path_stamps& captured, const main_file_finder& main_file) const {
  path_set created;
  for (const auto& path : work) {
    if (!stamp_at(seen_, path).is_directory() || stamp_at(captured, path).is_directory() || by_tasks.contains(path))
      continue;
    const auto is_outermost = !created.contains(directory_of(path));
    const auto is_covered = !is_outermost && below(by_tasks, directory_of(path)).empty();
    created.insert(path);
    if (is_outermost)
      to.created.insert(path);
    if (is_covered || !below(by_tasks, path).empty())
      continue;
    for (const auto& [inside, stamp] : below(seen_, path)) {
      to.paths.insert(inside);
      if (stamp.status != 0 && !stamp.is_directory() && !work.contains(inside) && !work.contains(main_file(inside)))
        to.added.insert(inside);
    }
  }
}

path_stamps work_record::stamps_of_work() const {
  auto paths = own_;
  for (const auto& x : later_)
    if (x.by == author::workflow)
      paths.insert(x.paths.begin(), x.paths.end());
    else
      erase_paths(paths, x.paths);
  path_stamps result;
  for (const auto& path : paths)
    result.emplace(path, stamp_at(seen_, path));
  return result;
}

void work_record::end_restore(undo_decision decision, std::string remark) {
  *this = {};
  result_ = std::move(decision);
  remark_ = std::move(remark);
}

// -- storage -------------------------------------------------------------------

template <class Inspector>
bool inspect(Inspector& f, work_record::entry& x) {
  return f(x.by, x.capture, x.scopes, x.has_compensation, x.is_settled) && inspect_paths(f, x.paths);
}

template <class Inspector>
bool inspect(Inspector& f, path_stamp& x) {
  return f(x.status, x.ctime_ns, x.known_digest);
}

template <class Inspector, class Stamps>
bool work_record::inspect_fields(Inspector& f, Stamps& seen) {
  return f(traits_.workflow, traits_.is_repair, scopes_, later_, seen, workflow_runs_, result_) &&
         inspect_paths(f, own_) && inspect_paths(f, restoring_);
}

std::string work_record::to_bytes() const {
  std::string bytes;
  encoder f{bytes};
  f(work_record_version);
  auto x = *this;
  x.inspect_fields(f, x.seen_);
  f(remark_, work_record_version);
  return bytes;
}

// The version also ends the bytes, because the decoder accepts a truncated input.
std::optional<work_record> work_record::from_bytes(std::string_view bytes) {
  work_record x;
  decoder f{bytes};
  uint32_t version = 0;
  uint32_t end = 0;
  std::map<std::string, uint64_t> statuses;
  const auto is_read =
    f(version) && (version == 1 ? x.inspect_fields(f, statuses)
                                : version == work_record_version && x.inspect_fields(f, x.seen_) && f(x.remark_));
  if (!is_read || !f(end) || end != version)
    return std::nullopt;
  for (const auto& [path, status] : statuses)
    x.seen_[path].status = status;
  return x;
}

} // namespace overwatch::snapshots
