#include "http/auth/audit_log.hpp"

#include "config/fs/durable_files.hpp"
#include "http/json/json_reader.hpp"
#include "http/json/json_text.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <deque>
#include <filesystem>
#include <fstream>
#include <iterator>

namespace overwatch::http {

namespace {

constexpr size_t max_path_bytes = 500;

std::string audit_line(const audit_log::entry& x) {
  std::string out;
  object_writer json{out};
  json.time("time", x.time)
    .text_or_null("key", x.key)
    .text_or_null("role", x.role)
    .text("address", x.address)
    .text("method", x.method)
    .text("path", x.path.substr(0, max_path_bytes))
    .integer("status", x.status);
  if (!x.details.empty())
    json.raw("details", x.details);
  json.close();
  return out += '\n';
}

// The last `count` lines. Whole ones only: after a crash one may be cut.
std::deque<std::string> last_lines(const std::string& file, size_t count) {
  std::deque<std::string> out;
  std::ifstream in{file};
  for (std::string line; std::getline(in, line);) {
    if (line.empty() || line.back() != '}' || !is_json(line))
      continue;
    out.push_back(std::move(line));
    if (out.size() > count)
      out.pop_front();
  }
  return out;
}

} // namespace

audit_log::audit_log(std::string file, size_t max_bytes) : file_{std::move(file)}, max_bytes_{max_bytes} {
  if (file_.empty())
    return;
  auto directory = std::filesystem::path{file_}.parent_path();
  std::error_code error; // seen when the file is opened
  if (std::filesystem::create_directories(directory, error))
    std::filesystem::permissions(directory, std::filesystem::perms::owner_all, error);
}

bool audit_log::open() {
  descriptor_ = owned_fd{::open(file_.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR)};
  struct stat status {};
  if (!descriptor_ || fstat(descriptor_.get(), &status) != 0)
    return false;
  size_ = static_cast<size_t>(status.st_size);
  char last = '\n';
  bool is_whole = size_ == 0 || (::pread(descriptor_.get(), &last, 1, status.st_size - 1) == 1 && last == '\n');
  return is_whole || write("\n");
}

// What was cut by a crash or a full disk must not become the beginning of the next line: `open` looks again.
bool audit_log::write(std::string_view text) {
  if (write_all(descriptor_.get(), text)) {
    size_ += text.size();
    return true;
  }
  descriptor_.reset();
  return false;
}

bool audit_log::add(const entry& x) {
  if (file_.empty())
    return true;
  auto line = audit_line(x);
  std::lock_guard lock{mutex_};
  if (!descriptor_ && !open())
    return false;
  if (size_ + line.size() > max_bytes_) {
    descriptor_.reset();
    std::error_code error;
    std::filesystem::rename(file_, file_ + ".1", error);
    if (error || !open())
      return false;
  }
  return write(line);
}

std::vector<std::string> audit_log::newest(size_t count) const {
  std::vector<std::string> out;
  if (file_.empty())
    return out;
  for (const auto& file : {file_, file_ + ".1"}) {
    auto lines = last_lines(file, count - out.size());
    std::move(lines.rbegin(), lines.rend(), std::back_inserter(out));
  }
  return out;
}

} // namespace overwatch::http
