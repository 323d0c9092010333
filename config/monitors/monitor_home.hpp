#pragma once

#include <map>
#include <string>
#include <string_view>

/// A monitor's home: the server that checks a path, a process or a loopback address when the monitor names no node.
namespace overwatch {

/// The option that stores the home. The router sets it and the health manager keeps it; clients cannot choose it.
inline constexpr const char* home_option = "home-server";

struct monitor_home {
  std::string server;     ///< empty: the monitor has no home
  bool was_alone = false; ///< it was the cluster's only server, which can be renamed
};

monitor_home home_in(const std::map<std::string, std::string>& options);

/// An empty server removes the option.
void set_home(std::map<std::string, std::string>& options, const monitor_home& home);

/// True if the target means something else on each machine. False for the kinds that run on every node.
bool is_machine_target(std::string_view kind, std::string_view target);

} // namespace overwatch
