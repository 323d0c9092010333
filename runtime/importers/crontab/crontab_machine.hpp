#pragma once

#include "runtime/importers/crontab/crontab_import.hpp"

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>

/// What the crontab import reads from this machine, and changes on it. Failures throw `command_failure`.
namespace overwatch::cli {

/// The node that will run the commands.
struct crontab_node {
  std::string config_dir;
  std::string user;
  std::optional<gid_t> group; ///< that must be able to read its files; none: it runs as this user or as root
  std::string cluster_name;   ///< its name if it is a member of a cluster
  bool is_running = false;
  bool is_service = false; ///< the packaged systemd service
};

/// The node of `--config-file`; else the running one; else the one that would be started.
crontab_node find_crontab_node(const command_context& context, const crontab_options& options);

/// The account's name, or its number if it has none.
std::string account_name(uid_t user);

bool is_time_zone_name(const std::string& name);

/// The zone that cron uses: that of /etc/localtime or /etc/timezone. UTC without the former; empty if it has no name.
std::string machine_time_zone();

/// The variables that PAM gives to cron's commands: those of /etc/environment and /etc/default/locale.
std::map<std::string, std::string> pam_environment();

/// Replaces a file atomically, and creates its directory. Only this user and `group` may read it.
void write_private_file(const std::string& path, const std::string& text, std::optional<gid_t> group);

/// Installs the drop-in that runs the service as root, unless it exists, and reloads systemd. Returns the drop-in's
/// path.
std::string install_service_drop_in();

} // namespace overwatch::cli
