#include "runtime/tasks/backup/completeness.hpp"

#include "config/fs/paths.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/tasks/backup/backup_set.hpp"
#include "runtime/tasks/backup/chunk_table.hpp"
#include "runtime/tasks/backup/postgres_dump.hpp"
#include "runtime/tasks/backup/tree_stream.hpp"
#include "runtime/tasks/backup/wanted_paths.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace overwatch::backup {

namespace {

using part_names = std::set<std::string>;

// Such a manifest only counts what was unreadable, so every part without files is taken to be among that. It does not
// name the dumps that failed either: those of the previous backup, `expected_dumps`, stand in for them.
std::vector<backup_part> parts_in_file_list(const manifest& x, chunk_table& chunks, const part_names& expected_dumps,
                                            const stop_check& stop) {
  const auto each_entry = [&](const auto& visit) {
    tree_reader list{x.tree, [&](const chunk_id& block) { return chunks.get(block); }};
    for (entry found; list.next(found);) {
      check_stopped(stop);
      visit(found);
    }
  };
  wanted_paths sources{x.sources, x.sources};
  part_names dumps;
  auto has_dump_directory = false; // it is stored even if every dump fails
  each_entry([&](const entry& found) {
    sources.look(found);
    if (found.path == postgres_directory)
      has_dump_directory = true;
    else if (is_within(found.path, postgres_directory))
      dumps.insert(found.path);
  });
  sources.settle();
  each_entry([&](const entry& found) {
    if (found.kind != captured_kind::directory && !sources.is_on_the_way(found))
      sources.has(found);
  });
  const auto has_failures = x.counts.unreadable > 0;
  const auto empty = sources.missing();
  std::vector<backup_part> result;
  for (const auto& source : x.sources)
    result.push_back({source, std::ranges::find(empty, source) == empty.end(), has_failures});
  auto wanted = dumps;
  if (has_dump_directory && has_failures)
    wanted.insert(expected_dumps.begin(), expected_dumps.end());
  if (has_dump_directory && wanted.empty())
    wanted.insert(postgres_directory);
  for (const auto& name : wanted)
    result.push_back({name, dumps.contains(name), has_failures});
  return result;
}

void keep_by_rules(const keep_rules& rules, const std::vector<manifest>& all, const std::vector<size_t>& chosen,
                   std::vector<bool>& keep) {
  std::vector<timestamp> times(chosen.size());
  std::ranges::transform(chosen, times.begin(), [&](size_t i) { return all[i].started; });
  const auto kept = kept_by(rules, times);
  for (size_t i = 0; i < chosen.size(); ++i)
    keep[chosen[i]] = keep[chosen[i]] || kept[i];
}

// This also covers a source that has become empty without an error, as a mount point does without its file system.
void keep_newest_copies(const std::vector<manifest>& all, const std::vector<size_t>& group, std::vector<bool>& keep) {
  std::map<std::pair<std::string, bool>, size_t> newest; // by part, and whether it must be whole
  for (const auto i : group)
    for (const auto& part : all[i].parts)
      for (const auto whole : {false, true})
        if (part.has_files && !(whole && part.has_failures)) {
          auto& best = newest.try_emplace({part.name, whole}, i).first->second;
          best = all[i].started >= all[best].started ? i : best;
        }
  for (const auto& [part, i] : newest)
    keep[i] = true;
}

} // namespace

std::vector<std::string> missing_parts(const manifest& x) {
  std::vector<std::string> result;
  for (const auto& part : x.parts)
    if (part.has_failures && !part.has_files)
      result.push_back(part.name);
  return result;
}

bool needs_inferred_parts(const manifest& x) { return x.parts.empty() && x.counts.unreadable > 0; }

void infer_parts(const repository& which, std::vector<manifest>& all, const stop_check& stop) {
  std::optional<chunk_table> chunks;
  std::map<std::pair<std::string, std::vector<std::string>>, part_names> previous_dumps;
  for (auto& x : all) {
    auto& dumps = previous_dumps[{x.host, x.sources}];
    if (x.parts.empty() && !chunks)
      chunks.emplace(which.packs(), which.packs_path(), which.secret(), stop);
    try {
      if (x.parts.empty())
        x.parts = parts_in_file_list(x, *chunks, dumps, stop);
    } catch (const repository_damaged&) {
      continue; // verify reports it
    }
    dumps = backup_set_of(x).dumps;
    dumps.erase(postgres_directory);
  }
}

std::vector<manifest> read_evaluated_backups(const repository& which, const stop_check& stop) {
  std::vector<manifest> all;
  for (const auto& id : which.backups())
    try {
      all.push_back(which.read_backup(id));
    } catch (const backup_failed&) {
      continue; // it is damaged, newer than this release, or has just been pruned
    }
  if (std::ranges::any_of(all, needs_inferred_parts))
    infer_parts(which, all, stop);
  return all;
}

std::vector<bool> backups_to_keep(const keep_rules& rules, const std::vector<manifest>& all,
                                  const std::set<std::string>& damaged, const std::optional<backup_history>& current) {
  std::map<backup_history, std::vector<size_t>> groups;
  for (size_t i = 0; i < all.size(); ++i)
    groups[backup_history_of(all[i], current)].push_back(i);
  std::vector<bool> keep(all.size(), false);
  for (const auto& [key, group] : groups) {
    auto intact = group;
    std::erase_if(intact, [&](size_t i) { return damaged.contains(all[i].id); });
    auto good = intact;
    std::erase_if(good, [&](size_t i) { return !is_complete(all[i]); });
    keep_by_rules(rules, all, good, keep);
    keep_by_rules(rules, all, group, keep);
    keep_newest_copies(all, intact, keep);
    keep_newest_copies(all, group, keep);
  }
  return keep;
}

} // namespace overwatch::backup
