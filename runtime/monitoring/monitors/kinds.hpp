#pragma once

#include "actors/seams/probe.hpp"
#include "config/settings/settings.hpp"
#include "runtime/monitoring/monitors/probes.hpp"

#include <map>
#include <memory>
#include <string>

/// One maker for each kind of monitor. Each checks the target; the options are checked before.
namespace overwatch::monitors {

class process_table;

using made_probe = caf::expected<std::unique_ptr<probe>>;

/// `id` is that of the one resource; `root` is where the file system of the machine begins.
std::unique_ptr<probe> make_system_probe(std::string id, std::string root = {});

/// `prefix` stands before the mount points in the ids of resources.
made_probe make_disk_probe(const monitor_definition& x, std::string prefix, std::shared_ptr<known_mounts> mounts);

made_probe make_filesystem_probe(const monitor_definition& x, std::shared_ptr<known_mounts> mounts);

/// `table` is shared by all monitors of processes.
made_probe make_process_probe(const monitor_definition& x, std::shared_ptr<process_table> table);

/// For a monitor of processes with `by=unit`.
std::unique_ptr<probe> make_unit_probe(const monitor_definition& x, std::shared_ptr<process_table> table);

made_probe make_file_probe(const monitor_definition& x);

/// Of kinds `agent` and `workspace`.
made_probe make_workspace_probe(const monitor_definition& x);

made_probe make_database_probe(const monitor_definition& x);
made_probe make_service_probe(const monitor_definition& x);

/// `certificates` may be null.
std::unique_ptr<probe> make_node_probe(const probe_services& services, std::shared_ptr<own_certificates> certificates);

std::unique_ptr<probe> make_task_queue_probe(const probe_services& services);

made_probe make_vehicle_probe(const monitor_definition& x, const vehicle_access& access);

/// Looks at nothing: the values come from outside.
std::unique_ptr<probe> make_pushed_probe();

/// Runs the command that the monitor names; without one its values are pushed.
made_probe make_custom_probe(const monitor_definition& x, const std::map<std::string, named_command>& commands);

} // namespace overwatch::monitors
