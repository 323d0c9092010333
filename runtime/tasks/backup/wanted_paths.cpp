#include "runtime/tasks/backup/wanted_paths.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/paths.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/sqlite_files.hpp"

#include <algorithm>
#include <functional>

namespace overwatch::backup {

namespace {

constexpr int max_followed_links = 40; // on the way to one path, as for the kernel

std::string plain(const std::string& path) { return path.empty() || path.front() != '/' ? path : normal_path(path); }

size_t components_in(const std::string& path) {
  return path == "/" ? 0 : static_cast<size_t>(std::count(path.begin(), path.end(), '/'));
}

} // namespace

wanted_paths::wanted_paths(const std::vector<std::string>& paths, const std::vector<std::string>& sources)
  : everything_{paths.empty()} {
  for (const auto& x : sources)
    sources_.insert(plain(x));
  for (const auto& x : everything_ ? sources : paths)
    items_.push_back({x, plain(x), {}, {}, false});
}

void wanted_paths::look(const entry& x) {
  known_.push_back(std::hash<std::string>{}(x.path));
  if (x.kind == captured_kind::symlink)
    links_.emplace(x.path, x.target);
}

std::vector<std::string> wanted_paths::spellings_of(const std::string& path) const {
  std::set<std::string> passed;
  std::vector<std::string> result{plain(path), resolved(plain(path), passed)};
  if (auto here = resolved_parent(path); !here.empty())
    result.push_back(std::move(here));
  return result;
}

void wanted_paths::settle() {
  std::sort(known_.begin(), known_.end());
  for (auto& x : items_)
    settle(x);
  known_ = {};
  links_.clear();
}

void wanted_paths::settle(item& x) {
  auto follows = sources_.count(x.path) != 0 || x.given.back() == '/';
  std::set<std::string> passed;
  auto end = resolved(x.path, passed);
  if (is_known(x.path))
    x.exact.push_back(x.path);
  if (end != x.path && is_known(end) && (x.exact.empty() || follows)) {
    x.exact.push_back(end);
    passed_.insert(passed.begin(), passed.end());
  }
  if (auto here = x.exact.empty() && x.path.front() == '/' ? resolved_parent(x.path) : std::string{};
      !here.empty() && is_known(here)) // earlier versions did not keep the links on the way
    x.exact.push_back(here);
  if (!x.exact.empty())
    return;
  passed_.insert(passed.begin(), passed.end());
  x.pattern.emplace(std::vector<std::string>{end + (x.given.back() == '/' && end.back() != '/' ? "/" : "")});
}

bool wanted_paths::is_known(const std::string& path) const {
  return std::binary_search(known_.begin(), known_.end(), std::hash<std::string>{}(path));
}

/// Follows the links that the backup has.
std::string wanted_paths::resolved(const std::string& path, std::set<std::string>& passed) const {
  auto at = path;
  for (size_t end = 1, count = 0; end <= at.size() && count < max_followed_links && at.front() == '/';) {
    end = std::min(at.find('/', end), at.size());
    auto link = links_.find(at.substr(0, end));
    if (link == links_.end()) {
      ++end;
      continue;
    }
    passed.insert(link->first);
    auto base = link->second.front() == '/' ? std::string{} : snapshots::directory_of(link->first) + "/";
    at = plain(base + link->second + at.substr(end));
    end = 1;
    ++count;
  }
  return at;
}

bool wanted_paths::covers(item& x, const std::string& path) {
  auto result =
    x.pattern ? x.pattern->matches_at_or_above(path)
              : std::any_of(x.exact.begin(), x.exact.end(), [&](const auto& exact) { return is_within(path, exact); });
  x.found = x.found || result;
  return result;
}

/// True for directories above what is meant.
bool wanted_paths::leads_to(const item& x, const std::string& path) const {
  if (!x.pattern)
    return std::any_of(x.exact.begin(), x.exact.end(), [&](const auto& exact) { return is_within(exact, path); });
  auto pattern = x.path;
  for (auto surplus = components_in(pattern) - std::min(components_in(pattern), components_in(path)); surplus > 0;
       --surplus)
    pattern = snapshots::directory_of(pattern);
  return components_in(path) < components_in(x.path) && glob_pattern{pattern}.matches_path(path);
}

bool wanted_paths::has(const entry& x) {
  if (everything_ && x.kind != captured_kind::directory && x.kind != captured_kind::symlink)
    return true;
  auto meant = false;
  for (auto& one : items_)
    meant = covers(one, x.path) || meant;
  std::string database;
  if (!meant && !everything_)
    return snapshots::is_sqlite_companion(x.path, database) && databases_.count(database) != 0;
  if (meant)
    return true;
  if (x.kind != captured_kind::directory)
    return !is_on_the_way(x);
  return std::none_of(items_.begin(), items_.end(), [&](const auto& one) { return leads_to(one, x.path); });
}

bool wanted_paths::names(const std::string& path) const {
  return std::any_of(items_.begin(), items_.end(),
                     [&](const auto& x) { return std::find(x.exact.begin(), x.exact.end(), path) != x.exact.end(); });
}

std::vector<std::string> wanted_paths::missing() const {
  std::vector<std::string> result;
  for (const auto& x : items_)
    if (!x.found && !everything_)
      result.push_back(x.given);
  return result;
}

} // namespace overwatch::backup
