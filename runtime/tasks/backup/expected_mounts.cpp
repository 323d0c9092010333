#include "runtime/tasks/backup/expected_mounts.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/durable_files.hpp"
#include "config/fs/paths.hpp"
#include "config/text/path_text.hpp"
#include "config/text/strings.hpp"
#include "messages/codec.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/tasks/backup/failure.hpp"
#include "runtime/tasks/backup/file_bytes.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <mutex>

namespace overwatch::backup {

namespace {

constexpr size_t max_mounts_file_bytes = 4 << 20; // beyond it, the entries that changed longest ago are forgotten

// These come and go with containers, chroots and snaps, and hold nothing to back up.
constexpr std::array<std::string_view, 13> passing_mount_types{
  "binfmt_misc", "cgroup", "cgroup2", "debugfs", "devpts",   "devtmpfs", "hugetlbfs",
  "mqueue",      "nsfs",   "overlay", "proc",    "squashfs", "sysfs"};

struct stored_expectation {
  std::string destination;
  std::string source; // empty: the destination itself
  std::vector<std::string> points;
  std::vector<std::string> roots; // one for each point; stored in `stored_expectations`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, stored_expectation& x) {
  return f(x.destination, x.source, x.points);
}

struct stored_expectations {
  std::vector<stored_expectation> all; // in the order of their last change
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, stored_expectations& x) {
  std::vector<std::vector<std::string>> roots; // a last field, which 0.7.0 neither writes nor reads
  for (const auto& one : x.all)
    roots.push_back(one.roots);
  auto result = f(x.all, roots);
  if constexpr (Inspector::writes_state) {
    roots.resize(x.all.size());
    for (size_t i = 0; i < roots.size(); ++i) {
      x.all[i].roots = std::move(roots[i]);
      x.all[i].roots.resize(x.all[i].points.size());
    }
  }
  return result;
}

stored_expectations read_expectations(const std::string& file) {
  stored_expectations result;
  const owned_fd opened{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!opened && errno == ENOENT)
    return result;
  const auto bytes = opened ? read_rest(opened.get(), max_mounts_file_bytes) : std::nullopt;
  if (!bytes || !decode(*bytes, result))
    throw backup_failed{"cannot read '" + file +
                        "', which lists the mounts of earlier backups: check that all are mounted, then remove it"};
  return result;
}

// An automounter mounts on access, but not for the last component of a path.
bool can_enter(const std::string& directory) {
  struct stat st {};
  return ::stat((directory + "/.").c_str(), &st) == 0;
}

bool is_gone(const std::string& path) {
  struct stat st {};
  return ::lstat(path.c_str(), &st) != 0 && errno == ENOENT;
}

/// The device and the path within its file system that `x` shows at `path`.
std::string location_in(const procfs::mount& x, const std::string& path) {
  return x.device + (x.root == "/" ? "" : x.root) + path.substr(x.point == "/" ? 0 : x.point.size());
}

// If its disk is not mounted, a bind mount shows the same path within the file system below: `/mnt/nas/photos` instead
// of `/photos`. Devices and other roots change with every boot or container, so they prove nothing.
bool has_gained_prefix(const std::string& before, const std::string& root) {
  return !before.empty() && root.size() > before.size() && (before == "/" || root.ends_with(before));
}

} // namespace

expected_mounts::expected_mounts(std::string file, std::string destination, const std::vector<std::string>& accepted,
                                 const std::function<mount_table()>& read_mounts)
  : file_{std::move(file)}, destination_{std::move(destination)} {
  can_enter(destination_);
  const auto is_on_same_mount = [&, is_new = is_gone(destination_)](const stored_expectation& x) {
    return is_new && x.source.empty() && !x.points.empty() && is_within(destination_, x.points.front());
  };
  for (const auto& x : read_expectations(file_).all)
    if (x.destination == destination_ || is_on_same_mount(x)) {
      auto& expected = expected_[x.source];
      for (size_t i = 0; i < x.points.size(); ++i)
        expected[x.points[i]] = x.roots[i];
      for (const auto& point : accepted)
        expected.erase(normal_path(point));
      for (const auto& [point, root] : expected)
        can_enter(point);
    }
  mounts_ = read_mounts();
  seen_[{}] = mount_of(destination_);
}

expected_mounts::mount_table expected_mounts::read_own_mounts() {
  return procfs::read("/proc/self/mountinfo", procfs::parse_mountinfo);
}

// A service's sandbox binds directories onto themselves. That shows what is there anyway, so it does not count.
bool expected_mounts::is_mounted(const std::string& point) const {
  const auto* top = mount_containing(mounts_, point);
  if (point == "/" || top == nullptr || top->point != point || top->type == "autofs")
    return false;
  const auto* parent = mount_containing(mounts_, snapshots::directory_of(point));
  return parent == nullptr || location_in(*parent, point) != location_in(*top, point);
}

std::string expected_mounts::why_lost(const std::string& point, const std::string& root) const {
  if (!is_mounted(point))
    return "no longer mounted";
  const auto& shown = mount_containing(mounts_, point)->root;
  if (!has_gained_prefix(root, shown))
    return {};
  return "no longer mounted: it is bound to '" + path_to_text(shown) + "' instead of '" + path_to_text(root) +
         "', as in a container that started before the host had mounted the disk";
}

expected_mounts::points expected_mounts::mount_of(const std::string& path) const {
  for (const auto* x = mount_containing(mounts_, path); x != nullptr && x->point != "/";
       x = mount_containing(mounts_, snapshots::directory_of(x->point)))
    if (is_mounted(x->point))
      return {{x->point, x->root}};
  return {};
}

bool expected_mounts::is_known(const std::string& source) const { return expected_.contains(source); }

void expected_mounts::expect(const std::string& source, const std::string& point,
                             const std::vector<std::string>& accepted) {
  if (std::ranges::none_of(accepted, [&](const auto& x) { return normal_path(x) == point; }))
    expected_[source].try_emplace(point);
}

std::set<std::string> expected_mounts::unconfirmed_losses(const std::string& source) const {
  std::set<std::string> result;
  if (const auto found = expected_.find(source); found != expected_.end())
    for (const auto& [point, root] : found->second)
      if (root.empty() && !is_mounted(point))
        result.insert(point);
  return result;
}

void expected_mounts::forget(const std::string& source, const std::string& point) { expected_[source].erase(point); }

void expected_mounts::check_destination() const {
  if (const auto found = expected_.find({}); found != expected_.end())
    for (const auto& [point, root] : found->second)
      if (const auto why = why_lost(point, root); !why.empty())
        throw backup_failed{
          (is_mounted(point)
             ? "'" + path_to_text(point) + "', which should hold the destination, is " + why
             : "nothing is mounted at '" + path_to_text(point) + "', which should hold the destination") +
          ". " + fix_for_lost_mount(point)};
}

// A mount point that is gone proves no intent: udisks removes it whenever a disk is unmounted or unplugged.
std::map<std::string, std::string>
expected_mounts::check_source(const std::string& name, const std::vector<std::string>& paths,
                              const std::function<bool(const std::string&)>& is_skipped) {
  auto& seen = seen_[name];
  auto& below = below_[name];
  for (const auto& path : paths) {
    seen.merge(mount_of(path));
    for (const auto& x : mounts_) {
      if (!is_within(x.point, path) || !is_mounted(x.point))
        continue;
      has_file_.emplace(x.point, false);
      if (std::ranges::find(passing_mount_types, x.type) == passing_mount_types.end() && !is_skipped(x.point))
        below.merge(mount_of(x.point));
    }
  }
  std::map<std::string, std::string> lost;
  for (const auto& [point, root] : expected_[name]) {
    const auto is_left_out = is_skipped(point); // a later run without the exclusion needs it again
    if (auto why = why_lost(point, root); is_left_out || !why.empty()) {
      seen[point] = root;
      below.erase(point);
      if (!is_left_out)
        lost.emplace(point, std::move(why));
    } else if (const auto found = below.find(point); found != below.end()) { // an earlier backup may have its files
      seen.emplace(point, root.empty() ? root : found->second);
    }
  }
  return lost;
}

void expected_mounts::note_file(std::string_view path) {
  for (; !path.empty() && !has_file_.empty(); path = path.substr(0, path.rfind('/')))
    if (const auto found = has_file_.find(path); found != has_file_.end()) {
      found->second = true;
      return;
    }
}

std::string expected_mounts::save(bool is_complete) const {
  static std::mutex one_writer;
  const std::lock_guard lock{one_writer};
  auto stored = read_expectations(file_);
  auto& all = stored.all;
  auto has_changed = false;
  for (const auto& [source, seen] : seen_) {
    auto wanted = seen;
    if (const auto below = below_.find(source); below != below_.end())
      for (const auto& [point, root] : below->second)
        if (has_file_.at(point))
          wanted[point] = root;
    if (const auto before = expected_.find(source); !is_complete && before != expected_.end())
      wanted.insert(before->second.begin(), before->second.end());
    stored_expectation next{destination_, source, {}, {}};
    for (const auto& [point, root] : wanted) {
      next.points.push_back(point);
      next.roots.push_back(root);
    }
    const auto found = std::ranges::find_if(
      all, [&](const auto& x) { return x.destination == next.destination && x.source == next.source; });
    if (found != all.end() && found->points == next.points && found->roots == next.roots)
      continue;
    has_changed = true;
    if (found != all.end())
      all.erase(found);
    all.push_back(std::move(next)); // also without points, so that the source is known
  }
  while (encode(stored).size() > max_mounts_file_bytes)
    all.erase(all.begin());
  if (!has_changed || write_atomically(file_, encode(stored)))
    return {};
  return "cannot write '" + file_ +
         "', so the next backup may not notice a lost mount: " + std::generic_category().message(errno);
}

std::string expected_mounts_file(const std::string& data_directory) {
  return data_directory + "/node.checks.backup-mounts";
}

std::string fix_for_lost_mount(const std::string& point) {
  return "Mount it. If the data has moved, run this backup once with --accept-unmounted " +
         strings::shell_quoted(path_to_text(point)) + " (payload: accept_unmounted)";
}

} // namespace overwatch::backup
