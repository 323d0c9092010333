#include "actors/health/alerts/flapping.hpp"

#include <algorithm>

namespace overwatch {

void count_looks(flap_memory& x, bool changed, milliseconds interval, timestamp now) {
  constexpr uint32_t mask = (1U << flap_looks) - 1;
  if (x.counted_until == timestamp{} || x.counted_until > now)
    x.counted_until = now;
  auto each = std::max<std::chrono::microseconds>(interval, milliseconds{1});
  if (x.changes != 0 && now - (x.counted_until - __builtin_ctz(x.changes) * each) >= flapping_ends_after)
    x.changes = 0;
  auto looks = (now - x.counted_until + (changed ? each / 2 : std::chrono::microseconds{0})) / each;
  auto unchanged = changed ? std::max<int64_t>(looks - 1, 0) : looks;
  x.changes = unchanged >= flap_looks ? 0 : x.changes << unchanged & mask;
  if (changed)
    x.changes = (x.changes << 1 | 1) & mask;
  x.counted_until = changed ? now : x.counted_until + looks * each;
  auto percent = percent_of_changes(x);
  x.flaps = x.flaps ? percent >= steady_below : percent > flapping_above;
}

double percent_of_changes(const flap_memory& x) {
  double sum = 0;
  for (uint32_t age = 0; age < flap_looks; ++age)
    if ((x.changes >> age & 1) != 0)
      sum += 0.8 + 0.02 * (flap_looks - 1 - age);
  return 100 * sum / flap_looks;
}

} // namespace overwatch
