#pragma once

#include "actors/seams/probe.hpp"
#include "config/settings/settings.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace overwatch {

namespace obd2 {
class buses; // runtime/tasks/obd2/buses.hpp
}

namespace monitors {
class known_mounts;
class own_certificates;
} // namespace monitors

/// The vehicles whose adapters this node has.
struct vehicle_access {
  std::map<std::string, vehicle_settings> vehicles;
  std::shared_ptr<obd2::buses> adapters; ///< null: this program talks with no vehicle
  bool are_all = false;                  ///< no other node has any
};

struct probe_options {
  std::map<std::string, named_command> commands; ///< that monitors of kind `custom` may name
  std::string
    node; ///< its name, with which ids of resources begin that every node has (`n1`, `n1:/home`); empty: without
  vehicle_access vehicles;
  std::shared_ptr<monitors::known_mounts> mounts{};           ///< null: the registry has its own, in memory
  std::shared_ptr<monitors::own_certificates> certificates{}; ///< null: the node has none
};

/// All kinds of monitors that this program can look at: vehicles only with `adapters`.
probe_registry make_probes(const probe_options& options);

/// The names of the metrics by kind, without the kinds whose commands, clients or vehicles choose the names.
std::map<monitor_kind, std::vector<std::string>> fixed_metrics();

} // namespace overwatch
