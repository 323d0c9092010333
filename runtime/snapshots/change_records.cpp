#include "runtime/snapshots/change_records.hpp"

#include "config/fs/durable_files.hpp"
#include "config/fs/owned_fd.hpp"
#include "config/fs/paths.hpp"
#include "messages/codec.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

namespace overwatch::snapshots {

namespace {

bool follows(const change_records::paths_since& later, const change_records::paths_since& earlier) {
  return later.started > earlier.started && have_common_files(later.paths, earlier.paths);
}

} // namespace

change_records::change_records(const std::string& store) : directory_{store + "/changes.d"} {
  const owned_fd directory{::open(directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!directory && errno == ENOENT)
    return;
  if (!directory)
    fail("open", directory_);
  for (const auto& name : names_in(directory.get(), directory_)) {
    const auto bytes = read_rest(open_file(directory.get(), name).get());
    if (paths_since x; !name.contains('.') && bytes && decoder{*bytes}(x.started, x.paths))
      records_.emplace(name, std::move(x));
  }
}

void change_records::add_snapshot(const std::string& name, timestamp started, std::vector<std::string> scopes,
                                  bool is_open) {
  if (snapshots_.contains(name))
    return;
  latest_ = std::max(started, latest_ + std::chrono::microseconds{1});
  snapshots_.emplace(name, paths_since{latest_, std::move(scopes), is_open});
}

// Pruning compares each record with the snapshots, so it waits for as many drops as there are records.
void change_records::remove_snapshot(const std::string& name) {
  snapshots_.erase(name);
  if (drops_until_pruning_ > 0 && !snapshots_.empty()) {
    --drops_until_pruning_;
    return;
  }
  std::vector<std::string> unneeded;
  for (const auto& record : records_)
    if (std::ranges::none_of(snapshots_, [&](const auto& x) { return follows(record.second, x.second); }))
      unneeded.push_back(record.first);
  for (const auto& record : unneeded)
    erase_record(record);
  drops_until_pruning_ = records_.size();
}

bool change_records::is_open(const std::string& name) const {
  const auto own = snapshots_.find(name);
  return own != snapshots_.end() && own->second.is_open;
}

// Names begin with the ids of tasks, so the newest snapshots, which have the fewest records, tend to come last.
bool change_records::needs_record(const std::string& name) const {
  if (!is_open(name))
    return false;
  const auto& own = snapshots_.at(name);
  return std::ranges::any_of(std::views::reverse(snapshots_), [&](const auto& x) {
    return follows(own, x.second) && recorded_after(x.first).size() < max_per_snapshot;
  });
}

void change_records::close(const std::string& name, const std::vector<std::string>& paths) {
  if (const auto own = snapshots_.find(name); own != snapshots_.end()) {
    own->second.is_open = false;
    write_record(name, own->second.started, paths);
  }
}

bool change_records::has_later_snapshot(const std::string& name) const {
  const auto own = snapshots_.find(name);
  return own != snapshots_.end() &&
         std::ranges::any_of(snapshots_, [&](const auto& x) { return follows(x.second, own->second); });
}

void change_records::add_restore(const std::string& name, const std::vector<std::string>& paths) {
  if (const auto own = snapshots_.find(name); own != snapshots_.end())
    own->second.is_open = false;
  write_record(name, latest_ += std::chrono::microseconds{1}, paths);
}

// One path for each scope of an older snapshot is enough.
void change_records::write_record(const std::string& name, timestamp time, const std::vector<std::string>& paths) {
  std::set<std::string> scopes;
  for (const auto& [other, x] : snapshots_)
    if (!paths.empty() && other != name && x.started < time && overlaps(name, x.paths))
      scopes.insert(x.paths.begin(), x.paths.end());
  paths_since record{time, {}};
  for (const auto& scope : scopes) {
    const auto is_in_scope = [&](const std::string& path) { return is_within(path, scope) || is_within(scope, path); };
    if (const auto found = std::ranges::find_if(paths, is_in_scope); found != paths.end())
      record.paths.push_back(*found);
  }
  if (record.paths.empty()) {
    erase_record(name);
    return;
  }
  std::string bytes;
  encoder{bytes}(record.started, record.paths);
  records_[name] = std::move(record);
  if ((::mkdir(directory_.c_str(), 0700) != 0 && errno != EEXIST) || !write_atomically(directory_ + '/' + name, bytes))
    fail("write", directory_ + '/' + name);
}

void change_records::erase_record(const std::string& name) {
  if (records_.erase(name) > 0)
    ::unlink((directory_ + '/' + name).c_str());
}

std::vector<std::string> change_records::open_after(const std::string& name) const {
  std::vector<std::string> result;
  if (const auto own = snapshots_.find(name); own != snapshots_.end())
    for (const auto& [other, x] : snapshots_)
      if (x.is_open && follows(x, own->second))
        result.push_back(other);
  return result;
}

std::vector<std::string> change_records::recorded_after(const std::string& name) const {
  std::vector<std::string> result;
  if (const auto own = snapshots_.find(name); own != snapshots_.end())
    for (const auto& [other, x] : records_)
      if (other != name && follows(x, own->second))
        result.push_back(other);
  return result;
}

bool change_records::overlaps(const std::string& name, const std::vector<std::string>& paths) const {
  const auto own = snapshots_.find(name);
  return own != snapshots_.end() && have_common_files(own->second.paths, paths);
}

} // namespace overwatch::snapshots
