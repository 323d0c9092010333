#include "actors/health/checks/look_plan.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace overwatch {

namespace {

constexpr auto first_looks = milliseconds{1'000}; // of new monitors are spread over it

// Looks begin at such steps: a node with thousands of monitors wakes up ten times a second at most.
constexpr auto look_grain = milliseconds{100};

milliseconds offset_of(const std::string& name, milliseconds interval) {
  auto steps = static_cast<size_t>(std::max<int64_t>(1, interval / look_grain));
  return look_grain * static_cast<int64_t>(std::hash<std::string>{}(name) % steps);
}

/// The first time after `earliest` that is a whole number of intervals, and `offset`, from the clock's beginning.
look_plan::time_point next_slot(look_plan::time_point earliest, milliseconds interval, milliseconds offset) {
  auto since = std::chrono::duration_cast<milliseconds>(earliest.time_since_epoch());
  auto over = (since - offset) % interval;
  if (over < milliseconds{0})
    over += interval;
  return look_plan::time_point{since - over + interval};
}

} // namespace

bool look_plan::put(const std::string& monitor, std::string what, milliseconds interval, milliseconds limit,
                    time_point now, bool is_urgent) {
  if (is_urgent)
    urgent_.insert(monitor);
  else
    urgent_.erase(monitor);
  auto [i, is_new] = monitors_.try_emplace(monitor);
  auto& x = i->second;
  auto changed = x.what != what || x.interval != interval;
  if (x.what != what && x.doing == phase::looking)
    x.doing = phase::idle; // what still runs is of no use
  x.what = std::move(what);
  x.interval = std::max(interval, look_grain);
  x.limit = limit;
  x.offset = offset_of(node_ + '/' + monitor, x.interval);
  if (is_new || (changed && x.doing == phase::idle))
    schedule(monitor, x, now + x.offset % first_looks);
  return !is_new;
}

void look_plan::remove(const std::string& monitor) {
  auto i = monitors_.find(monitor);
  if (i == monitors_.end())
    return;
  times_.erase({i->second.next, monitor});
  if (i->second.doing == phase::waiting)
    waiting_.erase(std::find(waiting_.begin(), waiting_.end(), monitor));
  urgent_.erase(monitor);
  monitors_.erase(i);
}

void look_plan::schedule(const std::string& monitor, entry& x, time_point time) {
  times_.erase({x.next, monitor});
  x.next = time;
  times_.emplace(time, monitor);
}

void look_plan::ended(size_t thread, time_point now) {
  auto i = running_.find(thread);
  if (i == running_.end())
    return;
  auto look = std::move(i->second);
  running_.erase(i);
  quick_.erase({look.since, thread});
  looked_at_.erase(look.what);
  idle_.emplace_back(now, thread);
  auto found = monitors_.find(look.monitor);
  if (found == monitors_.end() || found->second.doing != phase::looking || found->second.thread != thread)
    return; // removed meanwhile
  auto& x = found->second;
  x.doing = phase::idle;
  schedule(look.monitor, x, next_slot(std::max(now, look.since + x.interval / 2), x.interval, x.offset));
  if (auto again = std::exchange(x.again, {}))
    look_again(look.monitor, *again);
}

void look_plan::look_again(const std::string& monitor, time_point time) {
  auto i = monitors_.find(monitor);
  if (i == monitors_.end())
    return;
  auto& x = i->second;
  if (x.doing == phase::looking)
    x.again = time;
  else if (x.doing == phase::idle && time < x.next)
    schedule(monitor, x, time);
}

look_plan::miss look_plan::missed(const std::string& monitor, const entry& x, time_point now) const {
  auto thread = looked_at_.find(x.what);
  if (thread == looked_at_.end())
    return {monitor, "no probe thread is free: " + std::to_string(running_.size()) + " checks are hanging", false,
            true};
  auto since = running_.at(thread->second).since;
  if (now - since < x.limit)
    return {monitor, "too many monitors check the same target", false};
  auto seconds = std::chrono::duration_cast<std::chrono::seconds>(now - since);
  return {monitor, "no response for " + std::to_string(seconds.count()) + " s", true};
}

look_plan::step look_plan::next_step(time_point now) {
  step result;
  while (!times_.empty() && times_.begin()->first <= now) {
    auto monitor = times_.begin()->second;
    auto& x = monitors_.at(monitor);
    if (x.doing == phase::idle) {
      x.doing = phase::waiting;
      waiting_.insert(urgent_.count(monitor) > 0 ? waiting_.begin() : waiting_.end(), monitor);
      schedule(monitor, x, now + std::max(x.interval, x.limit + options_.grace));
    } else {
      result.misses.push_back(missed(monitor, x, now));
      schedule(monitor, x, now + x.interval);
    }
  }
  start_looks(now, result.looks);
  retire_threads(now, result.retired);
  return result;
}

// The one that was used last, so that those which are not needed stay idle.
size_t look_plan::take_thread() {
  auto number = threads();
  if (!idle_.empty()) {
    number = idle_.back().second;
    idle_.pop_back();
  } else if (!retired_.empty()) {
    number = retired_.back();
    retired_.pop_back();
  }
  return number;
}

void look_plan::retire_threads(time_point now, std::vector<size_t>& retired) {
  while (threads() > options_.quick_looks && !idle_.empty() && idle_.front().first + options_.idle_limit <= now) {
    retired.push_back(idle_.front().second);
    retired_.push_back(idle_.front().second);
    idle_.pop_front();
  }
}

bool look_plan::has_place() const {
  const auto slow = running_.size() - quick_.size();
  return running_.size() < options_.max_threads && quick_.size() < options_.quick_looks + slow;
}

void look_plan::mark_slow_looks(time_point now) {
  while (!quick_.empty() && quick_.begin()->first + options_.slow_after <= now)
    quick_.erase(quick_.begin());
}

void look_plan::start_looks(time_point now, std::vector<look>& looks) {
  for (auto i = waiting_.begin(); i != waiting_.end() && (has_place() || urgent_.count(*i) > 0);) {
    auto& x = monitors_.at(*i);
    if (looked_at_.count(x.what) > 0) {
      ++i;
      continue;
    }
    x.thread = take_thread();
    x.doing = phase::looking;
    looked_at_[x.what] = x.thread;
    running_[x.thread] = {*i, x.what, now};
    quick_.emplace(now, x.thread);
    schedule(*i, x, now + x.limit + options_.grace);
    looks.push_back({*i, x.thread});
    i = waiting_.erase(i);
  }
}

std::optional<look_plan::time_point> look_plan::next() const {
  if (times_.empty())
    return std::nullopt;
  return times_.begin()->first;
}

} // namespace overwatch
