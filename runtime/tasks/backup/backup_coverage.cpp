#include "runtime/tasks/backup/backup_coverage.hpp"

#include "config/fs/directories.hpp"
#include "runtime/tasks/backup/completeness.hpp"
#include "runtime/tasks/backup/postgres_dump.hpp"
#include "runtime/tasks/backup/tree_stream.hpp"

#include <algorithm>
#include <ranges>

namespace overwatch::backup {

namespace {

/// Whether a match of one absolute path or pattern can lie within a match of the other one.
bool may_overlap(const std::string& x, const std::string& y) {
  for (const auto& [left, right] : std::views::zip(path_components(x), path_components(y))) {
    if (left.contains("**") || right.contains("**"))
      return true;
    if (left != right && !(is_glob(left) && is_glob(right)) && !fits(left, right) && !fits(right, left))
      return false;
  }
  return true;
}

/// Whether every match of the absolute path or pattern `inner` certainly lies within a match of `outer`.
bool surely_within(const std::string& inner, const std::string& outer) {
  const auto names = path_components(inner);
  const auto patterns = path_components(outer);
  return patterns.size() <= names.size() && std::ranges::all_of(std::views::zip(patterns, names), [](const auto& x) {
           const auto& [pattern, name] = x;
           return pattern == name || (!is_glob(name) && fits(pattern, name));
         });
}

/// The text itself, which may be a literal path, and what its braces stand for.
std::vector<std::string> readings_of(const std::string& text) {
  auto result = expand_braces(text).value_or(std::vector<std::string>{});
  if (!std::ranges::contains(result, text))
    result.push_back(text);
  return result;
}

/// The sources and dumps. A manifest without parts does not name its dumps.
std::vector<std::string> part_names_of(const manifest& x) {
  auto result = x.sources;
  for (const auto& part : x.parts)
    if (!std::ranges::contains(result, part.name))
      result.push_back(part.name);
  if (x.parts.empty())
    result.emplace_back(postgres_directory);
  return result;
}

} // namespace

bool backup_coverage::holds(const std::string& path) { return overlaps_any(path, part_names_of(which_)); }

bool backup_coverage::lacks(const std::string& path) {
  if (is_complete(which_))
    return false;
  if (which_.failures.size() == which_.counts.unreadable)
    return overlaps_any(path, which_.failures);
  std::vector<std::string> failed_parts;
  for (const auto& part : which_.parts)
    if (part.has_failures)
      failed_parts.push_back(part.name);
  return failed_parts.empty() || overlaps_any(path, failed_parts);
}

bool backup_coverage::includes(const manifest& other, const std::vector<std::string>& paths) {
  if (!std::ranges::all_of(which_.excludes, [&](const auto& x) { return std::ranges::contains(other.excludes, x); }))
    return false;
  if (which_.counts.notes > other.counts.notes) // it may have skipped a file system that the other one has
    return false;
  backup_coverage others{from_, other, chunks_, stop_};
  return std::ranges::all_of(part_names_of(other), [&](const auto& part) {
    const auto is_served = [&](const auto& path) { return contains(path) || !others.overlaps_any(path, {part}); };
    return contains(part) || (!paths.empty() && std::ranges::all_of(paths, is_served));
  });
}

/// A source or dump lies at or above `path`, and above where its links lead.
bool backup_coverage::contains(const std::string& path) {
  if (!path.starts_with('/'))
    return false;
  std::vector<std::string> places;
  for (const auto& part : part_names_of(which_))
    places.append_range(spellings_of(part));
  return std::ranges::all_of(spellings_of(path), [&](const auto& x) {
    return std::ranges::any_of(places, [&](const auto& place) { return surely_within(x, place); });
  });
}

std::vector<std::string> backup_coverage::spellings_of(const std::string& text) {
  std::vector<std::string> result;
  for (const auto& x : readings_of(text))
    result.append_range(links().spellings_of(x));
  return result;
}

bool backup_coverage::overlaps_any(const std::string& path, const std::vector<std::string>& places) {
  if (!path.starts_with('/')) // a pattern for names anywhere
    return true;
  const auto overlaps = [&](const auto& spelled) {
    const auto requested = spelled(path);
    for (const auto& place : places)
      for (const auto& x : spelled(place))
        if (std::ranges::any_of(requested, [&](const auto& y) { return may_overlap(x, y); }))
          return true;
    return false;
  };
  const auto as_given = [](const std::string& text) {
    auto result = readings_of(text);
    for (auto& x : result)
      x = normal_path(x);
    return result;
  };
  return overlaps(as_given) || overlaps([this](const std::string& x) { return spellings_of(x); });
}

const wanted_paths& backup_coverage::links() {
  if (links_)
    return *links_;
  if (!chunks_)
    chunks_.emplace(from_.packs(), from_.packs_path(), from_.secret(), stop_);
  auto& result = links_.emplace(std::vector<std::string>{}, which_.sources);
  tree_reader list{which_.tree, [this](const chunk_id& block) { return chunks_->get(block); }};
  for (entry x;;) {
    check_stopped(stop_);
    try {
      if (!list.next(x))
        return result;
    } catch (const repository_damaged&) {
      continue; // the restore reports it
    }
    if (x.kind == captured_kind::symlink)
      result.look(x);
  }
}

} // namespace overwatch::backup
