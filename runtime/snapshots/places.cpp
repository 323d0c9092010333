#include "runtime/snapshots/places.hpp"

#include "config/fs/paths.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <algorithm>
#include <climits>

namespace overwatch::snapshots {

namespace {

std::string join(const std::vector<std::string>& parts) {
  std::string result;
  for (const auto& part : parts)
    result += '/' + part;
  return result.empty() ? "/" : result;
}

/// What is behind `directory` in `path`, with its slash.
std::string behind(const std::string& path, const std::string& directory) {
  return directory == "/" ? (path == "/" ? "" : path) : path.substr(directory.size());
}

} // namespace

std::string directory_of(const std::string& path) {
  auto slash = path.rfind('/');
  return slash == 0 ? "/" : path.substr(0, slash);
}

std::string name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

root_set::root_set(const std::vector<std::string>& roots) {
  for (const auto& given : roots)
    roots_.push_back({join(path_components(given)), resolved_path(given)});
}

void root_set::refuse(const std::string& path, const std::string& why) const {
  std::string listed;
  for (const auto& x : roots_)
    listed +=
      (listed.empty() ? "" : ", ") + x.given + (x.resolved.empty() ? " (did not exist when the node started)" : "");
  throw trouble{ec::invalid,
                "'" + path + "' cannot be captured: " + why + "; snapshots.roots allows " +
                  (listed.empty() ? "nothing" : listed),
                false};
}

std::string root_set::resolve(const std::string& path) const {
  if (path.empty() || path.front() != '/')
    refuse(path, "the path must be absolute");
  if (path.size() >= PATH_MAX || path.find('\0') != std::string::npos)
    refuse(path.substr(0, 64), "the path is too long or contains a NUL byte");
  auto parts = path_components(path);
  if (std::any_of(parts.begin(), parts.end(), [](const auto& x) { return x == "." || x == ".."; }))
    refuse(path, "'.' and '..' are not allowed");
  auto plain = join(parts);
  for (const auto& x : roots_) {
    if (x.resolved.empty())
      continue;
    for (const auto& spelling : {x.given, x.resolved}) {
      if (!is_within(plain, spelling))
        continue;
      auto result = (x.resolved == "/" ? "" : x.resolved) + behind(plain, spelling);
      if (result.empty())
        refuse(path, "it is the root directory");
      return result;
    }
  }
  refuse(path, "it is outside the allowed roots");
}

void root_set::check(const std::string& resolved) const {
  if (root_of(resolved).empty())
    refuse(resolved, "it is now outside the allowed roots");
}

std::string root_set::root_of(const std::string& resolved) const {
  for (const auto& x : roots_)
    if (!x.resolved.empty() && is_within(resolved, x.resolved))
      return x.resolved;
  return {};
}

void fail_to_open_directory(const std::string& path, int error) {
  if (error == ELOOP)
    throw trouble{
      ec::invalid,
      "'" + path +
        "' goes through a symbolic link; name the link with a slash at its end, or the path below its target, which "
        "must be under snapshots.roots",
      false};
  fail("open the path to", path, error);
}

std::vector<std::string> names_in(int directory, const std::string& path) {
  directory_listing listing{directory};
  auto result = listing.sorted_names();
  if (listing.error() != 0)
    fail("list", path, listing.error());
  return result;
}

} // namespace overwatch::snapshots
