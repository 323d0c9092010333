#include "runtime/snapshots/changed_paths.hpp"

#include "config/fs/directories.hpp"
#include "runtime/snapshots/content.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>

#include <map>
#include <utility>

namespace overwatch::snapshots {

namespace {

bool has_captured_content(const manifest& before, const snapshot_records& content, uint32_t number,
                          const std::string& path) {
  const auto link_of = before.entries[number].link_of;
  const auto first = link_of == no_entry ? number : link_of;
  const auto& x = before.entries[first];
  const auto directory = open_directory(directory_of(path), O_PATH);
  const auto file = directory ? open_file(directory.get(), name_of(path)) : owned_fd{};
  if (!file || read_attributes(file.get(), path) != x.metadata.attributes)
    return false;
  try {
    if (x.place != content_place::alone)
      return x.place == content_place::none ||
             content.read_content(first, x) == read_piece(file.get(), 0, x.size, path);
    const auto kept = open_file(content.files(), content_name(first));
    return kept && same_content(kept.get(), file.get(), x.size, path, [] { return false; });
  } catch (const trouble&) {
    return false; // it has been truncated since the scan
  }
}

bool has_same_status(const saved_entry& x, const saved_entry& y) {
  return x.kind == y.kind && x.metadata.mode == y.metadata.mode && x.metadata.owner == y.metadata.owner &&
         x.metadata.group == y.metadata.group && x.target == y.target &&
         (x.kind != captured_kind::file || x.size == y.size);
}

} // namespace

std::vector<std::string> scope_paths_of(const manifest& x) {
  std::vector<std::string> result;
  for (const auto& scope : x.scopes)
    result.push_back(scope.path);
  return result;
}

// A directory's times change with its entries. A file that was changed shortly before the capture may have been changed
// again without getting another time. A capture on tmpfs or a network file system has no ctimes.
std::vector<std::string> changed_paths(const manifest& before, const snapshot_records& content, const manifest& after,
                                       milliseconds recent) {
  const auto is_unchanged = [&](uint32_t number, const saved_entry& y, const std::string& path) {
    const auto& x = before.entries[number];
    const auto has_ctime = x.kind != captured_kind::file || x.changed != file_time{};
    const auto has_same_time = has_ctime ? x.changed == y.changed : x.metadata.modified == y.metadata.modified;
    const auto is_old = has_ctime && timestamp{std::chrono::seconds{x.changed.seconds + 1}} < before.started - recent;
    const auto has_own_times = x.kind != captured_kind::directory && x.kind != captured_kind::absent;
    return has_same_status(x, y) && (!has_own_times || (x.inode == y.inode && has_same_time)) &&
           (x.kind != captured_kind::file || is_old || has_captured_content(before, content, number, path));
  };
  std::map<std::string, uint32_t> unmatched;
  for (uint32_t i = 0; i < before.entries.size(); ++i)
    unmatched.emplace(before.path_of(i), i);
  std::vector<std::string> result;
  for (uint32_t i = 0; i < after.entries.size(); ++i) {
    auto path = after.path_of(i);
    const auto old = unmatched.extract(path);
    if (old ? !is_unchanged(old.mapped(), after.entries[i], path) : after.entries[i].kind != captured_kind::absent)
      result.push_back(std::move(path));
  }
  for (const auto& [path, number] : unmatched)
    if (before.entries[number].kind != captured_kind::absent)
      result.push_back(path);
  return result;
}

} // namespace overwatch::snapshots
