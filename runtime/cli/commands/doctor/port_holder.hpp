#pragma once

#include "runtime/tasks/security/socket_table.hpp"

#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace overwatch::cli::doctor {

/// TCP sockets that listen on this machine.
std::vector<security::listening_socket> listening_sockets(const std::string& root);

/// The one that keeps others from listening at this address.
const security::listening_socket* find_listener(const std::vector<security::listening_socket>& sockets,
                                                const std::string& address, uint16_t port);

/// The process that has a socket open; nothing when this user may not see it.
std::optional<pid_t> holder_of(const security::listening_socket& socket);

/// Whether an interface of this machine has this IP address; those that stand for all are taken for one.
bool is_address_of_this_machine(const std::string& address);

} // namespace overwatch::cli::doctor
