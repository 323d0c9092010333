#include "actors/access/access_view.hpp"

#include <algorithm>
#include <mutex>

namespace overwatch {

std::optional<access_key> access_view::find(std::string_view hash, timestamp now) const {
  std::shared_lock lock{mutex_};
  auto i = by_hash_.find(hash);
  if (i == by_hash_.end() || (i->second.expires_at && *i->second.expires_at <= now))
    return std::nullopt;
  return i->second;
}

access_mode access_view::mode() const {
  std::shared_lock lock{mutex_};
  return mode_;
}

bool access_view::is_current(clock::time_point now) const {
  std::shared_lock lock{mutex_};
  return now < confirmed_until_;
}

bool access_view::grants_nothing() const {
  std::shared_lock lock{mutex_};
  return by_hash_.empty() && mode_ == access_mode::closed;
}

template <class Change>
void access_view::change_and_notify(Change change) {
  std::lock_guard waiters{wait_mutex_};
  std::lock_guard lock{mutex_};
  change();
  changed_.notify_all();
}

bool access_view::wait_for(std::chrono::milliseconds limit, const std::function<bool()>& condition) const {
  std::unique_lock lock{wait_mutex_};
  return changed_.wait_for(lock, limit, condition);
}

void access_view::confirm_until(clock::time_point until) {
  change_and_notify([&] { confirmed_until_ = std::max(confirmed_until_, until); });
}

void access_view::replace(const keys& all, access_mode mode) {
  change_and_notify([&] {
    by_hash_.clear();
    hashes_.clear();
    for (const auto& [name, key] : all) {
      by_hash_[key.hash] = key;
      hashes_[name] = key.hash;
    }
    mode_ = mode;
  });
}

void access_view::put(const access_key& x) {
  change_and_notify([&] {
    auto& hash = hashes_[x.name];
    by_hash_.erase(hash);
    hash = x.hash;
    by_hash_[hash] = x;
  });
}

void access_view::remove(const std::string& name) {
  std::lock_guard lock{mutex_};
  auto i = hashes_.find(name);
  if (i == hashes_.end())
    return;
  by_hash_.erase(i->second);
  hashes_.erase(i);
}

void access_view::set_mode(access_mode mode) {
  std::lock_guard lock{mutex_};
  mode_ = mode;
}

} // namespace overwatch
