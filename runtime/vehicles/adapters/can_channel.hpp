#pragma once

#include "runtime/vehicles/protocol/channel.hpp"

#include <memory>
#include <string>

namespace overwatch::vehicles {

/// A vehicle on a CAN interface of this machine (`can0`), with the kernel's ISO-TP. Opens nothing yet.
std::unique_ptr<channel> make_can_channel(std::string interface, stop_check stop);

} // namespace overwatch::vehicles
