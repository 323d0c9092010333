#pragma once

#include "config/fs/owned_fd.hpp"
#include "runtime/vehicles/protocol/channel.hpp"

#include <chrono>
#include <string>

/// One function for each thing that an adapter can hang on. What they give does not block. Without a descriptor
/// `problem` says why.
namespace overwatch::vehicles {

owned_fd open_serial(const adapter_address& address, std::string& problem);
owned_fd open_tcp(const adapter_address& address, const stop_check& stop, std::string& problem);
owned_fd open_bluetooth(const adapter_address& address, const stop_check& stop, std::string& problem);

/// Waits for a `connect` that is under way. 0: it is done; otherwise an errno, `ECANCELED` when `stop` says so.
int finish_connecting(int fd, std::chrono::milliseconds limit, const stop_check& stop);

} // namespace overwatch::vehicles
