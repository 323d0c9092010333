#include "runtime/platform/system/cpu_sampler.hpp"

#include <utility>

namespace overwatch {

cpu_sampler::cpu_sampler(uint64_t min_ticks, std::string root) : min_ticks_{min_ticks}, root_{std::move(root)} {
  sample();
}

cpu_sample cpu_sampler::sample() {
  cpu_sample x{std::chrono::steady_clock::now(), procfs::read(root_ + "/proc/stat", procfs::parse_stat),
               read_cgroup_limits(root_), previous_.shares, previous_.of_quota};
  if (!x.system || !previous_.system)
    x.shares.reset();
  else if (min_ticks_ > 0 && x.system->cpu.total() < previous_.system->cpu.total() + min_ticks_)
    return x;
  else
    x.shares = procfs::shares_between(previous_.system->cpu, x.system->cpu);
  x.of_quota =
    share_of_quota(previous_.groups, x.groups, std::chrono::duration<double>(x.time - previous_.time).count());
  previous_ = x;
  return x;
}

} // namespace overwatch
