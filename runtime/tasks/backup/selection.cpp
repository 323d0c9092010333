#include "runtime/tasks/backup/selection.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/paths.hpp"
#include "runtime/tasks/backup/entry.hpp"
#include "runtime/snapshots/places.hpp"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdlib>
#include <memory>

namespace overwatch::backup {

namespace {

constexpr int max_links = 40; // on the way to one path, as for the kernel

bool exists(const std::string& path) {
  struct stat st {};
  return ::lstat(path.c_str(), &st) == 0;
}

bool is_link(const std::string& path) {
  struct stat st {};
  return ::lstat(path.c_str(), &st) == 0 && S_ISLNK(st.st_mode);
}

/// Where a path leads; the links on the way are added to `links`. A last one that leads nowhere, or shall be kept, is
/// the end.
std::string follow(const std::string& path, bool keeps_last, std::vector<std::string>& links) {
  std::vector<std::string> ahead; // components, the next one last
  auto add = [&](const std::string& text) {
    const auto names = path_components(text);
    ahead.insert(ahead.end(), names.rbegin(), names.rend());
  };
  add(path);
  std::string at;
  for (int passed = 0; !ahead.empty();) {
    auto name = std::move(ahead.back());
    ahead.pop_back();
    if (name == "..")
      at.resize(at.empty() ? 0 : at.rfind('/'));
    if (name == ".." || name == ".")
      continue;
    auto next = at + "/" + name;
    struct stat st {};
    auto ends_here = ahead.empty() && (keeps_last || ::stat(next.c_str(), &st) != 0);
    char target[PATH_MAX];
    auto size =
      is_link(next) && !ends_here && passed < max_links ? ::readlink(next.c_str(), target, sizeof(target)) : 0;
    if (size <= 0) {
      at = next;
      continue;
    }
    ++passed;
    links.push_back(next);
    add({target, static_cast<size_t>(size)});
    if (target[0] == '/')
      at.clear();
  }
  return at.empty() ? "/" : at;
}

/// Notes how `path` spells the directories that it reaches through a link. `keeps_last` is as for `follow`.
void note_spellings(const std::string& path, bool keeps_last, directory_spellings& spellings) {
  auto names = path_components(path);
  if (keeps_last && !names.empty())
    names.pop_back();
  std::string typed;
  for (const auto& name : names) {
    typed.append("/").append(name);
    if (std::vector<std::string> links; name == ".." || is_link(typed))
      spellings[follow(typed, false, links)].insert(normal_path(typed));
  }
}

/// The directories on the way of `pattern` that cannot be searched or, for a wildcard, listed. glob(3) skips them.
std::map<std::string, int> closed_directories(const std::string& pattern, directory_spellings& spellings) {
  std::map<std::string, int> result;
  std::string above;
  for (const auto& name : path_components(pattern)) {
    for (const auto& path : is_glob(above) && !exists(above) ? find_paths(above) : std::vector{above}) {
      const owned_fd opened{::open((path + "/.").c_str(), (is_glob(name) ? O_RDONLY : O_PATH) | O_CLOEXEC)};
      if (const auto error = errno;
          !opened && error != ENOENT && error != ENOTDIR && error != ELOOP && exists(path.empty() ? "/" : path)) {
        std::vector<std::string> links;
        result.emplace(follow(path, false, links), error);
        note_spellings(path, false, spellings);
      }
    }
    above.append("/").append(name);
  }
  return result;
}

} // namespace

bool is_glob(std::string_view text) { return text.find_first_of("*?[") != std::string_view::npos; }

std::string resolved_parent(const std::string& path) {
  auto plain = path;
  while (plain.size() > 1 && plain.back() == '/')
    plain.pop_back();
  if (plain == "/")
    return plain;
  auto parent = snapshots::directory_of(plain);
  std::unique_ptr<char, decltype(&std::free)> resolved{::realpath(parent.c_str(), nullptr), &std::free};
  if (!resolved)
    return {};
  std::string directory = resolved.get();
  return (directory == "/" ? "" : directory) + "/" + snapshots::name_of(plain);
}

void keep_outermost(std::vector<std::string>& paths) {
  std::sort(paths.begin(), paths.end(), goes_before);
  std::vector<std::string> result;
  for (auto& path : paths) // what is inside another one stands behind it
    if (result.empty() || !is_within(path, result.back()))
      result.push_back(std::move(path));
  paths = std::move(result);
}

source_list resolve_sources(const std::vector<std::string>& given) {
  source_list result;
  auto take = [&](std::vector<std::string>& ends, const std::string& path, bool was_found) {
    auto end = follow(path, was_found, result.links);
    note_spellings(path, was_found, result.spellings);
    if (!exists(end))
      return;
    if (is_link(end))
      result.kept.push_back(end);
    if (was_found || !is_link(end)) // a source that is a dangling link is missing
      ends.push_back(end);
    result.paths.push_back(std::move(end));
  };
  for (const auto& text : given) {
    if (exists(text)) { // it is meant as it stands, whatever characters it has
      take(result.found[text], text, false);
      continue;
    }
    for (const auto& pattern : expand_braces(text).value_or(std::vector<std::string>{text})) {
      auto& ends = result.found[pattern];
      result.closed[pattern] = closed_directories(pattern, result.spellings);
      auto matches = is_glob(pattern) ? find_paths(pattern) : std::vector<std::string>{};
      if (matches.empty())
        take(ends, pattern, false);
      for (const auto& path : matches)
        take(ends, path, true);
    }
  }
  keep_outermost(result.paths);
  keep_outermost(result.links);
  return result;
}

pattern_list::pattern_list(const std::vector<std::string>& patterns) {
  for (const auto& given : patterns) {
    auto text = given;
    auto directories_only = text.size() > 1 && text.back() == '/';
    if (directories_only)
      text.pop_back();
    auto whole_path = text.find('/') != std::string::npos;
    auto anywhere = whole_path && text.front() != '/' ? "**/" + text : text; // below any directory
    patterns_.push_back({text, expand_braces(anywhere).value_or(std::vector<std::string>{anywhere}),
                         glob_pattern{anywhere.front() == '/' ? anywhere : "/" + anywhere}, whole_path,
                         directories_only, anywhere.find("**") != std::string::npos});
  }
}

bool pattern_list::matches(const pattern& x, const std::string& path, const std::string& name) {
  const auto& text = x.whole_path ? path : name;
  auto flags = x.whole_path && !x.over_slashes ? FNM_PATHNAME : 0;
  return text == x.given ||
         std::any_of(x.alternatives.begin(), x.alternatives.end(),
                     [&](const auto& one) { return fits(one, text, flags); }) ||
         (x.over_slashes && x.components.matches_path(path));
}

bool pattern_list::matches(const std::string& path, const std::string& name, bool is_directory) const {
  return std::any_of(patterns_.begin(), patterns_.end(),
                     [&](const pattern& x) { return (is_directory || !x.directories_only) && matches(x, path, name); });
}

bool pattern_list::matches_at_or_above(const std::string& path) const {
  auto at = path;
  for (auto below = false; at.size() > 1; below = true, at = snapshots::directory_of(at))
    if (matches(at, snapshots::name_of(at), below))
      return true;
  return false;
}

} // namespace overwatch::backup
