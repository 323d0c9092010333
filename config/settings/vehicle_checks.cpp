#include "config/settings/checks.hpp"

#include "config/settings/cluster_nodes.hpp"
#include "config/vehicles/pid_file.hpp"
#include "config/vehicles/vehicle_adapter.hpp"

#include <map>

/// Whether an adapter is there is said when somebody wants something of its vehicle.
namespace overwatch {

namespace {

// Published files often have a few bad rows, so only a file that is useless as a whole prevents a start.
void check_pid_files(const std::string& option, const std::vector<std::string>& paths,
                     std::vector<check_finding>& findings) {
  for (const auto& path : paths)
    if (path.compare(0, 1, "/") != 0)
      return findings.push_back({option, "must have absolute paths, not \"" + path + '"'});
  const auto read = vehicles::read_pid_files(paths);
  for (const auto& error : read.errors)
    findings.push_back({option, "is invalid: " + error});
  for (const auto& warning : read.warnings)
    findings.push_back({option, "has a problem at " + warning, false});
}

} // namespace

void check_vehicles(const settings& values, std::vector<check_finding>& findings) {
  std::map<std::string, std::string> by_adapter;
  for (const auto& [name, x] : values.vehicles) {
    auto option = "vehicles." + name;
    if (!is_node_name(name))
      findings.push_back({option, "must have a name of letters, digits, '-', '_' and '.', of at most " +
                                    std::to_string(max_node_name) + " bytes: it becomes a label of the node"});
    check_pid_files(option + ".pid-files", x.pid_files, findings);
    if (auto fault = vehicles::fault_of_adapter(x.adapter); !fault.empty()) {
      findings.push_back({option + ".adapter", "is invalid: " + fault});
      continue;
    }
    auto [first, is_new] = by_adapter.emplace(vehicles::normal_adapter(x.adapter), name);
    if (!is_new)
      findings.push_back(
        {option + ".adapter", "is already used by " + first->second + ": each vehicle needs its own adapter"});
  }
}

} // namespace overwatch
