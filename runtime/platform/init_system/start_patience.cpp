#include "runtime/platform/init_system/start_patience.hpp"

#include <sys/resource.h>

namespace overwatch {

namespace {

// Threads that wait wake up now and then.
constexpr int share_of_waiting = 50; // one part in so many of the time

std::chrono::microseconds duration_of(const timeval& x) {
  return std::chrono::seconds{x.tv_sec} + std::chrono::microseconds{x.tv_usec};
}

} // namespace

work_done own_work() {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  return {duration_of(used.ru_utime) + duration_of(used.ru_stime),
          static_cast<uint64_t>(used.ru_inblock) + static_cast<uint64_t>(used.ru_oublock)};
}

bool start_patience::gets_on(const work_done& now, std::chrono::microseconds passed) {
  const auto worked = now.processor - last_.processor > passed / share_of_waiting || now.blocks != last_.blocks;
  last_ = now;
  return worked;
}

} // namespace overwatch
