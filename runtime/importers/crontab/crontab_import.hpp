#pragma once

#include "runtime/cli/client/command.hpp"

#include <string>

/// `overwatch import --from crontab`
namespace overwatch::cli {

inline constexpr const char* crontab_option_group = "With --from crontab";

/// Empty strings mean that the value is detected.
struct crontab_options {
  std::string name;
  std::string user;
  std::string time_zone;
  std::string smtp_url = "smtp://localhost:25";
  std::string config_file;
  std::string output;
  bool system = false;
  bool service_as_root = false;
  bool force = false;
};

void add_crontab_options(CLI::App* command, crontab_options& options);

/// Writes the commands and schedules of a crontab as files, and sends no change to any node. `failed` if some lines
/// were not converted; throws `command_failure` if nothing was.
exit_code import_crontab(const command_context& context, const std::string& file, const crontab_options& options,
                         bool dry_run);

} // namespace overwatch::cli
