#include "runtime/snapshots/work_records.hpp"

#include "config/fs/durable_files.hpp"
#include "config/fs/owned_fd.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <utility>

namespace overwatch::snapshots {

namespace {

std::string work_directory_of(const std::string& store) { return store + "/paths.d"; }

} // namespace

work_records::work_records(const std::string& store) : directory_{work_directory_of(store)} {
  const owned_fd directory{::open(directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!directory && errno == ENOENT)
    return;
  if (!directory)
    fail("open", directory_);
  for (const auto& name : names_in(directory.get(), directory_)) {
    const auto bytes = read_rest(open_file(directory.get(), name).get(), max_record_bytes);
    if (auto x = bytes && !name.contains('.') ? work_record::from_bytes(*bytes) : std::nullopt)
      records_.emplace(name, std::move(*x));
    else
      ::unlinkat(directory.get(), name.c_str(), 0);
  }
}

bool work_records::is_stored(const std::string& store, const std::string& name) {
  return ::access((work_directory_of(store) + '/' + name).c_str(), F_OK) == 0;
}

work_record* work_records::find(const std::string& name) {
  const auto found = records_.find(name);
  return found != records_.end() ? &found->second : nullptr;
}

void work_records::put(const std::string& name, work_record x) {
  records_.insert_or_assign(name, std::move(x));
  save(name);
}

void work_records::save(const std::string& name) {
  const auto bytes = records_.at(name).to_bytes();
  const auto path = directory_ + '/' + name;
  if (bytes.size() > max_record_bytes)
    erase(name);
  else if ((::mkdir(directory_.c_str(), 0700) != 0 && errno != EEXIST) || !write_atomically(path, bytes))
    ::unlink(path.c_str());
}

void work_records::erase(const std::string& name) {
  if (records_.erase(name) > 0)
    ::unlink((directory_ + '/' + name).c_str());
}

std::vector<std::string> work_records::select(const std::function<bool(const work_record&)>& is_wanted) const {
  std::vector<std::string> result;
  for (const auto& [name, x] : records_)
    if (is_wanted(x))
      result.push_back(name);
  return result;
}

} // namespace overwatch::snapshots
