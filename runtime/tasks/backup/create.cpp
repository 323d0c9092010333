#include "runtime/tasks/backup/create.hpp"

#include "config/fs/paths.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/tasks/backup/backup_run.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>

namespace overwatch::backup {

namespace {

/// What is walked through, and where a dump stands between.
struct root {
  std::string path;
  const dump* content = nullptr; ///< none: a path
};

/// The links through which the sources were named are kept, too, so that a restore finds what is named in the same way.
/// Not those that may not be read.
std::vector<root> roots_of(const source_list& sources, const create_options& options) {
  auto paths = sources.paths;
  for (const auto& link : sources.links)
    try {
      if (options.check_source)
        options.check_source(link);
      paths.push_back(link);
    } catch (const backup_failed&) {
      continue;
    }
  keep_outermost(paths);
  std::vector<root> result;
  for (auto& path : paths)
    result.push_back({std::move(path), nullptr});
  for (const auto& x : options.dumps)
    result.push_back({x.path, &x});
  std::sort(result.begin(), result.end(), [](const root& x, const root& y) { return goes_before(x.path, y.path); });
  return result;
}

std::string text_of_mb(uint64_t bytes) { return std::to_string((bytes + (1 << 20) - 1) >> 20) + " MB"; }

walk_options walking(const repository& to, const source_list& sources, const create_options& options) {
  walk_options result;
  result.excludes = exclusions{options.excludes, sources.spellings};
  result.one_file_system = options.one_file_system;
  struct stat st {};
  if (::stat(to.path().c_str(), &st) == 0)
    result.repository = {st.st_dev, st.st_ino};
  return result;
}

void require_space(const repository& to, uint64_t planned, const create_options& options) {
  auto left = to.free_bytes();
  if (options.check_space && planned + spare_bytes > left)
    throw backup_failed{"'" + to.path() + "' has " + text_of_mb(left) + " free, and " + text_of_mb(planned) +
                          " have changed since the last backup; free some space, prune old backups, or set check_space "
                          "to false if the compressed data will fit",
                        true};
}

/// Adds the source as a part, with the failures that a walk through its paths would not show.
void add_source(const std::string& name, const source_list& sources, const create_options& options,
                const walk_options& how, backup_run& run) {
  const auto& paths = sources.found.at(name);
  const auto failures_before = run.counts().unreadable;
  const auto is_skipped = [&](const std::string& directory) {
    return how.excludes.names(directory) || std::any_of(paths.begin(), paths.end(), [&](const auto& path) {
             return directory != path && is_within(directory, path) &&
                    (how.one_file_system || how.excludes.matches_below(path, directory));
           });
  };
  if (options.mounts != nullptr)
    for (const auto& [point, why] : options.mounts->check_source(name, paths, is_skipped))
      run.fail(point, why, fix_for_lost_mount(point));
  if (const auto closed = sources.closed.find(name); closed != sources.closed.end())
    for (const auto& [path, error] : closed->second) {
      const auto reason = std::generic_category().message(error);
      if (paths.empty()) // an exclusion would leave the source missing
        run.fail(path, reason, error == EACCES ? std::string{"Let the node read it: "} + how_to_grant_reading : "");
      else if (!how.excludes.matches(path, snapshots::name_of(path), true))
        run.miss(problem_kind::unreadable, path, reason, error);
    }
  if (paths.empty() && run.counts().unreadable == failures_before)
    run.fail(name, "no such file or directory", {});
  run.parts().add_part(name, paths, run.counts().unreadable > failures_before);
}

/// Not before that of any other backup: the newest shall sort last.
std::string next_id(const repository& to, timestamp time) {
  auto all = to.backups();
  auto id = new_backup_id(time);
  while (!all.empty() && id.compare(0, id.size() - 4, all.back(), 0, all.back().size() - 4) <= 0 &&
         time < now() + std::chrono::seconds{1})
    id = new_backup_id(time += milliseconds{1});
  return id;
}

} // namespace

manifest create_backup(const repository& to, const create_options& options, problem_list& problems) {
  manifest result;
  result.started = now();
  result.host = options.host;
  result.sources = options.sources;
  result.excludes = options.excludes;
  result.schedule = options.schedule;

  auto sources = resolve_sources(options.sources);
  auto is_hidden = false;
  for (const auto& [name, directories] : sources.closed)
    for (const auto& [path, error] : directories) {
      is_hidden = true;
      if (options.check_source) // a pattern must not reveal the names of directories elsewhere
        options.check_source(path);
    }
  if (sources.paths.empty() && options.dumps.empty() && !is_hidden)
    throw backup_failed{"none of the sources exists: " +
                        (options.sources.empty()
                           ? "none is configured"
                           : "'" + options.sources.front() + "'" + (options.sources.size() > 1 ? " and others" : ""))};
  if (options.check_source)
    for (const auto& path : sources.paths)
      options.check_source(path);
  auto roots = roots_of(sources, options);
  auto how = walking(to, sources, options);
  chunk_table known{to.packs(), to.packs_path(), to.secret(), options.stop};
  known.forget_damaged_chunks(to.known_damage(), options.stop); // so that this backup stores them again
  for (const auto& pack : known.packs())
    if (!pack.damage.empty())
      problems.add(problem_kind::damaged, pack.name, pack.damage);
  auto earlier = choose_earlier(to, options.host, options.sources, problems);

  earlier_backup before_estimate{earlier, known};
  estimate first{before_estimate, options.progress};
  tree_walk look{how, first, options.stop};
  for (const auto& x : roots)
    if (x.content == nullptr)
      look.run(x.path);
  require_space(to, first.bytes(), options);

  chunk_writer_options writing;
  writing.level = options.level;
  writing.before_pack = [&to] {
    if (to.free_bytes() < pack_target_bytes + max_chunk_bytes + spare_bytes)
      throw backup_failed{
        "'" + to.path() + "' is full: " + text_of_mb(to.free_bytes()) +
          " free; free some space or prune, then run the backup again: it reuses the data already stored",
        true};
  };
  auto gear = to.secret().gear();
  chunk_writer chunks{known, to.packs(), to.aside(), to.secret(), writing};
  earlier_backup before{earlier, known};
  backup_run run{to, options, how.excludes, chunks, before, gear, first.bytes(), problems};
  for (const auto& [name, paths] : sources.found)
    add_source(name, sources, options, how, run);
  for (const auto& x : options.dumps)
    run.parts().add_part(x.path, {x.path});
  for (const auto& link : sources.kept) {
    struct stat st {};
    run.miss(
      problem_kind::note, link,
      ::stat(link.c_str(), &st) == 0
        ? "a symbolic link matched by a pattern: only the link is backed up; list it as a source to back up its target"
        : "a dangling symbolic link: only the link is backed up");
  }
  tree_walk read{how, run, options.stop};
  for (const auto& x : roots) {
    auto before_it = run.counts();
    if (x.content != nullptr)
      run.take(*x.content);
    else
      read.run(x.path);
    if (run.counts().taken() == before_it.taken() && run.counts().unreadable == before_it.unreadable)
      run.miss(problem_kind::note, x.path, "contains nothing to back up");
  }
  result.tree = run.finish();
  chunks.finish();

  result.counts = run.counts();
  result.parts = run.parts().parts();
  result.failures = run.parts().failures();
  auto written = chunks.counts();
  result.counts.new_chunks = written.chunks;
  result.counts.new_bytes = written.bytes;
  result.counts.stored_bytes = written.stored_bytes;
  result.finished = now();
  result.id = next_id(to, result.started);
  check_stopped(options.stop);
  to.write_backup(result); // from here on it counts
  return result;
}

} // namespace overwatch::backup
