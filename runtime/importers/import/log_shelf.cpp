#include "runtime/importers/import/log_shelf.hpp"

#include "runtime/cli/render/console.hpp"
#include "runtime/cli/render/local_time.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <tuple>
#include <unistd.h>

namespace overwatch::cli {

namespace {

constexpr size_t shelf_slots = size_t{1} << 20; // 8 MiB

// Before each line. Two tasks with one hash among millions are less likely than a broken disk.
struct shelf_mark {
  uint64_t before = 0; // of the same slot
  uint64_t task = 0;
  int64_t time = 0;
  uint64_t bytes = 0;
};

uint64_t hash_of(std::string_view task) {
  std::string name{task};
  std::transform(name.begin(), name.end(), name.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  return std::hash<std::string>{}(name);
}

void read_from(std::FILE* file, uint64_t position, void* to, size_t bytes) {
  if (pread(fileno(file), to, bytes, static_cast<off_t>(position)) != static_cast<ssize_t>(bytes))
    throw command_failure{exit_code::failed, "cannot read a temporary file"};
}

} // namespace

void log_shelf::add(const import_record& line) {
  if (!file_) {
    file_ = temporary_file();
    newest_.resize(shelf_slots);
  }
  const auto task = hash_of(line.id);
  const auto time = read_local_time(line.time);
  auto& slot = newest_[task % shelf_slots];
  const shelf_mark mark{slot, task, time ? time->time_since_epoch().count() : 0, line.text.size()};
  write_all(file_.get(), {reinterpret_cast<const char*>(&mark), sizeof(mark)});
  write_all(file_.get(), line.text);
  slot = end_ + 1;
  end_ += sizeof(mark) + line.text.size();
  ++count_;
}

log_shelf::task_lines log_shelf::lines_of(std::string_view task) const {
  if (!file_)
    return {};
  std::fflush(file_.get());
  const auto wanted = hash_of(task);
  std::set<std::tuple<int64_t, uint64_t, uint64_t>> found; // time, place, bytes
  uint64_t count = 0;
  shelf_mark mark;
  for (auto place = newest_[wanted % shelf_slots]; place != 0; place = mark.before) {
    read_from(file_.get(), place - 1, &mark, sizeof(mark));
    if (mark.task != wanted)
      continue;
    ++count;
    found.emplace(mark.time, place - 1 + sizeof(mark), mark.bytes);
    if (found.size() > lines_kept)
      found.erase(found.begin());
  }
  std::string result;
  for (const auto& [time, place, bytes] : found) {
    result += result.empty() ? '[' : ',';
    const auto before = result.size();
    result.resize(before + bytes);
    read_from(file_.get(), place, result.data() + before, bytes);
  }
  return {result.empty() ? result : result + ']', count};
}

} // namespace overwatch::cli
