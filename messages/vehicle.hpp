#pragma once

#include "messages/task_id.hpp"

#include <string>
#include <string_view>

/// Names by which the parts of a cluster know one vehicle.
namespace overwatch {

inline constexpr std::string_view vehicle_task_type = "obd2_diagnostic";

/// Nodes with the adapter of a vehicle have this label, with this value.
inline constexpr std::string_view vehicle_label_prefix = "vehicle.";
inline constexpr std::string_view vehicle_label_value = "yes";
inline std::string label_of_vehicle(std::string_view name) { return std::string{vehicle_label_prefix}.append(name); }

inline constexpr std::string_view adapter_name_prefix = "obd2:";

/// What a task holds while it talks with a vehicle. `what`: its name, or else the address of its adapter.
inline std::string exclusive_name_of_vehicle(std::string_view what) {
  return std::string{adapter_name_prefix}.append(what);
}

/// The approval gate of tasks that clear codes.
inline constexpr std::string_view clear_codes_gate = "clear-codes";

/// The key with the newest report of a vehicle: {"vehicle", "node", "adapter", "description", "task", "report",
/// "memory", "newest"}. `newest`: why it did not answer since.
inline constexpr std::string_view vehicle_report_prefix = "obd2/report/";
inline std::string report_key_of_vehicle(std::string_view name) {
  return std::string{vehicle_report_prefix}.append(name);
}

/// The key that says that a task has begun to clear codes.
inline std::string clearing_key_of(const task_id& task) { return "obd2/clear/" + to_string(task); }

} // namespace overwatch
