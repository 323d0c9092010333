#include "actors/execution/running_limit.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

uint64_t running_limit::join(std::function<void()> wake, pool_kind kind) {
  std::lock_guard lock{mutex_};
  members_[next_] = {std::move(wake), kind};
  return next_++;
}

void running_limit::leave(uint64_t member) {
  std::lock_guard lock{mutex_};
  const auto& x = members_.at(member);
  taken_by(x) -= x.taken + x.kept;
  members_.erase(member);
  waiting_.erase(std::remove(waiting_.begin(), waiting_.end(), member), waiting_.end());
  wake_next();
}

bool running_limit::take(uint64_t member) {
  std::lock_guard lock{mutex_};
  auto& x = members_.at(member);
  if (x.kept > 0) {
    --x.kept;
  } else if (has_room_for(x.kind)) {
    ++taken_by(x);
  } else {
    if (!std::exchange(x.waits, true))
      waiting_.push_back(member);
    return false;
  }
  ++x.taken;
  return true;
}

void running_limit::give_back(uint64_t member, uint32_t count) {
  std::lock_guard lock{mutex_};
  auto& x = members_.at(member);
  x.taken -= count;
  taken_by(x) -= count;
  wake_next();
}

void running_limit::give_up_kept(uint64_t member) {
  std::lock_guard lock{mutex_};
  auto& x = members_.at(member);
  taken_by(x) -= std::exchange(x.kept, 0);
  wake_next();
}

void running_limit::set_limit(uint32_t limit) {
  std::lock_guard lock{mutex_};
  is_set_ = limit > 0;
  limit_ = is_set_ ? limit : configured_;
  wake_next();
}

void running_limit::configure(uint32_t configured, bool is_default) {
  std::lock_guard lock{mutex_};
  is_default_ = is_default;
  configured_ = configured;
  if (!is_set_)
    limit_ = configured;
  wake_next();
}

uint32_t running_limit::limit() const {
  std::lock_guard lock{mutex_};
  return limit_;
}

bool running_limit::counts(pool_kind kind) const {
  std::lock_guard lock{mutex_};
  return applies_to(kind);
}

bool running_limit::has_room_for(pool_kind kind) const {
  uint64_t counted = 0;
  for (size_t i = 0; i < taken_.size(); ++i)
    counted += applies_to(static_cast<pool_kind>(i)) ? taken_[i] : 0;
  return !applies_to(kind) || counted < limit_;
}

// A place that gets free is kept for the one whose turn it is, so that nobody is faster.
void running_limit::wake_next() {
  // No kind that can be refused has room when attached workers have none.
  for (auto i = waiting_.begin(); i != waiting_.end() && has_room_for(pool_kind::attached);) {
    auto& x = members_.at(*i);
    if (!has_room_for(x.kind)) {
      ++i;
      continue;
    }
    i = waiting_.erase(i);
    x.waits = false;
    ++x.kept;
    ++taken_by(x);
    x.wake();
  }
}

} // namespace overwatch
