#pragma once

#include "runtime/monitoring/monitors/process_table.hpp"

#include <functional>
#include <set>
#include <string>

namespace overwatch::monitors {

/// The processes that a monitor means.
struct chosen_processes {
  std::set<pid_t> all;
  std::set<pid_t> first;    ///< without those that another one of them started
  std::string problem;      ///< why there are none
  bool unreachable = false; ///< nobody could tell
};

using process_choice = std::function<chosen_processes(const process_list&)>;

/// Programs of this name. The kernel keeps 15 bytes of it: of a longer one the beginning of the command line decides.
process_choice processes_named(std::string name);

/// Processes whose command line, with blanks between the arguments, fits a pattern. Commands that define or test
/// a monitor do not count.
process_choice processes_with_command_line(std::string pattern);

/// The process whose id is in a file, with all that it started. A process that started after the file was written is
/// another one with the same id.
process_choice processes_of_pid_file(std::string path);

/// The members of a control group, which may be empty, and the process `main`, if it exists.
chosen_processes processes_of_group(const std::string& control_group, pid_t main, const process_list& list);

/// The ids among `processes` whose parents are not.
std::set<pid_t> without_children(const std::set<pid_t>& some, const process_list& list);

} // namespace overwatch::monitors
