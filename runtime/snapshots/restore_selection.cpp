#include "runtime/snapshots/content.hpp"
#include "runtime/snapshots/restore.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>
#include <unistd.h>

/// What differs in a restore of selected paths.
namespace overwatch::snapshots {

bool restorer::has_selected_below(const std::string& path) const {
  const auto prefix = path + '/';
  const auto next = selection_.only->lower_bound(prefix);
  return next != selection_.only->end() && next->starts_with(prefix);
}

// Returns whether nothing is left at the path.
bool restorer::remove_selected(int directory, const std::string& name, const std::string& path) {
  check_stopped(stop_);
  const auto st = is_selected(path) || has_selected_below(path) ? look_at(directory, name, path) : std::nullopt;
  const auto is_directory = st && S_ISDIR(st->st_mode);
  if (is_directory && has_selected_below(path)) {
    const auto inside = open_writable_directory(directory, name);
    if (!inside)
      fail("open", path);
    for (const auto& child : names_in(inside.get(), path))
      remove_selected(inside.get(), child, std::string{path}.append("/").append(child));
    ::fchmod(inside.get(), st->st_mode & 07777U); // it may stay, and a failure leaves it only more accessible to us
  }
  if (!is_selected(path))
    return false;
  if (!st)
    return true;
  if (!is_directory && !may_remove(directory, path, *st))
    return false;
  if (::unlinkat(directory, name.c_str(), is_directory ? AT_REMOVEDIR : 0) != 0) {
    if (errno != ENOTEMPTY && errno != EEXIST && errno != ENOENT)
      fail("remove", path);
    return errno == ENOENT;
  }
  touched(directory);
  ++counts_.removed;
  return true;
}

// Removes what the work has put in the entry's place. Returns whether the entry is to be restored.
bool restorer::prepare_selected(int directory, uint32_t number, std::optional<struct stat>& st) {
  const auto& x = x_.entries[number];
  const auto path = x_.path_of(number);
  if (x.kind == captured_kind::directory)
    return is_selected(path) || has_selected_below(path);
  const auto is_directory = st && S_ISDIR(st->st_mode);
  if (x.kind != captured_kind::absent && !is_directory)
    return is_selected(path);
  if (remove_selected(directory, x.name, path))
    st.reset();
  if (x.kind == captured_kind::absent || !is_selected(path))
    return false;
  if (st)
    throw trouble{ec::conflict, "'" + path + "' has become a directory with the files of others: move them away",
                  false};
  return true;
}

} // namespace overwatch::snapshots
