#include "runtime/tasks/backup/latest_backup.hpp"

#include "config/fs/directories.hpp"
#include "config/text/strings.hpp"
#include "runtime/tasks/backup/backup_coverage.hpp"
#include "runtime/tasks/backup/backup_set.hpp"
#include "runtime/tasks/backup/backup_results.hpp"
#include "runtime/tasks/backup/completeness.hpp"

#include <algorithm>
#include <ranges>
#include <set>

namespace overwatch::backup {

namespace {

/// The sources and dumps, regardless of their order and of redundant slashes.
std::set<std::string> contents_of(const manifest& x) {
  auto result = backup_set_of(x).dumps;
  for (const auto& source : x.sources)
    result.insert(normal_path(source));
  return result;
}

/// The backup set of `newer` is that of `older`, or has only gained sources or dumps since.
bool continues(const manifest& newer, const manifest& older) {
  return newer.host == older.host && std::ranges::includes(contents_of(newer), contents_of(older));
}

/// `backups` and the result are sorted newest first.
std::vector<manifest> newest_of_each_set(const std::vector<manifest>& backups) {
  std::vector<manifest> result;
  for (const auto& x : backups)
    if (std::ranges::none_of(result, [&](const auto& newer) { return continues(newer, x); }))
      result.push_back(x);
  return result;
}

/// One choice among the backups of a repository.
class latest_search {
public:
  latest_search(const repository& from, const std::vector<std::string>& paths, const stop_check& stop)
    : from_{from}, paths_{paths}, stop_{stop}, all_{read_evaluated_backups(from, stop)} {
    std::ranges::reverse(all_);
  }

  latest_choice run(const std::string& own_host) {
    const auto sets = newest_of_each_set(all_);
    if (sets.empty())
      return {unreadable_after({}), {}};
    const auto is_known = std::ranges::contains(sets, own_host, &manifest::host);
    const auto host = is_known ? own_host : sets.front().host;
    auto own = sets;
    std::erase_if(own, [&](const auto& x) { return x.host != host; });
    if (!is_known && own.size() < sets.size())
      return {"the repository has backups of several hosts, and none of this host, " + own_host, best_of(sets)};
    auto candidates = holding(own);
    if (candidates.empty())
      return {"no backup of host " + host + " has a source that holds '" + strings::join(paths_, "' or '") + "'",
              best_of(sets)};
    if (!std::ranges::all_of(candidates | std::views::drop(1),
                             [&](const auto& x) { return replaces(candidates.front(), x); }))
      return {"host " + host + " has several backup sets" + (paths_.empty() ? "" : " that hold these paths"),
              std::move(candidates)};
    return evaluate(candidates.front());
  }

private:
  /// Whether the set of `older` is a former version of that of `newest`, as far as the paths go. The order alone cannot
  /// tell, because separate sets may have one backup each. So `newest` must also have all that `older` would restore.
  bool replaces(const manifest& newest, const manifest& older) {
    const auto ran_before = [&](const auto& x) {
      return x.id < older.id && x.host == newest.host && contents_of(x) == contents_of(newest);
    };
    return std::ranges::none_of(all_, ran_before) &&
           backup_coverage{from_, newest, chunks_, stop_}.includes(older, paths_);
  }

  latest_choice evaluate(const manifest& newest) {
    if (auto doubt = unreadable_after(newest.id); !doubt.empty())
      return {std::move(doubt), {newest}};
    const auto damaged = from_.known_damage();
    const auto is_damaged = damaged.contains(newest.id);
    if (!is_damaged && !lacks_paths(newest))
      return unless_emptied(newest);
    const auto damage = "backup, " + newest.id + ", is DAMAGED, as verify has found (`overwatch backup restore " +
                        newest.id + "` restores its intact files)";
    latest_choice result{"the newest " + (is_damaged ? damage : incompleteness_of(newest)), {newest}};
    const auto good = std::ranges::find_if(all_, [&](const auto& x) {
      return continues(newest, x) && !damaged.contains(x.id) && !lacks_paths(x) && held_paths(x) == held_paths(newest);
    });
    if (good != all_.end())
      result.candidates.push_back(*good);
    return result;
  }

  /// The backup after an accidental deletion is complete, and has nothing to restore.
  latest_choice unless_emptied(const manifest& newest) {
    for (const auto& part : newest.parts) {
      if (part.has_files || !is_requested(newest, part))
        continue;
      const auto has_files = [&](const manifest& x) {
        return x.host == newest.host && contents_of(x) == contents_of(newest) &&
               std::ranges::any_of(x.parts, [&](const backup_part& y) {
                 return y.has_files && normal_path(y.name) == normal_path(part.name);
               });
      };
      if (const auto older = std::ranges::find_if(all_, has_files); older != all_.end())
        return {"the source '" + part.name + "' has no files in the newest backup, and has some in an older one",
                {newest, *older},
                true};
    }
    return {{}, {newest}};
  }

  bool is_requested(manifest x, const backup_part& part) {
    x.sources = {part.name};
    x.parts = {part};
    return paths_.empty() || held_paths(x) > 0;
  }

  /// A later backup whose manifest cannot be read may be the one that is meant. Empty if there is none.
  std::string unreadable_after(const std::string& id) const {
    for (const auto& other : from_.backups())
      if (other > id && !std::ranges::contains(all_, other, &manifest::id))
        return "the manifest of backup " + other + " is DAMAGED or of a newer version, and it may be the newest";
    return {};
  }

  /// Those that hold all paths, or else those that hold some.
  std::vector<manifest> holding(const std::vector<manifest>& backups) {
    std::vector<manifest> all_paths;
    std::vector<manifest> some_paths;
    for (const auto& x : backups) {
      const auto held = held_paths(x);
      if (held == paths_.size())
        all_paths.push_back(x);
      else if (held > 0)
        some_paths.push_back(x);
    }
    return all_paths.empty() ? some_paths : all_paths;
  }

  /// What to offer if the choice fails.
  std::vector<manifest> best_of(const std::vector<manifest>& backups) {
    const auto result = holding(backups);
    return result.empty() ? backups : result;
  }

  size_t held_paths(const manifest& x) {
    backup_coverage coverage{from_, x, chunks_, stop_};
    return static_cast<size_t>(std::ranges::count_if(paths_, [&](const auto& path) { return coverage.holds(path); }));
  }

  bool lacks_paths(const manifest& x) {
    backup_coverage coverage{from_, x, chunks_, stop_};
    return paths_.empty() ? !is_complete(x)
                          : std::ranges::any_of(paths_, [&](const auto& path) { return coverage.lacks(path); });
  }

  const repository& from_;
  const std::vector<std::string>& paths_;
  const stop_check& stop_;
  std::vector<manifest> all_; // newest first
  std::optional<chunk_table> chunks_;
};

} // namespace

latest_choice choose_latest(const repository& from, const std::string& host, const std::vector<std::string>& paths,
                            const stop_check& stop) {
  if (from.backups().empty())
    throw backup_failed{"the repository '" + from.path() + "' has no backup yet"};
  return latest_search{from, paths, stop}.run(host);
}

} // namespace overwatch::backup
