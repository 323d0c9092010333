#pragma once

#include <cstdint>
#include <optional>
#include <string>

/// Where the adapter of a vehicle is, as people write it: `tcp:HOST:PORT`, `/dev/ttyUSB0`,
/// `serial:/dev/ttyUSB0?baud=38400`, `bluetooth:AA:BB:CC:DD:EE:FF`, `can:can0`. All but `can:` take the option
/// `protocol`: `tcp:HOST:PORT?protocol=6`, `/dev/ttyUSB0?baud=38400&protocol=3`.
namespace overwatch::vehicles {

struct adapter_address {
  enum class medium : uint8_t { tcp, serial, bluetooth, can };

  medium by = medium::tcp;
  std::string place;    ///< host (IPv6 without brackets), path of the device, Bluetooth address, interface
  uint16_t port = 0;    ///< of `tcp`; 35000 when none is named, as most adapters have it
  uint32_t baud = 0;    ///< of `serial`; 0: none is named
  uint32_t channel = 0; ///< of `bluetooth`; 0: none is named
  /// The only OBD2 protocol to use, 1 to 9 as an ELM327 numbers them; 0: search for it.
  uint32_t protocol = 0;
};

/// Nothing when `fault_of_adapter` has something to say.
std::optional<adapter_address> parse_adapter(const std::string& address);

/// What is wrong with an address, in one sentence with the way out; empty: nothing.
std::string fault_of_adapter(const std::string& address);

/// One way to write each address: two that are equal after this are one adapter, also as an exclusive name. What has a
/// fault stays as it is.
std::string normal_adapter(const std::string& address);

} // namespace overwatch::vehicles
