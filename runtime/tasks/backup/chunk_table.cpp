#include "runtime/tasks/backup/chunk_table.hpp"

#include <fcntl.h>

#include <algorithm>

namespace overwatch::backup {

namespace {

constexpr size_t max_open_packs = 16;

bool is_pack(const std::string& name) {
  const std::string ending = pack_ending;
  return name.size() > ending.size() && name.compare(name.size() - ending.size(), ending.size(), ending) == 0;
}

} // namespace

chunk_table::chunk_table(int packs, std::string path, const vault& secret, const stop_check& stop)
  : directory_{packs}, path_{std::move(path)}, secret_{secret} {
  for (const auto& name : names_in(directory_, path_)) {
    check_stopped(stop);
    if (!is_pack(name))
      continue;
    auto number = static_cast<uint32_t>(packs_.size());
    packs_.push_back({name, 0, {}});
    owned_fd file{::openat(directory_, name.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)};
    if (!file)
      fail("read", path_of(number));
    try {
      packs_.back().bytes = size_of(file.get(), path_of(number));
      for (const auto& x : read_pack_table(file.get(), path_of(number), secret_))
        places_.push_back({x, number});
    } catch (const backup_failed& error) { // its chunks count as lost: the next backup stores them again
      packs_.back().damage = error.what();
    }
  }
  std::sort(places_.begin(), places_.end(), [](const place& x, const place& y) {
    return std::tie(x.chunk.id.bytes, x.pack) < std::tie(y.chunk.id.bytes, y.pack);
  });
}

void chunk_table::forget_damaged_chunks(const std::set<std::string>& packs, const stop_check& stop) {
  std::erase_if(places_, [&](const place& x) {
    if (!packs.contains(packs_[x.pack].name))
      return false;
    check_stopped(stop);
    return !content_at(x);
  });
}

size_t chunk_table::find(const chunk_id& id) const {
  auto found = std::lower_bound(places_.begin(), places_.end(), id,
                                [](const place& x, const chunk_id& wanted) { return x.chunk.id < wanted; });
  auto there = found != places_.end() && found->chunk.id == id;
  return there ? static_cast<size_t>(found - places_.begin()) : places_.size();
}

int chunk_table::file_of(uint32_t pack) {
  auto found = std::find_if(open_.begin(), open_.end(), [&](const auto& x) { return x.first == pack; });
  if (found == open_.end()) {
    owned_fd file{::openat(directory_, packs_[pack].name.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)};
    if (!file)
      return -1;
    if (open_.size() >= max_open_packs)
      open_.pop_back();
    open_.emplace_front(pack, std::move(file));
  } else {
    open_.splice(open_.begin(), open_, found);
  }
  return open_.front().second.get();
}

void chunk_table::close(uint32_t pack) {
  open_.remove_if([pack](const auto& x) { return x.first == pack; });
}

std::optional<std::string> chunk_table::content_at(const place& where) {
  auto file = file_of(where.pack);
  std::string stored(where.chunk.stored, '\0');
  if (file < 0)
    return std::nullopt;
  try {
    if (!read_exactly(file, stored.data(), stored.size(), where.chunk.offset, path_of(where.pack)))
      return std::nullopt;
  } catch (const backup_failed&) { // the disk says so
    return std::nullopt;
  }
  return unpack(where.chunk, stored, secret_);
}

std::string chunk_table::get(const chunk_id& id) {
  auto at = find(id);
  if (at == places_.size())
    throw chunk_damaged{id, "it is not in any pack"};
  auto first = at;
  for (; at < places_.size() && places_[at].chunk.id == id; ++at)
    if (auto content = content_at(places_[at]))
      return std::move(*content);
  throw chunk_damaged{id, "'" + path_of(places_[first].pack) + "' contains corrupt data"};
}

} // namespace overwatch::backup
