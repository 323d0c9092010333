#include "runtime/tasks/security/walk.hpp"

#include "config/fs/directory_walker.hpp"
#include "runtime/tasks/security/lines.hpp"
#include "runtime/platform/system/machine.hpp"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>

namespace overwatch::security {

namespace {

class walker : directory_walker {
public:
  walker(const tree& root, const walk_options& options, const std::function<void(const walk_entry&)>& visit,
         const std::function<void(const walk_result&)>& tick)
    : directory_walker{{walk_result::max_depth, options.sorted}}, root_{root}, options_{options}, visit_{visit},
      tick_{tick} {}

  void begin(const std::string& top) {
    top_reachable_ = true; // through the directories above
    bool last_passable = true;
    auto place = root_.locate(top, true, [&](const std::string&, const struct stat& status) {
      top_reachable_ = top_reachable_ && last_passable;
      last_passable = !S_ISDIR(status.st_mode) || (status.st_mode & S_IXOTH) != 0;
    });
    if (place.error != 0)
      return unreadable(top);
    device_ = place.status.st_dev;
    ::fstatat(place.directory.get(), ".", &above_top_, 0);
    walk(place.directory.get(), place.name, place.path);
  }

  walk_result result;

private:
  void unreadable(const std::string& path) {
    ++result.unreadable;
    options_.on_unreadable(path);
    if (result.unreadable_examples.size() < walk_result::max_examples)
      result.unreadable_examples.push_back(path);
  }

  bool skip(node& x) override {
    if (x.parent == nullptr)
      return false;
    if (++entries_ % tick_entries == 0)
      tick_(result);
    return is_excluded(x.path, options_.exclude) || (x.may_be_directory && is_foreign(x.path));
  }

  /// The tag of a directory is 1 when everybody can reach its entries.
  bool visit(node& x) override {
    if (S_ISDIR(x.status.st_mode) && x.status.st_dev != device_ && !options_.cross)
      return false;
    auto reachable = x.parent != nullptr ? x.parent->tag != 0 : top_reachable_;
    x.tag = reachable && (x.status.st_mode & S_IXOTH) != 0;
    ++(S_ISDIR(x.status.st_mode) ? result.directories : result.files);
    visit_(
      {x.path, x.directory, x.name.c_str(), x.status, x.parent != nullptr ? x.parent->status : above_top_, reachable});
    return true;
  }

  void failed(node& x, step at, int error) override {
    if (at == step::depth)
      ++result.too_deep;
    else if (at != step::stat && error != ENOENT) // it may have gone meanwhile
      unreadable(x.path);
  }

  // Where another file system begins, or another path of this walk. By its path: even a look at a mount whose server is
  // gone blocks.
  bool is_foreign(const std::string& path) const {
    if (options_.forbidden_mounts.count(path) > 0 || (!options_.cross && options_.mounts.count(path) > 0))
      return true;
    return std::find(options_.paths.begin(), options_.paths.end(), path) != options_.paths.end();
  }

  const tree& root_;
  const walk_options& options_;
  const std::function<void(const walk_entry&)>& visit_;
  const std::function<void(const walk_result&)>& tick_;
  struct stat above_top_ {};
  bool top_reachable_ = true;
  dev_t device_ = 0;
  uint64_t entries_ = 0;
};

} // namespace

walk_result walk(const tree& root, const walk_options& options, const std::function<void(const walk_entry&)>& visit,
                 const std::function<void(const walk_result&)>& tick) {
  walker w{root, options, visit, tick};
  std::set<std::string> begun;
  for (const auto& path : options.paths)
    if (begun.insert(path).second && !is_excluded(path, options.exclude) && options.forbidden_mounts.count(path) == 0)
      w.begin(path);
  tick(w.result);
  return std::move(w.result);
}

bool is_excluded(std::string_view path, const std::vector<std::string>& exclude) {
  return std::any_of(exclude.begin(), exclude.end(), [&](const std::string& one) {
    if (one.find_first_of("*?") != std::string::npos)
      return matches(one, path);
    return path.starts_with(one) && (path.size() == one.size() || path[one.size()] == '/' || one == "/");
  });
}

void find_mounts(const tree& root, walk_options& options) {
  auto all = procfs::read("/proc/self/mountinfo", procfs::parse_mountinfo);
  std::set<std::string> with_data;
  for (const auto& mount : all)
    if (!mounts_with_data({mount}).empty())
      with_data.insert(mount.point);
  auto front = root.is_machine() ? std::string{} : root.root();
  for (const auto& mount : all) {
    if (!mount.point.starts_with(front + "/") || mount.point.size() == front.size() + 1)
      continue;
    auto point = mount.point.substr(front.size());
    options.mounts.insert(point);
    if (with_data.count(mount.point) == 0)
      options.forbidden_mounts.insert(point);
  }
}

// An overlay elsewhere than at the root is the tree of a container.
std::vector<std::string> usual_paths(const tree& root) {
  std::vector<std::string> result{"/"};
  if (root.is_machine())
    for (const auto& mount : mounts_with_data(procfs::read("/proc/self/mountinfo", procfs::parse_mountinfo)))
      if (mount.point != "/" && mount.type != "overlay")
        result.push_back(mount.point);
  return result;
}

uint64_t estimated_entries(const tree& root, const std::vector<std::string>& paths) {
  uint64_t result = 0;
  std::set<dev_t> counted;
  for (const auto& path : paths) {
    auto directory = root.open_directory(path);
    struct stat status {};
    struct statvfs usage {};
    if (!directory || ::fstat(directory.get(), &status) != 0 || !counted.insert(status.st_dev).second)
      continue;
    if (::fstatvfs(directory.get(), &usage) == 0 && usage.f_files > usage.f_ffree)
      result += usage.f_files - usage.f_ffree;
  }
  return result;
}

} // namespace overwatch::security
