#include "runtime/tasks/backup/retention.hpp"

#include <chrono>
#include <algorithm>
#include <numeric>

namespace overwatch::backup {

namespace {

// Each period has a number: its first day. Weeks begin on Mondays.
int64_t day_of(timestamp time) { return std::chrono::floor<std::chrono::days>(time).time_since_epoch().count(); }

int64_t week_of(timestamp time) {
  auto day = std::chrono::floor<std::chrono::days>(time);
  return day_of(day - (std::chrono::weekday{day} - std::chrono::Monday));
}

int64_t month_of(timestamp time) {
  std::chrono::year_month_day day{std::chrono::floor<std::chrono::days>(time)};
  return day_of(std::chrono::sys_days{day.year() / day.month() / 1});
}

} // namespace

std::vector<bool> kept_by(const keep_rules& rules, const std::vector<timestamp>& times) {
  std::vector<bool> result(times.size(), !rules.any());
  std::vector<size_t> newest_first(times.size());
  std::iota(newest_first.begin(), newest_first.end(), size_t{0});
  std::stable_sort(newest_first.begin(), newest_first.end(), [&](size_t x, size_t y) { return times[x] > times[y]; });
  for (size_t i = 0; i < newest_first.size() && i < rules.last; ++i)
    result[newest_first[i]] = true;
  const auto keep = [&](uint32_t count, int64_t (*period_of)(timestamp)) {
    uint32_t kept = 0;
    int64_t period_before = 0;
    for (auto i : newest_first) {
      auto period = period_of(times[i]);
      if (kept > 0 && period == period_before)
        continue;
      if (kept == count)
        break;
      result[i] = true;
      period_before = period;
      ++kept;
    }
  };
  keep(rules.daily, day_of);
  keep(rules.weekly, week_of);
  keep(rules.monthly, month_of);
  return result;
}

} // namespace overwatch::backup
