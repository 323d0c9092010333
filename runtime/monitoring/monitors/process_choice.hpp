#pragma once

#include "runtime/monitoring/monitors/process_table.hpp"

#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace overwatch::monitors {

/// The processes that a monitor means.
struct chosen_processes {
  std::set<pid_t> all;
  std::set<pid_t> first;     ///< without those that another one of them started
  std::string problem;       ///< why there are none
  bool unreachable = false;  ///< nobody could tell
  bool expects_none = false; ///< an active unit that is not meant to have processes, so their absence shows nothing
  bool failed = false;       ///< a failed unit, which is a problem even where no process is required
};

using process_choice = std::function<chosen_processes(const process_list&)>;

/// Programs of this name. The kernel keeps 15 bytes of it: of a longer one the beginning of the command line decides.
process_choice processes_named(std::string name);

/// Processes whose command line, with blanks between the arguments, fits a pattern.
process_choice processes_with_command_line(std::string pattern);

/// The process whose id is in a file, with all that it started. A process that started after the file was written is
/// another one with the same id.
process_choice processes_of_pid_file(std::string path);

/// The main process of a unit of systemd, with all in its control group. A unit that systemd reports as down has none,
/// whatever it left behind.
process_choice processes_of_unit(std::string unit);

/// What `systemctl show` says of a unit.
struct unit_state {
  pid_t main = 0;
  std::string control_group;
  std::string state; ///< active, failed, inactive, ...
  std::string step;  ///< its SubState: running, auto-restart, ...
  std::string result;
  std::string type;  ///< of a service: simple, forking, oneshot, ...
  std::string parts; ///< units that are started and stopped with it, separated by blanks
  bool loaded = false;
};
unit_state parse_unit(std::string_view text);

/// True if the unit has stopped or failed, or waits to be restarted.
bool is_down(const unit_state& state);

/// Why a loaded unit has no processes, or is down. `had_processes`: an earlier check found some while it was active.
chosen_processes unit_without_processes(const std::string& unit, const unit_state& state, bool had_processes);

/// The ids among `processes` whose parents are not.
std::set<pid_t> without_children(const std::set<pid_t>& some, const process_list& list);

} // namespace overwatch::monitors
