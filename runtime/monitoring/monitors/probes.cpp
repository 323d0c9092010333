#include "runtime/monitoring/monitors/probes.hpp"

#include "config/monitors/monitor_options.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/known_mounts.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/process_table.hpp"

#include <utility>

namespace overwatch {

namespace {

using monitors::made_probe;

using maker = std::function<made_probe(const monitor_definition&, const probe_services&)>;

/// Appends a suffix to the resource ids of another probe.
class suffixed_probe : public probe {
public:
  suffixed_probe(std::unique_ptr<probe> inner, std::string suffix)
    : inner_{std::move(inner)}, suffix_{std::move(suffix)} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    auto result = inner_->look(limit);
    for (auto& finding : result)
      finding.resource_id += suffix_;
    return result;
  }

private:
  const std::unique_ptr<probe> inner_;
  const std::string suffix_;
};

} // namespace

probe_registry make_probes(const probe_options& options) {
  probe_registry result;
  auto add = [&result](monitor_kind kind, maker make) {
    auto checked = [make = std::move(make)](const monitor_definition& x, const probe_services& services) -> made_probe {
      if (auto error = monitors::check_options(x))
        return error;
      auto made = make(x, services);
      if (auto suffix = resource_suffix(x.options); made && !suffix.empty())
        *made = std::make_unique<suffixed_probe>(std::move(*made), std::move(suffix));
      return made;
    };
    result[kind] = {std::move(checked), monitors::default_limits(kind)};
  };
  auto without_services = [&add](monitor_kind kind, made_probe (*make)(const monitor_definition&)) {
    add(kind, [make](const monitor_definition& x, const probe_services&) { return make(x); });
  };
  add(monitor_kind::system, [node = options.node](const auto&, const auto&) -> made_probe {
    return monitors::make_system_probe(node.empty() ? "system" : node);
  });
  const auto mounts = options.mounts ? options.mounts : std::make_shared<monitors::known_mounts>();
  add(monitor_kind::disk, [node = options.node, mounts](const auto& x, const auto&) -> made_probe {
    return monitors::make_disk_probe(x, node.empty() ? "" : node + ":", mounts);
  });
  add(monitor_kind::filesystem,
      [mounts](const auto& x, const auto&) { return monitors::make_filesystem_probe(x, mounts); });
  add(monitor_kind::process, [table = std::make_shared<monitors::process_table>()](const auto& x, const auto&) {
    return monitors::make_process_probe(x, table);
  });
  without_services(monitor_kind::file, monitors::make_file_probe);
  without_services(monitor_kind::agent, monitors::make_workspace_probe);
  without_services(monitor_kind::workspace, monitors::make_workspace_probe);
  without_services(monitor_kind::database, monitors::make_database_probe);
  without_services(monitor_kind::service, monitors::make_service_probe);
  add(monitor_kind::node, [certificates = options.certificates](const auto&, const auto& services) -> made_probe {
    return monitors::make_node_probe(services, certificates);
  });
  add(monitor_kind::task_queue,
      [](const auto&, const auto& services) -> made_probe { return monitors::make_task_queue_probe(services); });
  add(monitor_kind::custom,
      [commands = options.commands](const auto& x, const auto&) { return monitors::make_custom_probe(x, commands); });
  add(monitor_kind::heartbeat, [](const auto&, const auto&) -> made_probe { return monitors::make_pushed_probe(); });
  if (options.vehicles.adapters)
    add(monitor_kind::vehicle,
        [access = options.vehicles](const auto& x, const auto&) { return monitors::make_vehicle_probe(x, access); });
  return result;
}

std::map<monitor_kind, std::vector<std::string>> fixed_metrics() {
  std::map<monitor_kind, std::vector<std::string>> result;
  for (const auto& x : monitors::all_metrics)
    if (x.kind != monitor_kind::custom && x.kind != monitor_kind::heartbeat && x.kind != monitor_kind::vehicle)
      result[x.kind].emplace_back(x.name);
  return result;
}

} // namespace overwatch
