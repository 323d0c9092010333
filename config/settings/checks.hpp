#pragma once

#include "config/settings/settings.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// What is wrong with settings although each value alone is allowed.
struct check_finding {
  std::string name;     ///< the option, or `commands.<name>.<option>`, that it is about
  std::string message;  ///< without the name
  bool fatal = true;    ///< false: a warning
  bool useless = false; ///< of a warning: what it is about can never work with these settings
};

/// All findings. Looks at the machine only for programs and rights that named commands need, for its name, for
/// certificates, and for directories and files that settings name.
std::vector<check_finding> check_settings(const settings& values);

/// The part of them that is about other nodes.
void check_cluster(const settings& values, std::vector<check_finding>& result);

/// The part of them that is about directories and files that maintenance, backups and snapshots work with.
void check_places(const settings& values, std::vector<check_finding>& findings);

/// The part of them that is about who is told of alerts.
void check_receivers(const settings& values, std::vector<check_finding>& findings);

/// Whether an option of `receiver_options()` applies to a receiver of this kind.
bool receiver_uses(std::string_view option, std::string_view kind);

/// The part of them that is about servers of the Model Context Protocol.
void check_mcp_servers(const settings& values, std::vector<check_finding>& findings);

/// The part of them that is about vehicles.
void check_vehicles(const settings& values, std::vector<check_finding>& findings);

/// True for loopback, false for another address, none for text that is no address.
std::optional<bool> is_loopback(const std::string& address);

/// What `maintenance` can do, in the order in which it does it.
inline constexpr std::array<std::string_view, 7> maintenance_actions{
  "retention", "cleanup", "rotate_logs", "compact", "trim", "disk_health", "updates"};

/// Their names, for sentences.
std::string maintenance_action_list();

/// `localhost` becomes 127.0.0.1: the server wants addresses.
std::string resolved_address(const std::string& address);

} // namespace overwatch
