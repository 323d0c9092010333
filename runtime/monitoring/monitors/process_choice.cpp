#include "runtime/monitoring/monitors/process_choice.hpp"

#include "config/text/glob.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <ctime>
#include <filesystem>
#include <optional>
#include <sstream>
#include <tuple>
#include <utility>

namespace overwatch::monitors {

namespace {

constexpr size_t kept_name_bytes = 15; // by the kernel
constexpr size_t command_line_bytes = 16 * 1024;
constexpr double pid_file_tolerance_s = 3;  // file systems round times by up to 2 s
constexpr size_t max_control_groups = 1000; // below one unit

chosen_processes chosen(std::set<pid_t> all, const process_list& list) {
  chosen_processes result;
  result.first = without_children(all, list);
  result.all = std::move(all);
  return result;
}

chosen_processes none(std::string problem) {
  chosen_processes result;
  result.problem = std::move(problem);
  return result;
}

chosen_processes unknown_processes(std::string problem) {
  auto result = none(std::move(problem));
  result.unreachable = true;
  return result;
}

std::string command_line(pid_t pid) {
  return procfs::read_file("/proc/" + std::to_string(pid) + "/cmdline", command_line_bytes).value_or(std::string{});
}

// The program comes first, or behind it the script that it runs.
bool begins_with_program(const std::string& command_line, const std::string& name) {
  std::istringstream arguments{command_line};
  std::string argument;
  for (int i = 0; i < 2 && std::getline(arguments, argument, '\0'); ++i)
    if (argument.substr(argument.rfind('/') + 1) == name)
      return true;
  return false;
}

// A client that defines or tests the monitor has the pattern or the monitor's name in its arguments, and so has the
// shell that started it.
bool is_about_a_monitor(const std::string& line, const std::string& pattern) {
  constexpr std::array commands{" monitors test ", " monitors add ", " monitors set ", " monitors show "};
  return (pattern.front() == '*' && line.find(pattern, line.find("target")) != std::string::npos) ||
         std::any_of(commands.begin(), commands.end(),
                     [&](const char* x) { return line.find(x) != std::string::npos; });
}

std::optional<pid_t> parse_pid(std::string_view text) {
  auto begin = std::min(text.find_first_not_of(" \t\r\n"), text.size());
  pid_t result = 0;
  auto end = std::from_chars(text.data() + begin, text.data() + text.size(), result);
  return end.ec == std::errc{} && result > 0 ? std::optional{result} : std::nullopt;
}

// A process with all that descend from it.
std::set<pid_t> family_of(pid_t head, const process_list& list) {
  std::set<pid_t> result{head};
  for (auto grown = true; grown;) {
    grown = false;
    for (const auto& [pid, process] : list.processes)
      if (result.count(process.parent) > 0)
        grown = result.insert(pid).second || grown;
  }
  return result;
}

// Includes the groups below it, which slices and container managers have.
std::set<pid_t> members_of(const std::string& control_group, const process_list& list) {
  std::set<pid_t> result;
  for (const auto* folder : {"/sys/fs/cgroup", "/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified"}) {
    std::vector<std::string> groups{folder + control_group};
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator entry{groups.front(), error}, end;
         entry != end && groups.size() < max_control_groups; entry.increment(error))
      if (entry->is_directory(error))
        groups.push_back(entry->path().string());
    for (const auto& group : groups) {
      std::istringstream ids{procfs::read_file(group + "/cgroup.procs").value_or(std::string{})};
      for (pid_t pid = 0; ids >> pid;)
        if (list.processes.count(pid) > 0)
          result.insert(pid);
    }
    if (!result.empty())
      break;
  }
  return result;
}

// In seconds since the epoch. If the clock was set forward after the start, the time derived from the uptime is too
// late; the time of the directory in /proc is then right for as long as the kernel caches it.
double process_start_time(const procfs::process_stat& process) {
  auto uptime_s = procfs::read("/proc/uptime", procfs::parse_uptime).value_or(0);
  auto result = static_cast<double>(std::time(nullptr)) - uptime_s +
                static_cast<double>(process.start_ticks) / static_cast<double>(::sysconf(_SC_CLK_TCK));
  struct stat directory {};
  if (::stat(("/proc/" + std::to_string(process.pid)).c_str(), &directory) == 0)
    result = std::min(result, static_cast<double>(directory.st_mtime));
  return result;
}

class pid_file_choice {
public:
  explicit pid_file_choice(std::string path) : path_{std::move(path)} {}

  chosen_processes operator()(const process_list& list) {
    auto text = procfs::read_file(path_, 64);
    if (!text && errno == EACCES)
      return unknown_processes("the node's user has no permission to read " + path_ + "; use by=unit or by=name");
    struct stat file {};
    if (!text || ::stat(path_.c_str(), &file) != 0)
      return none("PID file " + path_ + " is missing or unreadable");
    auto pid = parse_pid(*text);
    if (!pid)
      return none(path_ + " contains no process ID");
    auto process = list.processes.find(*pid);
    if (process == list.processes.end())
      return none("process " + std::to_string(*pid) + " from " + path_ + " is not running");
    auto identity = std::tuple{*pid, process->second.start_ticks, file.st_mtime};
    if (identity != confirmed_ &&
        process_start_time(process->second) > static_cast<double>(file.st_mtime) + pid_file_tolerance_s)
      return none(path_ + " is stale: process " + std::to_string(*pid) + " started after the file was written");
    confirmed_ = identity;
    auto result = chosen(family_of(*pid, list), list);
    result.first = {*pid};
    return result;
  }

private:
  std::string path_;
  std::tuple<pid_t, uint64_t, time_t> confirmed_{}; // not compared again, so a change of the clock has no effect
};

} // namespace

std::set<pid_t> without_children(const std::set<pid_t>& some, const process_list& list) {
  std::set<pid_t> result;
  for (auto pid : some)
    if (auto known = list.processes.find(pid); known == list.processes.end() || some.count(known->second.parent) == 0)
      result.insert(pid);
  return result;
}

process_choice processes_named(std::string name) {
  return [name = std::move(name)](const process_list& list) {
    std::set<pid_t> all;
    auto kept = name.substr(0, kept_name_bytes);
    for (const auto& [pid, process] : list.processes)
      if (process.name == kept && (name.size() <= kept_name_bytes || begins_with_program(command_line(pid), name)))
        all.insert(pid);
    return all.empty() ? none("no process named " + name + " is running") : chosen(std::move(all), list);
  };
}

process_choice processes_with_command_line(std::string pattern) {
  return [pattern = std::move(pattern)](const process_list& list) {
    std::set<pid_t> all;
    for (const auto& entry : list.processes) {
      auto text = command_line(entry.first);
      while (!text.empty() && text.back() == '\0')
        text.pop_back();
      std::replace(text.begin(), text.end(), '\0', ' ');
      if (!text.empty() && fits(pattern, text) && !is_about_a_monitor(text, pattern))
        all.insert(entry.first);
    }
    return all.empty() ? none("no process has a command line that matches " + pattern) : chosen(std::move(all), list);
  };
}

process_choice processes_of_pid_file(std::string path) { return pid_file_choice{std::move(path)}; }

chosen_processes processes_of_group(const std::string& control_group, pid_t main, const process_list& list) {
  auto all = control_group.empty() ? std::set<pid_t>{} : members_of(control_group, list);
  if (list.processes.count(main) == 0)
    return chosen(std::move(all), list);
  all.insert(main);
  return {std::move(all), {main}, {}};
}

} // namespace overwatch::monitors
