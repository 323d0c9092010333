#include "runtime/monitoring/monitors/git_repository.hpp"

#include "config/fs/paths.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <string_view>

namespace overwatch::monitors {

namespace {

constexpr size_t small_file_bytes = 8 * 1024;
constexpr std::string_view reference = "ref: ";

bool is_there(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

// Without the end of the line.
std::optional<std::string> read_line(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0 || !S_ISREG(found.st_mode))
    return std::nullopt;
  auto text = procfs::read_file(path, small_file_bytes);
  if (text)
    text->erase(text->find_last_not_of(" \r\n") + 1);
  return text;
}

std::string from_folder(const std::string& folder, const std::string& path) {
  return !path.empty() && path.front() == '/' ? path : folder + "/" + path;
}

bool is_object_id(std::string_view text) {
  return (text.size() == 40 || text.size() == 64) &&
         std::all_of(text.begin(), text.end(), [](unsigned char c) { return std::isxdigit(c) != 0; });
}

} // namespace

bool has_git_repository(const std::string& directory) {
  return is_there(directory + "/.git") || (is_there(directory + "/HEAD") && is_directory_path(directory + "/objects"));
}

std::string git_fault(const std::string& directory) {
  if (!has_git_repository(directory))
    return directory + " is not a Git repository";
  auto own = directory + "/.git";
  if (!is_there(own))
    own = directory;             // a bare one
  if (!is_directory_path(own)) { // a worktree or a submodule: the file says where it is
    constexpr std::string_view key = "gitdir: ";
    auto line = read_line(own);
    if (!line || !line->starts_with(key))
      return own + " has no valid gitdir line";
    own = from_folder(directory, line->substr(key.size()));
    if (!is_directory_path(own))
      return "the repository " + own + ", referenced by " + directory + "/.git, does not exist";
  }
  auto shared = own;
  if (auto line = read_line(own + "/commondir"))
    shared = from_folder(own, *line);
  for (const auto* needed : {"/objects", "/refs"})
    if (!is_directory_path(shared + needed))
      return shared + needed + " does not exist";
  auto head = read_line(own + "/HEAD");
  if (!head)
    return own + "/HEAD does not exist";
  if (is_object_id(*head))
    return {};
  if (!head->starts_with(reference))
    return own + "/HEAD is corrupt";
  // A branch without a file is a packed one, or has no commit yet.
  auto branch = shared + "/" + head->substr(reference.size());
  if (auto tip = read_line(branch); tip && !is_object_id(*tip) && !tip->starts_with(reference))
    return branch + " is corrupt";
  return {};
}

} // namespace overwatch::monitors
