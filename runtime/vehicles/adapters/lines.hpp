#pragma once

#include "runtime/vehicles/protocol/channel.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

/// What an ELM327 hangs on: characters in, characters out.
namespace overwatch::vehicles {

class adapter_line {
public:
  using clock = std::chrono::steady_clock;

  virtual ~adapter_line() = default;

  /// False: the other end is gone, or takes nothing.
  virtual bool send(std::string_view text) = 0;

  /// Waits until something comes, at most until `until` (a time that has passed: not at all), and appends it to `out`.
  /// False: the other end is gone.
  virtual bool receive(std::string& out, clock::time_point until) = 0;

  virtual clock::time_point now() const { return clock::now(); }
};

/// Opens what `address` names, which is no CAN interface: a serial port, Bluetooth (rfcomm) or TCP. Null: `problem`
/// says why, in one sentence with the way out.
std::unique_ptr<adapter_line> open_line(const adapter_address& address, const stop_check& stop, std::string& problem);

} // namespace overwatch::vehicles
