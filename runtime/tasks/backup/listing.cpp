#include "runtime/tasks/backup/listing.hpp"

#include "config/text/digits.hpp"
#include "config/text/path_text.hpp"
#include "runtime/tasks/backup/backup_results.hpp"
#include "runtime/tasks/backup/chunk_table.hpp"
#include "runtime/tasks/backup/completeness.hpp"
#include "runtime/tasks/backup/tree_stream.hpp"
#include "runtime/tasks/backup/wanted_paths.hpp"
#include "runtime/handlers/json_text.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>

namespace overwatch::backup {

namespace {

namespace json = boost::json;

timestamp time_of(const file_time& x) {
  return timestamp{std::chrono::seconds{x.seconds} + std::chrono::microseconds{x.nanoseconds / 1000}};
}

uint64_t stored_bytes(const repository& which, uint64_t& packs) {
  uint64_t result = 0;
  for (const auto& name : names_in(which.packs(), which.packs_path())) {
    struct stat st {};
    if (::fstatat(which.packs(), name.c_str(), &st, AT_SYMLINK_NOFOLLOW) != 0)
      continue;
    result += static_cast<uint64_t>(st.st_size);
    ++packs;
  }
  return result;
}

} // namespace

json::object list_entry(const manifest& x, const std::set<std::string>& damaged) {
  json::object result;
  add(result, x);
  if (damaged.contains(x.id))
    result["damaged"] = true;
  return result;
}

std::string list_backups(const repository& which, size_t limit, const stop_check& stop, problem_list& problems,
                         json::object& result) {
  auto ids = which.backups();
  std::vector<manifest> evaluated; // all backups, read only if a listed one needs them
  const auto damaged = which.known_damage();
  json::array list;
  for (auto id = ids.rbegin(); id != ids.rend() && list.size() < limit; ++id) {
    try {
      auto x = which.read_backup(*id);
      if (needs_inferred_parts(x)) {
        if (evaluated.empty())
          evaluated = read_evaluated_backups(which, stop);
        const auto found = std::find_if(evaluated.begin(), evaluated.end(), [&](const auto& y) { return y.id == *id; });
        if (found != evaluated.end())
          x = *found;
      }
      list.push_back(list_entry(x, damaged));
    } catch (const repository_damaged& error) {
      problems.add(problem_kind::damaged, *id, error.what());
      list.push_back({{"backup", *id}, {"damaged", true}});
    }
  }
  uint64_t packs = 0;
  auto bytes = stored_bytes(which, packs);
  result["total"] = ids.size();
  result["packs"] = packs;
  result["repository_bytes"] = bytes;
  result["free_bytes"] = which.free_bytes();
  result["encrypted"] = which.secret().sealed();
  result["backups"] = std::move(list);
  return std::to_string(ids.size()) + " backups in " + std::to_string(packs) + " packs, " + size_text(bytes);
}

std::string list_entries(const repository& which, const std::string& id, const std::vector<std::string>& paths,
                         size_t limit, const stop_check& stop, json::object& result) {
  auto x = which.read_backup(id);
  entry found;
  chunk_table known{which.packs(), which.packs_path(), which.secret(), stop};
  auto load = [&](const chunk_id& block) { return known.get(block); };
  wanted_paths wanted{paths, x.sources};
  if (!paths.empty())
    for (tree_reader list{x.tree, load}; list.next(found);) {
      check_stopped(stop);
      wanted.look(found);
    }
  wanted.settle();
  tree_reader list{x.tree, load};
  json::array entries;
  uint64_t total = 0;
  while (list.next(found)) {
    check_stopped(stop);
    if (!paths.empty() && !wanted.has(found))
      continue;
    if (++total > limit)
      continue;
    entries.push_back({{"path", path_to_text(found.path)},
                       {"kind", name_of(found.kind)},
                       {"size", found.size},
                       {"mode", strings::octal(found.metadata.mode)},
                       {"owner", found.metadata.owner},
                       {"group", found.metadata.group},
                       {"modified", iso_time(time_of(found.metadata.modified))}});
  }
  add_origin(result, x);
  result["total"] = total;
  result["entries"] = std::move(entries);
  return std::to_string(total) + " entries in backup " + x.id;
}

} // namespace overwatch::backup
