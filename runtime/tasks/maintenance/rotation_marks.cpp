#include "runtime/tasks/maintenance/rotation_marks.hpp"

#include "config/fs/directories.hpp"
#include "config/fs/owned_fd.hpp"
#include "config/text/json_member.hpp"

#include <boost/json.hpp>

#include <fcntl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>

namespace overwatch::maintenance {

namespace {

constexpr const char* mark_name = "user.overwatch.rotated";

owned_fd open_file(int directory, const std::string& name) {
  return owned_fd{::openat(directory, name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
}

} // namespace

bool is_marked(int directory, const std::string& name) {
  auto file = open_file(directory, name);
  return file && ::fgetxattr(file.get(), mark_name, nullptr, 0) >= 0;
}

bool can_be_marked(int directory, const std::string& name) {
  auto file = open_file(directory, name);
  return file && (::fgetxattr(file.get(), mark_name, nullptr, 0) >= 0 || errno == ENODATA) &&
         ::faccessat(directory, name.c_str(), W_OK, AT_EACCESS) == 0;
}

int mark(int file) { return ::fsetxattr(file, mark_name, "1", 1, 0) == 0 ? 0 : errno; }

int mark(int directory, const std::string& name) {
  auto file = open_file(directory, name);
  return file ? mark(file.get()) : errno;
}

std::set<std::string> rotated_without_marks(const std::string& directory) {
  std::set<std::string> result;
  for (const auto& file : list_directory(directory).paths) {
    std::ifstream lines{file};
    for (std::string line; std::getline(lines, line);) {
      boost::json::error_code error;
      auto value = boost::json::parse(line, error);
      if (error || !value.is_object())
        continue;
      const auto& fields = value.get_object();
      if (text_in(fields, "did") == "rotated" && !fields.contains("to"))
        result.insert(text_in(fields, "path"));
    }
  }
  return result;
}

} // namespace overwatch::maintenance
