#include "runtime/platform/system/host_sampler.hpp"

#include "runtime/platform/system/cpu_sampler.hpp"
#include "runtime/platform/system/machine.hpp"

#include <algorithm>
#include <memory>
#include <mutex>

namespace overwatch {

namespace {

// The clock ticks of all cores (a hundredth of a second each) below which a share is only noise.
constexpr uint64_t least_ticks = 20;

class host_sampler {
public:
  host_sampler(std::string data_dir, std::string root) : data_dir_{std::move(data_dir)}, root_{std::move(root)} {}

  std::map<std::string, double> sample() {
    std::map<std::string, double> result;
    std::lock_guard lock{mutex_};
    auto seen = cpu_.sample();
    if (auto memory = procfs::read(root_ + "/proc/meminfo", procfs::parse_meminfo))
      result["memory_percent"] = std::max(used_percent(*memory), share_of_limit(seen.groups).value_or(0));
    if (auto disk = read_usage(data_dir_); disk && disk->total_bytes > 0)
      result["disk_percent"] = disk->used_percent;
    if (auto load = procfs::read(root_ + "/proc/loadavg", procfs::parse_loadavg); load && seen.system)
      result["load_per_core"] = load->one / std::max<uint32_t>(seen.system->cores, 1);
    if (seen.shares)
      result["cpu_percent"] = std::max(seen.shares->busy(), seen.of_quota.value_or(0));
    return result;
  }

private:
  const std::string data_dir_;
  const std::string root_;
  std::mutex mutex_;
  cpu_sampler cpu_{least_ticks, root_};
};

} // namespace

std::function<std::map<std::string, double>()> make_host_sampler(std::string data_dir, std::string root) {
  auto sampler = std::make_shared<host_sampler>(std::move(data_dir), std::move(root));
  return [sampler] { return sampler->sample(); };
}

} // namespace overwatch
