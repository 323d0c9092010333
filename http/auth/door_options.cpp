#include "http/auth/door_options.hpp"

#include "config/settings/settings.hpp"

#include <algorithm>

namespace overwatch {

door_options make_door_options(const settings& config) {
  door_options out;
  out.allowed_hosts = config.http.allowed_hosts;
  out.allowed_origins = config.http.allowed_origins;
  out.trusted_proxies = config.http.trusted_proxies;
  const auto* role = std::find(access_role_names.begin(), access_role_names.end(), config.http.loopback_role);
  if (role == access_role_names.end())
    out.loopback_role = std::nullopt; // "none"
  else
    out.loopback_role = static_cast<access_role>(role - access_role_names.begin());
  out.requests_per_minute = config.http.rate_limit;
  out.audit_file = config.node.data_dir + "/node.access/log.jsonl";
  return out;
}

} // namespace overwatch
