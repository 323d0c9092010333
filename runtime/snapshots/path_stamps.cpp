#include "runtime/snapshots/path_stamps.hpp"

#include "messages/codec.hpp"
#include "messages/fnv1a.hpp"

#include <utility>

namespace overwatch::snapshots {

namespace {

// A capture on tmpfs or a network file system has no ctimes.
path_stamps stamps_with(const manifest& x, file_source content, timestamp trusted_before) {
  const auto source = std::make_shared<const file_source>(std::move(content));
  path_stamps result;
  for (uint32_t i = 0; i < x.entries.size(); ++i) {
    const auto& entry = x.entries[i];
    if (entry.kind == captured_kind::absent)
      continue;
    path_stamp stamp{status_of(entry)};
    if (entry.kind == captured_kind::file) {
      const std::chrono::seconds seconds{entry.changed.seconds};
      stamp.source = source;
      if (timestamp{seconds + std::chrono::seconds{1}} < trusted_before)
        stamp.ctime_ns = std::chrono::nanoseconds{seconds}.count() + entry.changed.nanoseconds;
    }
    result.emplace_hint(result.end(), x.path_of(i), std::move(stamp));
  }
  return result;
}

} // namespace

// The number of a device can change with a reboot, so it is left out.
uint64_t status_of(const saved_entry& x) {
  if (x.kind == captured_kind::file && x.size == 0 && x.name.ends_with("-wal"))
    return path_stamp::empty_log;
  const auto is_directory = x.kind == captured_kind::directory;
  std::string bytes;
  encoder{bytes}(x.kind, x.metadata.mode, x.metadata.owner, x.metadata.group);
  if (!is_directory)
    encoder{bytes}(x.size, x.inode, x.metadata.modified, x.target);
  return (fnv1a{}.add(bytes).value() << 2U) | (is_directory ? 3U : 2U);
}

uint64_t path_stamp::digest(const std::string& path) const {
  if (known_digest == unknown_digest && source)
    known_digest = file_digest(*source, path);
  return known_digest;
}

path_stamps stamps_of(const manifest& scan) { return stamps_with(scan, open_live_file, timestamp::max()); }

path_stamps stamps_of(const manifest& snapshot, file_source content, milliseconds recent) {
  return stamps_with(snapshot, std::move(content), snapshot.started - recent);
}

const path_stamp& stamp_at(const path_stamps& all, const std::string& path) {
  static const path_stamp absent;
  const auto found = all.find(path);
  return found != all.end() ? found->second : absent;
}

} // namespace overwatch::snapshots
