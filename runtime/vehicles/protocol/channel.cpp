#include "runtime/vehicles/protocol/channel.hpp"

namespace overwatch::vehicles {

std::string_view name_of(connection x) {
  switch (x) {
  case connection::connected:
    return "connected";
  case connection::no_adapter:
    return "no adapter";
  case connection::no_power:
    return "no power";
  case connection::ignition_off:
    return "ignition off";
  case connection::no_answer:
    return "no answer";
  case connection::lost:
    return "lost";
  case connection::stopped:
    return "stopped";
  }
  return "no adapter";
}

} // namespace overwatch::vehicles
