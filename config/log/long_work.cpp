#include "config/log/long_work.hpp"

#include "config/log/log.hpp"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

namespace overwatch {

namespace {

constexpr std::chrono::seconds long_work_line_interval{10};

struct long_work_table {
  std::mutex mutex;
  std::vector<const long_work*> entries;
  std::atomic<bool> is_empty{true};
};

long_work_table& all_long_work() {
  static long_work_table table;
  return table;
}

} // namespace

long_work::long_work(std::string what, uint64_t most_tasks, effect kind, clock::time_point now)
  : what_{std::move(what)}, most_tasks_{most_tasks}, kind_{kind}, began_at_{now}, next_line_{now + shown_after} {
  auto& table = all_long_work();
  const std::lock_guard lock{table.mutex};
  table.entries.push_back(this);
  table.is_empty = false;
}

long_work::~long_work() {
  auto& table = all_long_work();
  const std::lock_guard lock{table.mutex};
  table.entries.erase(std::ranges::find(table.entries, this));
  table.is_empty = table.entries.empty();
}

void long_work::advance(uint64_t tasks, clock::time_point now) {
  auto& table = all_long_work();
  {
    const std::lock_guard lock{table.mutex};
    done_ = std::min(done_ + tasks, most_tasks_);
    age_ = now - began_at_;
  }
  if (now < next_line_)
    return;
  next_line_ = now + long_work_line_interval;
  log_line(severity::info, "store", what_, {{"tasks", done_}, {"at_most", most_tasks_}});
}

void long_work::finish() const {
  if (age_ >= shown_after)
    log_line(severity::info, "store", "finished " + what_, {{"tasks", done_}});
}

std::vector<std::string> list_long_work(long_work::effect kind, long_work::clock::duration min_age) {
  auto& table = all_long_work();
  if (table.is_empty)
    return {};
  std::vector<std::string> result;
  const std::lock_guard lock{table.mutex};
  for (const auto* x : table.entries)
    if (x->kind_ == kind && x->age_ >= min_age)
      result.push_back(x->what_ + ": " + std::to_string(x->done_) + " of at most " + std::to_string(x->most_tasks_) +
                       " tasks");
  return result;
}

} // namespace overwatch
