#pragma once

#include "config/settings/settings.hpp"
#include "messages/actors.hpp"

#include <caf/actor_system.hpp>

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace overwatch::mcp {

class served_server;

/// Keeps the servers of the configuration running and reached, and runs tasks with their tools. Returns at once: a
/// server that is slow or away holds up nobody but its own tasks.
class tool_servers {
public:
  /// `front` answers for this node.
  tool_servers(caf::actor_system& system, const gateway_actor& front,
               const std::map<std::string, mcp_server_settings>& servers);

  /// Ends them. Programs get some seconds for it.
  ~tool_servers();
  tool_servers(const tool_servers&) = delete;
  tool_servers& operator=(const tool_servers&) = delete;

private:
  std::vector<std::unique_ptr<served_server>> servers_;
};

} // namespace overwatch::mcp
