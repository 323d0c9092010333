#include "runtime/tasks/backup/part_tally.hpp"

#include <algorithm>

namespace overwatch::backup {

void part_tally::add_part(const std::string& name, const std::vector<std::string>& paths, bool has_failures) {
  for (const auto& path : paths)
    by_path_.emplace(path, parts_.size());
  parts_.push_back({name, false, has_failures || paths.empty()});
}

void part_tally::note_file(std::string_view path) { mark_parts_around(path, &backup_part::has_files); }

void part_tally::note_failure(const std::string& path) {
  failure_bytes_ += path.size();
  if (failure_bytes_ <= max_failure_bytes)
    failures_.push_back(path);
  mark_parts_around(path, &backup_part::has_failures);
  const auto below = path == "/" ? path : path + '/';
  for (auto i = by_path_.lower_bound(below); i != by_path_.end() && i->first.starts_with(below); ++i)
    parts_[i->second].has_failures = true;
}

void part_tally::mark_parts_around(std::string_view path, bool backup_part::*flag) {
  for (;;) {
    for (auto [i, last] = by_path_.equal_range(path); i != last; ++i)
      parts_[i->second].*flag = true;
    const auto slash = path.rfind('/');
    if (slash == std::string_view::npos || path == "/")
      return;
    path = path.substr(0, std::max<size_t>(slash, 1));
  }
}

} // namespace overwatch::backup
