#include "runtime/snapshots/path_stamps.hpp"

#include "messages/codec.hpp"
#include "messages/fnv1a.hpp"

namespace overwatch::snapshots {

namespace {

// The number of a device can change with a reboot, and the ctime with a hard link for a backup, so both are left out.
uint64_t stamp_of_entry(const saved_entry& x) {
  const auto is_directory = x.kind == captured_kind::directory;
  std::string bytes;
  encoder{bytes}(x.kind, x.metadata.mode, x.metadata.owner, x.metadata.group);
  if (!is_directory)
    encoder{bytes}(x.size, x.inode, x.metadata.modified, x.target);
  return (fnv1a{}.add(bytes).value() << 2U) | (is_directory ? 3U : 2U);
}

} // namespace

path_stamps stamps_of(const manifest& x) {
  path_stamps result;
  for (uint32_t i = 0; i < x.entries.size(); ++i) {
    const auto& entry = x.entries[i];
    const auto is_empty_log = entry.kind == captured_kind::file && entry.size == 0 && entry.name.ends_with("-wal");
    if (entry.kind != captured_kind::absent && !is_empty_log) // a reader of an SQLite database creates one
      result.emplace(x.path_of(i), stamp_of_entry(entry));
  }
  return result;
}

uint64_t stamp_at(const path_stamps& all, const std::string& path) {
  const auto found = all.find(path);
  return found != all.end() ? found->second : 0;
}

} // namespace overwatch::snapshots
