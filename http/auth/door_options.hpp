#pragma once

#include "messages/access.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace overwatch {

struct settings;

namespace http {
class account_policy;
}

/// Who may come in, beside what access keys say. The options of section `http` say more of each.
struct door_options {
  std::vector<std::string> allowed_hosts;
  std::vector<std::string> allowed_origins;
  std::vector<std::string> trusted_proxies;
  std::optional<access_role> loopback_role = access_role::admin; ///< of trusted local accounts; none: they need a key
  uint32_t requests_per_minute = 0;                              ///< 0: no limit
  std::string audit_file;                                        ///< empty: no audit log
  std::string hosts_file = "/etc/hosts";
  std::shared_ptr<http::account_policy> accounts; ///< null: every local account is trusted
};

/// What the settings of a node say. The audit log is in its data directory.
door_options make_door_options(const settings& config);

} // namespace overwatch
