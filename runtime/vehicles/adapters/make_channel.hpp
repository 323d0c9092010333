#pragma once

#include "runtime/vehicles/protocol/channel.hpp"

#include <memory>
#include <string>

namespace overwatch::vehicles {

/// The channel for an adapter address that `fault_of_adapter` accepts. Nothing is opened until it connects.
std::unique_ptr<channel> make_channel(const std::string& address, stop_check stop);

} // namespace overwatch::vehicles
