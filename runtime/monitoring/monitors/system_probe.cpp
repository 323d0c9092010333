#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/platform/system/cpu_sampler.hpp"
#include "runtime/platform/system/machine.hpp"

#include <poll.h>

#include <algorithm>
#include <filesystem>

namespace overwatch::monitors {

namespace {

/// CPU is a difference: the first look measures it over this time.
constexpr milliseconds first_span{250};

// What is less than this many clock ticks of all cores is only noise.
constexpr uint64_t least_ticks = 10;

/// CPU, memory, load and pressure. In a container, 100 % is the container's limit.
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
    auto add_usage = [&](std::string_view name, std::optional<double> of_machine, std::optional<double> of_limit,
                         const std::string& limit_file, const char* why_unknown) {
      if (prefers_limit(of_machine, of_limit, limit_file))
        add(name, of_limit, "relative to the limit in " + limit_file);
      else
        add(name, of_machine, of_machine ? "" : why_unknown);
    };
    auto capped = [](double percent) { return std::optional{std::min(100.0, percent)}; };
    add_usage("cpu_percent", seen.shares ? capped(seen.shares->busy()) : std::nullopt,
              seen.shares && seen.of_quota ? capped(*seen.of_quota) : std::nullopt, seen.groups.cpus_from,
              "/proc/stat reports no CPU time since the previous check");
    auto memory = procfs::read(root_ + "/proc/meminfo", procfs::parse_meminfo);
    add_usage("memory_percent", memory ? std::optional{used_percent(*memory)} : std::nullopt,
              share_of_limit(seen.groups), seen.groups.memory_from, "/proc/meminfo cannot be read");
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
  // A container's limit replaces the machine. The limit of a systemd service or slice is only a second way to run out.
  static bool prefers_limit(std::optional<double> of_machine, std::optional<double> of_limit,
                            const std::string& limit_file) {
    const auto group_type = std::filesystem::path{limit_file}.parent_path().extension();
    return of_limit && (of_limit >= of_machine || (group_type != ".service" && group_type != ".slice"));
  }

  std::optional<double> pressure_of(const std::string& name, const std::string& limited_by) const {
    auto read = [](const std::string& file) {
      const auto found = procfs::read(file, procfs::parse_pressure);
      return found ? std::optional{found->some_10s} : std::nullopt;
    };
    const auto of_machine = read(root_ + "/proc/pressure/" + name);
    const auto of_group =
      limited_by.empty() ? std::nullopt : read(limited_by.substr(0, limited_by.rfind('/') + 1) + name + ".pressure");
    return prefers_limit(of_machine, of_group, limited_by) ? of_group : of_machine;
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
