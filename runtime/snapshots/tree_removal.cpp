#include "runtime/snapshots/tree_removal.hpp"

#include "config/fs/owned_fd.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>
#include <sys/stat.h>

namespace overwatch::snapshots {

namespace {

/// Deeper directorys are moved up before they are emptied: a program may nest them deeper than there are descriptors.
constexpr unsigned max_depth = 64;

class remover {
public:
  remover(const std::string& path, const std::function<bool()>& stop, const removal_check& may_remove)
    : path_{path}, stop_{stop}, may_remove_{may_remove} {}

  /// Returns whether it is gone.
  bool remove(int directory, const std::string& name, const std::string& path, unsigned depth) {
    check_stopped(stop_);
    const auto st = look_at(directory, name, path_);
    if (!st)
      return true;
    const auto is_directory = S_ISDIR(st->st_mode);
    if (!is_directory && may_remove_ && !may_remove_(directory, path, *st))
      return false;
    if (::unlinkat(directory, name.c_str(), is_directory ? AT_REMOVEDIR : 0) == 0 || errno == ENOENT)
      return true;
    if (errno != ENOTEMPTY && errno != EEXIST)
      fail("remove", path_);
    auto inside = open_writable_directory(directory, name);
    if (!inside)
      fail("remove", path_);
    if (depth == max_depth) {
      move_up(directory, name);
      return true;
    }
    if (depth == 0)
      top_ = inside.get();
    auto moved_before = moved_;
    auto is_empty = true;
    do {
      moved_before = moved_;
      for (const auto& x : names_in(inside.get(), path_))
        is_empty = remove(inside.get(), x, path + '/' + x, depth + 1) && is_empty;
    } while (depth == 0 && moved_ > moved_before); // again: deep ones were moved up into it
    if (is_empty && ::unlinkat(directory, name.c_str(), AT_REMOVEDIR) != 0)
      fail("remove", path_);
    return is_empty;
  }

private:
  void move_up(int directory, const std::string& name) {
    std::string aside;
    do
      aside = ".overwatch-removed-" + std::to_string(++moved_);
    while (::renameat(directory, name.c_str(), top_, aside.c_str()) != 0 && (errno == ENOTEMPTY || errno == EEXIST));
    struct stat st {};
    if (::fstatat(directory, name.c_str(), &st, AT_SYMLINK_NOFOLLOW) == 0)
      fail("remove", path_, EBUSY);
  }

  const std::string& path_;
  const std::function<bool()>& stop_;
  const removal_check& may_remove_;
  int top_ = -1;
  uint64_t moved_ = 0;
};

} // namespace

void remove_tree(int directory, const std::string& name, const std::string& path, const std::function<bool()>& stop) {
  remove_tree(directory, name, path, stop, {});
}

bool remove_tree(int directory, const std::string& name, const std::string& path, const std::function<bool()>& stop,
                 const removal_check& may_remove) {
  return remover{path, stop, may_remove}.remove(directory, name, path, 0);
}

} // namespace overwatch::snapshots
