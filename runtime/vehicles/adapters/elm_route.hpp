#pragma once

#include "config/vehicles/pid_request.hpp"
#include "runtime/vehicles/adapters/elm_adapter.hpp"

#include <array>
#include <optional>
#include <string>

namespace overwatch::vehicles::elm {

/// The settings of an ELM327 that direct requests at the ECU of a user-defined PID: protocol, header, receive filter
/// and flow control. Only those that change are sent. A new object stands for an adapter that was just reset.
class route {
public:
  /// The protocol that reaches `to` in a vehicle that uses `usual`; nothing if `to` belongs to another kind of bus. A
  /// CAN bus can carry 11-bit and 29-bit ids at once.
  static std::optional<char> protocol_for(const ecu_header& to, char usual);

  /// Directs the next requests at `to`, or at all ECUs if it is empty. `protocol_for` must have a result. Returns false
  /// if the adapter rejects the protocol or the header: no request may be sent then.
  bool set(adapter& by, const ecu_header& to, char usual);

private:
  enum setting : uint8_t { bus, priority, header, filter, mask, flow_header, flow_data, flow_mode, count };
  using commands = std::array<std::string, count>; // empty: the setting does not matter

  static commands commands_for(const ecu_header& to, char protocol);

  std::optional<commands> sent_; // nothing: requests go to all ECUs, and others may change the header
};

} // namespace overwatch::vehicles::elm
