#pragma once

#include "config/vehicles/pid_request.hpp"
#include "config/vehicles/vehicle_adapter.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// How a vehicle is talked to, whatever its adapter is.
namespace overwatch::vehicles {

using bytes = std::vector<uint8_t>;

/// How far a conversation came. Everything but `connected` has a sentence for a mechanic beside it.
enum class connection : uint8_t {
  connected,
  no_adapter,   ///< it cannot be opened, or nothing answers there that speaks as an adapter does
  no_power,     ///< the adapter works, and the diagnostic socket has no voltage
  ignition_off, ///< the socket has voltage, and no control unit answers
  no_answer,    ///< the ignition seems to be on, and no control unit answers on any protocol
  lost,         ///< it answered before, and does not any more
  stopped       ///< the caller did not want to go on
};

/// `connected`, `no adapter`, `ignition off`, ...: as reports say it.
std::string_view name_of(connection x);

/// What one control unit said: the bytes of its message behind its address, put together and without padding where the
/// length is known. `43 01 03 01`, `7F 04 22`.
struct unit_answer {
  /// Its address as it answers: 0x7E8, 0x18DAF110; 0x10 on buses before CAN. 0: the adapter does not tell.
  uint32_t unit = 0;
  /// Buses before CAN send long answers in pieces. They are one message here, as on CAN: `49 02 01` and the whole
  /// number, `43` and all codes (without a count, which these buses do not have).
  bytes message;
};

struct answers {
  connection state = connection::connected;
  std::string problem;            ///< one sentence, of a `state` that is not `connected`
  std::vector<unit_answer> units; ///< empty while connected: no unit has anything to say to this
  bool unreadable = false;        ///< answers are missing because the adapter's replies were garbled
};

struct question {
  bytes message;                      ///< service and parameters: `01 0C`
  std::optional<uint32_t> unit;       ///< the address that it answers with; none: all of them
  std::chrono::milliseconds limit{0}; ///< 0: as long as the adapter thinks right; `7F xx 78` prolongs it
  uint32_t expected = 0;              ///< so many units are known to answer: nothing is waited for after them
  ecu_header header{}; ///< of a user-defined PID, instead of `unit`; one for another kind of bus gets no response
};

/// A vehicle behind an adapter. Blocks; one caller at a time. Whatever an adapter says wrongly (dropped and doubled
/// bytes, echoes, late prompts) ends in an answer that is right or in none.
class channel {
public:
  virtual ~channel() = default;

  /// Finds the vehicle. `protocol`: how it spoke last time, as `protocol()` said it then; tried first. It may take half
  /// a minute when all protocols are tried, and two minutes with an adapter that hangs on each.
  virtual answers connect(const std::string& protocol) = 0;

  /// After `connect` found no ECU: connects over CAN if some ECU responds to `greeting`, which then also serves to
  /// check that the vehicle is still there. Many electric vehicles do not respond to standard requests.
  virtual bool connect_with(const question& /*greeting*/, const std::string& /*protocol*/) { return false; }

  /// Asks, and waits for all that answer.
  virtual answers ask(const question& x) = 0;

  /// Of the diagnostic socket, which is the battery's; none: this adapter cannot measure it.
  virtual std::optional<double> volts() = 0;

  virtual std::string adapter() const = 0;  ///< what it calls itself: `ELM327 v1.5`, `can0`
  virtual std::string protocol() const = 0; ///< `ISO 15765-4 (CAN 11/500)`; empty until connected

  /// Says one line to the adapter as it is (`ATRV`, `010C`), and returns what it says. For people who look closely.
  virtual std::string raw(const std::string& line) = 0;
};

/// Whether a conversation shall end now. Asked between two steps, and while something is waited for.
using stop_check = std::function<bool()>;

} // namespace overwatch::vehicles
