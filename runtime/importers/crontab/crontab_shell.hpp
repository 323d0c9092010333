#pragma once

#include <string>
#include <vector>

namespace overwatch::cli {

struct adapted_command {
  std::string command;
  std::vector<std::string> notes; ///< they never quote the command
};

/// Cron ignores a command's exit status, but a schedule raises an alert for it. This makes `test ... && program`
/// succeed when its condition is false, and notes other lines whose status does not show whether the work failed.
/// Nothing else about the command changes.
adapted_command adapt_crontab_command(const std::string& command, const std::string& shell);

/// True for the keywords and built-in commands of the shell that no PATH has.
bool is_shell_builtin(const std::string& word);

} // namespace overwatch::cli
