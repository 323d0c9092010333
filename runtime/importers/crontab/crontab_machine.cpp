#include "runtime/importers/crontab/crontab_machine.hpp"

#include "config/text/time_zones.hpp"
#include "config/fs/durable_files.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/settings/env_file.hpp"
#include "config/text/text_file.hpp"
#include "config/settings/url_host.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/client/node_process.hpp"
#include "runtime/cli/client/service_url.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/platform/system/process_launch.hpp"

#include <fcntl.h>
#include <pwd.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>

namespace overwatch::cli {

namespace {

constexpr const char* service_data_dir = "/var/lib/overwatch";
constexpr const char* service_config_dir = "/etc/overwatch/conf.d";
constexpr const char* installed_drop_in = "/etc/systemd/system/overwatch.service.d/cron.conf";

// The prefix + lifts the unit's sandbox, but not its umask or the device filter that the last two options imply.
constexpr const char* service_drop_in =
  R"(# Runs the node as root and without its sandbox, so that commands imported from a crontab run as cron ran them.
[Service]
User=root
Group=root
ExecStart=
ExecStart=+/usr/bin/overwatch start --config-file /etc/overwatch/overwatch.conf --data-dir /var/lib/overwatch
UMask=0022
PrivateDevices=no
ProtectClock=no
)";

// The settings that matter here, as the node reports them. Nothing if no node responds.
std::optional<settings> running_node_settings(const command_context& context) {
  const auto client = context.first_node();
  boost::json::value config;
  try {
    config = content_of(client.request("GET", "/config"));
  } catch (const command_failure& failure) {
    if (failure.code != exit_code::unreachable)
      throw;
    return std::nullopt;
  }
  settings result;
  if (const auto* shown = find_field(config, "restart_settings")) {
    result.node.name = text_of(*shown, "node.name");
    result.node.data_dir = text_of(*shown, "node.data-dir");
    result.node.config_dir = text_of(*shown, "node.config-dir");
    if (auto nodes = text_of(*shown, "cluster.nodes"); !nodes.empty())
      result.cluster.nodes.push_back(std::move(nodes));
  }
  return result;
}

settings stopped_node_settings(std::string file) {
  if (file.empty() && ::geteuid() == 0 && ::access(service_configuration, F_OK) == 0)
    file = service_configuration;
  if (!file.empty() && ::access(file.c_str(), R_OK) != 0)
    throw usage_failure("--config-file: the file '" + printable(file) + "' cannot be read");
  auto result = load_settings(file, process_environment(), {}).values;
  if (file == service_configuration)
    result.node.data_dir = service_data_dir;
  return result;
}

void create_readable_directories(const std::filesystem::path& path) {
  if (path.empty() || ::access(path.c_str(), F_OK) == 0)
    return;
  create_readable_directories(path.parent_path());
  if (::mkdir(path.c_str(), 0755) == 0)
    ::chmod(path.c_str(), 0755); // whatever the umask: the node may be another user
}

} // namespace

crontab_node find_crontab_node(const command_context& context, const crontab_options& options) {
  const auto running = options.config_file.empty() ? running_node_settings(context) : std::nullopt;
  const auto values = running ? *running : stopped_node_settings(options.config_file);
  crontab_node result;
  const auto pid = read_pid_file(pid_file_of(values.node.data_dir));
  result.is_running = running || (pid && ::kill(*pid, 0) == 0);
  result.config_dir = options.output.empty() ? values.node.config_dir : options.output;
  result.is_service = values.node.config_dir == service_config_dir && values.node.data_dir == service_data_dir;
  result.cluster_name = values.cluster.nodes.empty() ? "" : node_name(values);
  struct stat data {};
  const bool has_data = ::stat(values.node.data_dir.c_str(), &data) == 0;
  if (options.output.empty() && running && !has_data)
    throw usage_failure(
      "the data directory of the node at " + printable(url_host(context.options.url)) +
      " is not visible here: run the import on its machine, as its user or root, or pass --output DIR");
  if (result.config_dir.empty())
    throw usage_failure("the node has no node.config-dir: set that option, or pass --output DIR");
  if (result.is_service)
    result.user = options.service_as_root || ::access(installed_drop_in, F_OK) == 0 ? "root" : "overwatch";
  if (result.user.empty() || (has_data && data.st_uid == 0))
    result.user = account_name(has_data ? data.st_uid : ::geteuid());
  if (const auto account = find_user(result.user); account && account->user != 0 && ::geteuid() == 0)
    result.group = account->group;
  return result;
}

std::string account_name(uid_t user) {
  const auto* entry = ::getpwuid(user);
  return entry != nullptr ? entry->pw_name : std::to_string(user);
}

bool is_time_zone_name(const std::string& name) { return find_time_zone(name) != nullptr; }

std::string machine_time_zone() {
  if (::access("/etc/localtime", F_OK) != 0)
    return "UTC";
  std::error_code ignored;
  const auto link = std::filesystem::read_symlink("/etc/localtime", ignored).string();
  constexpr std::string_view database = "zoneinfo/";
  const auto at = link.find(database);
  auto name = at != std::string::npos ? link.substr(at + database.size()) : read_secret_file("/etc/timezone").text;
  return is_time_zone_name(name) ? name : std::string{};
}

std::map<std::string, std::string> pam_environment() {
  std::map<std::string, std::string> result;
  for (const auto* path : {"/etc/default/locale", "/etc/environment"}) { // the first one wins
    std::string ignored;
    result.merge(read_command_environment(path, ignored));
  }
  return result;
}

void write_private_file(const std::string& path, const std::string& text, std::optional<gid_t> group) {
  create_readable_directories(std::filesystem::path{path}.parent_path());
  if (write_atomically(path, text, group ? 0640 : 0600, group))
    return;
  const auto reason = std::generic_category().message(errno);
  throw command_failure{exit_code::failed,
                        printable(path) + " cannot be written: " + reason + ". Use sudo, or pass --output DIR"};
}

std::string install_service_drop_in() {
  if (::access(installed_drop_in, F_OK) != 0) {
    write_private_file(installed_drop_in, service_drop_in, std::nullopt);
    ::chmod(installed_drop_in, 0644); // systemd warns about units that are not world-readable
  }
  std::string program = "systemctl";
  std::string action = "daemon-reload";
  const std::array<char*, 3> argv{program.data(), action.data(), nullptr};
  pid_t child = 0;
  int status = 0;
  if (::posix_spawnp(&child, program.c_str(), nullptr, nullptr, argv.data(), environ) != 0 ||
      ::waitpid(child, &status, 0) != child || status != 0)
    throw command_failure{exit_code::failed,
                          std::string{installed_drop_in} + " is installed, but `systemctl daemon-reload` failed"};
  return installed_drop_in;
}

} // namespace overwatch::cli
