#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/platform/system/cpu_sampler.hpp"
#include "runtime/platform/system/machine.hpp"

#include <poll.h>

#include <algorithm>

namespace overwatch::monitors {

namespace {

/// CPU is a difference: the first look measures it over this time.
constexpr milliseconds first_span{250};

// What is less than this many clock ticks of all cores is only noise.
constexpr uint64_t least_ticks = 10;

/// CPU, memory, load and pressure. Where a control group limits the node, that is what 100 % is.
class system_probe : public probe {
public:
  system_probe(std::string id, std::string root) : id_{std::move(id)}, root_{std::move(root)} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    if (!cpu_) {
      cpu_.emplace(least_ticks, root_);
      ::poll(nullptr, 0, static_cast<int>(std::min(first_span, limit / 2).count()));
    }
    auto seen = cpu_->sample();
    probe_finding result;
    result.resource_id = id_;
    auto add = [&result](std::string_view name, const std::optional<double>& value, std::string note = {}) {
      result.values.push_back(measured(monitor_kind::system, name, value, std::move(note)));
    };
    if (seen.shares)
      add("cpu_percent", std::min(100.0, seen.of_quota.value_or(seen.shares->busy())), of_limit(seen.groups.cpus_from));
    else
      add("cpu_percent", std::nullopt, "/proc/stat reports no CPU time since the previous check");
    auto memory = procfs::read(root_ + "/proc/meminfo", procfs::parse_meminfo);
    auto in_group = share_of_limit(seen.groups);
    add("memory_percent",
        in_group ? in_group
        : memory ? std::optional{used_percent(*memory)}
                 : std::nullopt,
        in_group || memory ? of_limit(seen.groups.memory_from) : "/proc/meminfo cannot be read");
    if (memory && memory->swap_total > 0)
      add("swap_percent", 100.0 * static_cast<double>(memory->swap_total - memory->swap_free) /
                            static_cast<double>(memory->swap_total));
    if (auto load = procfs::read(root_ + "/proc/loadavg", procfs::parse_loadavg); load && seen.system)
      add("load_per_core", load->one / std::max<uint32_t>(seen.system->cores, 1));
    for (const auto& [name, limited_by] :
         {std::pair{"cpu", seen.groups.cpus_from}, std::pair{"memory", seen.groups.memory_from},
          std::pair{"io", std::string{}}})
      if (auto pressure = pressure_of(name, limited_by))
        add(std::string{name} + "_pressure_percent", pressure);
    return {std::move(result)};
  }

private:
  static std::string of_limit(const std::string& file) {
    return file.empty() ? "" : "relative to the limit in " + file;
  }

  // Of the control group that has a limit, else of the machine.
  std::optional<double> pressure_of(const std::string& name, const std::string& limited_by) const {
    auto file = limited_by.substr(0, limited_by.rfind('/') + 1) + name + ".pressure";
    auto found = limited_by.empty() ? std::nullopt : procfs::read(file, procfs::parse_pressure);
    if (!found)
      found = procfs::read(root_ + "/proc/pressure/" + name, procfs::parse_pressure);
    return found ? std::optional{found->some_10s} : std::nullopt;
  }

  const std::string id_;
  const std::string root_;
  std::optional<cpu_sampler> cpu_;
};

} // namespace

std::unique_ptr<probe> make_system_probe(std::string id, std::string root) {
  return std::make_unique<system_probe>(std::move(id), std::move(root));
}

} // namespace overwatch::monitors
