#include "runtime/tasks/user_task/command_options.hpp"

#include "runtime/tasks/user_task/result_secrets.hpp"

namespace overwatch {

process_options options_of(const named_command& command) {
  constexpr uint64_t bytes_per_mb = 1024 * 1024;
  process_options result;
  result.argv = command.argv;
  result.environment = command.environment;
  result.environment_file = command.environment_file;
  for (const auto& [name, value] : command.environment)
    if (suggests_secret(name))
      result.secrets.push_back(value);
  result.directory = command.directory;
  result.user = command.user;
  result.cpu_seconds = command.cpu_seconds;
  result.memory_bytes = command.memory_mb * bytes_per_mb;
  result.file_bytes = command.file_mb * bytes_per_mb;
  result.open_files = command.open_files;
  result.processes = command.processes;
  result.leaves_running = command.background == "leave";
  return result;
}

} // namespace overwatch
