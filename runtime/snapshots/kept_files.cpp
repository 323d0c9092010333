#include "runtime/snapshots/kept_files.hpp"

#include "config/fs/directory_walker.hpp"
#include "config/fs/paths.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"
#include "runtime/snapshots/tree_removal.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <utility>

namespace overwatch::snapshots {

namespace {

constexpr std::chrono::hours measuring_interval{1};
constexpr size_t max_measured_depth = 256;

class size_counter : directory_walker {
public:
  size_counter() : directory_walker{{max_measured_depth}} {}

  uint64_t count_below(int directory, const std::string& name) {
    walk(directory, name, {});
    return bytes_;
  }

private:
  bool skip(node& /*x*/) override { return false; }
  void failed(node& /*x*/, step /*at*/, int /*error*/) override {}

  bool visit(node& x) override {
    bytes_ += x.depth > 0 ? kept_size_of(x.status.st_blocks) : 0;
    return true;
  }

  uint64_t bytes_ = 0;
};

owned_fd open_kept_directory(const std::string& path) {
  return owned_fd{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
}

} // namespace

std::string kept_files::path_of(const std::string& name) const { return resolved_path(store_) + "/kept.d/" + name; }

uint64_t kept_files::device() const {
  struct stat st {};
  if (::stat(store_.c_str(), &st) != 0)
    fail("stat", store_);
  return st.st_dev;
}

void kept_files::measure() {
  const auto time = std::chrono::steady_clock::now();
  if (measured_at_ && time - *measured_at_ < measuring_interval)
    return;
  std::erase_if(directories_, [](const auto& x) { return !x.second.is_open; });
  const auto all = open_kept_directory(top());
  for (const auto& name : all ? names_in(all.get(), top()) : std::vector<std::string>{})
    if (const auto st = look_at(all.get(), name, name); st && !directories_.contains(name)) {
      const auto since_epoch =
        std::chrono::seconds{st->st_mtim.tv_sec} + std::chrono::microseconds{st->st_mtim.tv_nsec / 1000};
      directories_[name] = {timestamp{since_epoch}, size_counter{}.count_below(all.get(), name)};
    }
  measured_at_ = time;
}

int64_t kept_files::room_in_limit() const {
  auto result = static_cast<int64_t>(limits_.max_bytes);
  for (const auto& [name, x] : directories_)
    result -= static_cast<int64_t>(x.bytes);
  return result;
}

int64_t kept_files::room_on_disk() const {
  struct statvfs disk {};
  if (::statvfs(store_.c_str(), &disk) != 0)
    fail("read the free space of", store_);
  return static_cast<int64_t>(disk.f_bavail * disk.f_frsize) - static_cast<int64_t>(limits_.reserved_bytes);
}

std::optional<std::string> kept_files::oldest() const {
  const auto found = std::ranges::min_element(directories_, {}, [](const auto& x) {
    return std::pair{x.second.is_open, x.second.kept_at};
  });
  return found != directories_.end() && !found->second.is_open ? std::optional{found->first} : std::nullopt;
}

void kept_files::remove(const std::string& name) {
  directories_.erase(name);
  if (const auto all = open_kept_directory(top()))
    remove_tree(all.get(), name, path_of(name), {});
}

kept_files::grant kept_files::open(const std::string& name, uint64_t wanted, int64_t growth) {
  const std::lock_guard guard{mutex_};
  measure();
  auto& own = directories_[name];
  own.is_open = true;
  const auto room = [&] {
    return static_cast<uint64_t>(std::max<int64_t>(0, std::min(room_in_limit(), room_on_disk() - growth)));
  };
  if (own.bytes + wanted <= limits_.max_bytes)
    for (auto other = oldest(); other && room() < wanted; other = oldest())
      remove(*other);
  const auto path = top() + '/' + name;
  for (const auto& x : {top(), path})
    if (::mkdir(x.c_str(), 0700) != 0 && errno != EEXIST)
      fail("create", x);
  grant result{open_kept_directory(path), std::min(wanted, room())};
  if (!result.directory)
    fail("open", path);
  own.bytes += result.bytes;
  return result;
}

// The directory's mtime tells its age after a restart.
void kept_files::close(const std::string& name, uint64_t unused) {
  const std::lock_guard guard{mutex_};
  auto& own = directories_[name];
  own = {now(), own.bytes - std::min(own.bytes, unused)};
  ::utimensat(AT_FDCWD, (top() + '/' + name).c_str(), nullptr, 0);
  if (own.bytes == 0)
    remove(name);
}

void kept_files::discard(const std::string& name) {
  const std::lock_guard guard{mutex_};
  remove(name);
}

bool kept_files::trim(uint64_t needed) {
  const std::lock_guard guard{mutex_};
  measure();
  const auto count = directories_.size();
  const auto must_go = [&](const directory& x) {
    return x.kept_at < now() - kept_for || room_in_limit() < 0 || std::cmp_less(room_on_disk(), needed);
  };
  for (auto name = oldest(); name && must_go(directories_.at(*name)); name = oldest())
    remove(*name);
  return directories_.size() < count;
}

} // namespace overwatch::snapshots
