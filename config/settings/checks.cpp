#include "config/settings/checks.hpp"

#include "config/text/strings.hpp"
#include "config/tls/certificates.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/settings/env_file.hpp"
#include "config/settings/http_addresses.hpp"
#include "config/settings/pool_subsystems.hpp"
#include "config/settings/secret_file_check.hpp"
#include "config/text/ip_address.hpp"
#include "config/text/script.hpp"
#include "config/text/text_file.hpp"

#include <arpa/inet.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <tuple>

namespace overwatch {

namespace {

bool names_variable(const std::string& name) {
  auto first = static_cast<unsigned char>(name.empty() ? '0' : name.front());
  return !std::isdigit(first) &&
         name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
}

void check_listening(const settings& values, std::vector<check_finding>& findings) {
  const std::string name = values.http.listen.empty() ? "http.address" : "http.listen";
  auto all = http_addresses(values);
  if (all.size() < values.http.listen.size())
    findings.push_back({name, "must have an IP address and a port in each entry: \"127.0.0.1:8765\", \"[::1]:8765\""});
  for (auto x = all.begin(); x != all.end(); ++x) {
    auto local = is_loopback(x->first);
    if (!local)
      findings.push_back({name, "must be an IP address, for example 127.0.0.1 or ::1"});
    else if (std::find(all.begin(), x, *x) != x)
      findings.push_back({name, "lists " + x->first + " port " + std::to_string(x->second) + " twice"});
    else if (!*local && values.http.certificate.empty())
      findings.push_back({name,
                          "traffic to " + x->first +
                            " is not encrypted, including access keys: set http.certificate and http.key, or put an "
                            "HTTPS proxy in front of the node",
                          false});
    if (values.caf.port != 0 && values.caf.port == x->second)
      findings.push_back(
        {"caf.port", "is the same as http.port, " + std::to_string(x->second) + ": choose another port"});
  }
}

void check_http_certificate(const settings& values, std::vector<check_finding>& findings) {
  const auto& [certificate, key] = std::tie(values.http.certificate, values.http.key);
  if (certificate.empty() != key.empty())
    findings.push_back({certificate.empty() ? "http.certificate" : "http.key",
                        "is missing: set both http.certificate and http.key (`overwatch cluster issue` creates them)"});
  else if (!certificate.empty())
    for (auto& x : check_certificates({certificate, key, {}}, std::chrono::system_clock::now()))
      findings.push_back({"http." + x.file, std::move(x.message), x.fatal});
}

void check_edge(const settings& values, std::vector<check_finding>& findings) {
  const auto& edge = values.edge;
  if (!is_loopback(edge.address))
    findings.push_back({"edge.address", "must be an IP address, for example 0.0.0.0 or ::"});
  else if (edge.port == 0 && edge.address != settings{}.edge.address)
    findings.push_back({"edge.port", "is missing: use --edge ADDRESS:PORT"});
  if (!edge.advertise.empty() && !read_node_address(edge_address(values)))
    findings.push_back({"edge.advertise", "must be a host or host:port, for example overwatch.example.org:7400"});
  if (!edge.join_file.empty() && (edge.port != 0 || !values.cluster.nodes.empty()))
    findings.push_back({"edge.join-file", "makes this an edge node, which cannot also be a server: remove it, or "
                                          "edge.port and cluster.nodes"});
  if (std::error_code ignored; std::filesystem::exists(edge.join_file, ignored)) // it may be deleted after the join
    if (const auto error = secret_file_error(edge.join_file); !error.empty())
      findings.push_back(
        {"edge.join-file", quoted_secret_path(edge.join_file) + ' ' + error + "; the node will not start", false});
}

void check_network(const settings& values, std::vector<check_finding>& findings) {
  auto caf = is_loopback(values.caf.address);
  if (!caf)
    findings.push_back({"caf.address", "must be an IP address, for example 127.0.0.1 or ::1"});
  else if (!*caf && !has_certificate(values))
    findings.push_back({"caf.address",
                        "must be a loopback address (127.0.0.1 or ::1) unless cluster.certificate, cluster.key and "
                        "cluster.ca are set: without TLS, the CAF port trusts every client"});
  check_edge(values, findings);
  check_listening(values, findings);
  check_http_certificate(values, findings);
}

// What a Host header can name, with or without a port.
bool is_host(const std::string& text) {
  constexpr const char* allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";
  auto with_port = read_node_address(text);
  auto host = with_port ? with_port->host : text;
  if (host.empty() || host.front() == '.')
    return false;
  return host.front() == '[' || parse_ip(host) || host.find_first_not_of(allowed) == std::string::npos;
}

// As browsers write an origin: nothing behind the port.
bool is_origin(std::string_view text) {
  auto scheme = text.find("://");
  auto known = text.substr(0, scheme) == "https" || text.substr(0, scheme) == "http";
  return scheme != std::string_view::npos && known && text.size() > scheme + 3 &&
         text.find_first_of("/*?#@ ", scheme + 3) == std::string_view::npos;
}

void check_door(const settings& values, std::vector<check_finding>& findings) {
  for (const auto& host : values.http.allowed_hosts)
    if (!is_host(host))
      findings.push_back({"http.allowed-hosts",
                          '"' + host + "\" matches no request: write only the full host name, such as ops.example.org",
                          false, true});
  for (const auto& origin : values.http.allowed_origins)
    if (!is_origin(origin))
      findings.push_back(
        {"http.allowed-origins", '"' + origin + "\" must be an origin: https://HOST or https://HOST:PORT"});
  for (const auto& proxy : values.http.trusted_proxies)
    if (!parse_ip_range(proxy))
      findings.push_back(
        {"http.trusted-proxies", '"' + proxy + "\" must be an IP address, or a range such as 10.0.0.0/8"});
}

void check_slots(const settings& values, std::vector<check_finding>& findings) {
  for (const auto& [type, most] : values.tasks.most_slots)
    if (auto own = values.tasks.slots.find(type); own != values.tasks.slots.end() && own->second > most)
      findings.push_back({"tasks.most-slots", type + " already has " + std::to_string(own->second) +
                                                " slots in tasks.slots: set at least that many"});
}

void check_command(const std::string& name, const named_command& command, std::vector<check_finding>& findings) {
  auto at = "commands." + name + ".";
  auto program = command.argv.empty() ? std::string{} : command.argv.front();
  // A whole command line in the first entry is a common mistake, and its arguments may be secret.
  const auto space = program.find(' ');
  const auto shown = '"' + program.substr(0, space) + (space == std::string::npos ? "\"" : " ...\"");
  if (program.empty())
    findings.push_back({at + "argv", "must name a program: argv = [\"/usr/bin/env\", \"argument\"]"});
  else if (program.front() != '/' && program.find('/') != std::string::npos)
    findings.push_back({at + "argv", shown + " must be an absolute path or a name without '/', looked up in PATH"});
  else if (program.front() == '/' && access(program.c_str(), X_OK) != 0)
    findings.push_back({at + "argv", shown + " cannot be executed by this user: the command's tasks will fail", false});
  else if (auto fault = script_fault(program); !fault.empty())
    findings.push_back({at + "argv", std::move(fault), false});
  for (auto& [variable, value] : command.environment) {
    if (!names_variable(variable))
      findings.push_back(
        {at + "environment", "\"" + variable + "\" is not a valid variable name: use letters, digits and '_'"});
    else if (variable.compare(0, 10, "OVERWATCH_") == 0)
      findings.push_back(
        {at + "environment", "\"" + variable + "\" is set by the node: choose a name without OVERWATCH_"});
  }
  if (!command.directory.empty() && command.directory.front() != '/')
    findings.push_back({at + "directory", "must be an absolute path"});
  if (const auto& path = command.environment_file; !path.empty() && path.front() != '/') {
    findings.push_back({at + "environment-file", "must be an absolute path"});
  } else if (!path.empty()) {
    std::string error;
    read_command_environment(path, error);
    if (!error.empty())
      findings.push_back({at + "environment-file", error + "; the command's tasks will fail", false});
  }
  if (!command.input_text.empty() && command.input != "text")
    findings.push_back({at + "input-text", "has no effect: add input = \"text\""});
  if (!command.user.empty() && geteuid() != 0)
    findings.push_back({at + "user", "requires a node that runs as root: the command's tasks will fail", false});
}

void check_subsystems(const settings& values, std::vector<check_finding>& findings) {
  for (const auto& text : values.tasks.subsystems)
    if (!read_pool_subsystem(text))
      findings.push_back(
        {"tasks.subsystems",
         "\"" + text.substr(0, 80) +
           "\" must be type=subsystem, for example user_task=billing: a task type and a string of 1 to 256 bytes"});
}

void check_executor(const settings& values, std::vector<check_finding>& findings) {
  const auto& command = values.executor.command;
  if (!command.empty() && values.commands.count(command) == 0)
    findings.push_back(
      {"executor.command",
       '"' + command.substr(0, 80) +
         "\" is not a named command: define it with commands { NAME { argv = [\"/path/to/program\"] } }"});
  else if (!command.empty() && values.executor.workers > values.tasks.max_concurrent_tasks)
    findings.push_back({"executor.workers",
                        std::to_string(values.executor.workers) +
                          " workers cannot all run at once: this node runs at most " +
                          std::to_string(values.tasks.max_concurrent_tasks) + " tasks (tasks.max-concurrent-tasks)",
                        false});
}

void check_heady(const settings& values, std::vector<check_finding>& findings) {
  const auto& path = values.heady.api_key_file;
  if (path.empty())
    return;
  if (const auto error = secret_file_error(path); !error.empty())
    findings.push_back(
      {"heady.api-key-file", quoted_secret_path(path) + ' ' + error + "; the key will not be accepted", false});
}

} // namespace

std::optional<bool> is_loopback(const std::string& address) {
  in_addr v4{};
  if (inet_pton(AF_INET, address.c_str(), &v4) == 1)
    return ntohl(v4.s_addr) >> 24 == 127;
  in6_addr v6{};
  if (inet_pton(AF_INET6, address.c_str(), &v6) == 1)
    return IN6_IS_ADDR_LOOPBACK(&v6);
  return std::nullopt;
}

std::string maintenance_action_list() { return strings::join(maintenance_actions, ", "); }

std::string resolved_address(const std::string& address) { return address == "localhost" ? "127.0.0.1" : address; }

std::vector<check_finding> check_settings(const settings& values) {
  std::vector<check_finding> findings;
  check_network(values, findings);
  check_door(values, findings);
  check_cluster(values, findings);
  for (auto& [name, command] : values.commands)
    check_command(name, command, findings);
  check_places(values, findings);
  check_subsystems(values, findings);
  check_slots(values, findings);
  check_executor(values, findings);
  check_heady(values, findings);
  check_receivers(values, findings);
  check_mcp_servers(values, findings);
  check_vehicles(values, findings);
  return findings;
}

} // namespace overwatch
