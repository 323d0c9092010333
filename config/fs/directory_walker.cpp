#include "config/fs/directory_walker.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

namespace overwatch {

void directory_walker::walk(int directory, const std::string& name, const std::string& path) {
  node start{directory, name, path};
  walk_node(start);
}

void directory_walker::walk_node(node& x) {
  if (skip(x))
    return;
  if (::fstatat(x.directory, x.name.c_str(), &x.status, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT) != 0)
    return failed(x, step::stat, errno);
  if (!visit(x) || !S_ISDIR(x.status.st_mode))
    return;
  auto inside = open_below(x.directory, x.name, O_RDONLY, rules_.mounts);
  if (!inside)
    return failed(x, step::open, errno);
  if (!opened(x, inside.get()))
    return;
  if (x.depth >= rules_.max_depth)
    return failed(x, step::depth, 0);
  directory_listing listing{inside.get()};
  inside.reset();
  walk_entries(x, listing);
  if (listing.error() != 0)
    return failed(x, step::list, listing.error());
  finished(x);
}

void directory_walker::walk_entries(node& x, directory_listing& listing) {
  const auto prefix = x.path.empty() || x.path.back() == '/' ? x.path : x.path + '/';
  auto descend = [&](const std::string& name, unsigned char type) {
    node child{listing.directory(), name, prefix + name, &x, x.depth + 1, type == DT_DIR || type == DT_UNKNOWN};
    walk_node(child);
  };
  std::vector<std::pair<std::string, unsigned char>> entries;
  while (const auto* entry = listing.next()) {
    if (rules_.sorted)
      entries.emplace_back(entry->d_name, entry->d_type);
    else
      descend(entry->d_name, entry->d_type);
  }
  if (listing.error() != 0)
    return;
  std::ranges::sort(entries);
  for (const auto& [name, type] : entries)
    descend(name, type);
}

} // namespace overwatch
