#include "config/monitors/monitor_home.hpp"

#include "config/text/ip_address.hpp"
#include "config/monitors/monitor_options.hpp"
#include "config/text/strings.hpp"

namespace overwatch {

namespace {

constexpr std::string_view alone_home_suffix = "/alone";

std::string_view host_of_monitor_target(std::string_view target) {
  constexpr std::string_view ping = "ping:";
  constexpr std::string_view scheme_end = "://";
  if (const auto at = target.find(scheme_end); at != std::string_view::npos)
    target.remove_prefix(at + scheme_end.size());
  else if (target.starts_with(ping))
    target.remove_prefix(ping.size());
  target = target.substr(0, target.find_first_of("/?#"));
  if (const auto at = target.rfind('@'); at != std::string_view::npos)
    target.remove_prefix(at + 1);
  if (target.starts_with('['))
    return target.substr(1, target.find(']') - 1);
  return parse_ip(target) ? target : target.substr(0, target.find(':'));
}

bool is_host_of_own_machine(std::string_view host) {
  if (const auto address = parse_ip(host))
    return is_loopback(*address) || *address == ip_address{} || address == parse_ip("0.0.0.0");
  const auto name = '.' + strings::lower(host);
  return name.ends_with(".localhost") || name.ends_with(".localhost.");
}

} // namespace

monitor_home home_in(const std::map<std::string, std::string>& options) {
  const auto found = options.find(home_option);
  if (found == options.end())
    return {};
  const auto& text = found->second;
  const auto was_alone = text.ends_with(alone_home_suffix);
  return {text.substr(0, text.size() - (was_alone ? alone_home_suffix.size() : 0)), was_alone};
}

void set_home(std::map<std::string, std::string>& options, const monitor_home& home) {
  if (home.server.empty())
    options.erase(home_option);
  else
    options[home_option] = home.was_alone ? home.server + std::string{alone_home_suffix} : home.server;
}

bool is_machine_target(std::string_view kind, std::string_view target) {
  if (kind != "service" && kind != "database")
    return kind == "filesystem" || kind == "file" || kind == "process" || kind == "agent" || kind == "workspace";
  const auto host = host_of_monitor_target(target);
  if (kind == "database" && (host.empty() || host.front() == '%')) // an SQLite file, or PostgreSQL's Unix socket
    return true;
  return target.starts_with(unix_socket_scheme) || is_host_of_own_machine(host);
}

} // namespace overwatch
