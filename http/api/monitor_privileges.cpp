#include "http/api/monitor_privileges.hpp"

#include "config/monitors/monitor_home.hpp"
#include "config/monitors/monitor_option_table.hpp"
#include "config/monitors/monitor_options.hpp"

#include <tuple>

namespace overwatch::http {

namespace {

auto check_of_monitor(const monitor_definition& x) {
  auto options = x.options;
  for (const auto& common : monitors::common_options)
    options.erase(std::string{common.name});
  options.erase(resource_suffix_option);
  options.erase(home_option);
  return std::tuple{x.kind, x.target, x.node, std::move(options)};
}

} // namespace

std::string part_for_admins(const monitor_definition& x, const std::optional<monitor_definition>& stored) {
  if (stored && check_of_monitor(*stored) == check_of_monitor(x))
    return {};
  if (x.kind == monitor_kind::service && x.target.starts_with(unix_socket_scheme))
    return "a Unix socket";
  if (x.kind == monitor_kind::service && x.options.contains("send"))
    return "the option send";
  for (const std::string name : {"sha256", "absent-text"})
    if (x.kind == monitor_kind::file && x.options.contains(name))
      return "the option " + name;
  return {};
}

} // namespace overwatch::http
