#include "runtime/tasks/backup/exclusions.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/paths.hpp"
#include "runtime/snapshots/places.hpp"

#include <algorithm>

namespace overwatch::backup {

namespace {

/// A final slash stays, because it restricts a pattern to directories.
std::vector<std::string> normalized_patterns(std::vector<std::string> patterns) {
  for (auto& x : patterns)
    if (const auto plain = normal_path(x); x.starts_with('/') && plain != "/")
      x = x.ends_with('/') ? plain + '/' : plain;
  return patterns;
}

} // namespace

exclusions::exclusions(const std::vector<std::string>& patterns, directory_spellings spellings)
  : given_{normalized_patterns(patterns)}, patterns_{given_}, spellings_{std::move(spellings)} {}

bool exclusions::matches(const std::string& path, const std::string& name, bool is_directory) const {
  return in_any_spelling(path, [&](const auto& spelled) { return patterns_.matches(spelled, name, is_directory); });
}

bool exclusions::matches_below(const std::string& source, const std::string& directory) const {
  for (auto at = directory; at != source && is_within(at, source); at = snapshots::directory_of(at))
    if (matches(at, snapshots::name_of(at), true))
      return true;
  return false;
}

bool exclusions::names(const std::string& path) const {
  return in_any_spelling(path, [&](const auto& spelled) { return std::ranges::contains(given_, spelled); });
}

bool exclusions::in_any_spelling(const std::string& path, const std::function<bool(const std::string&)>& fits) const {
  if (fits(path))
    return true;
  if (given_.empty() || spellings_.empty())
    return false;
  for (auto slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1))
    if (const auto found = spellings_.find(slash == 0 ? "/" : path.substr(0, slash)); found != spellings_.end())
      for (const auto& directory : found->second)
        if (fits(normal_path(directory + path.substr(slash))))
          return true;
  return false;
}

} // namespace overwatch::backup
