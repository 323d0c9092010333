#pragma once

#include "runtime/vehicles/protocol/channel.hpp"

#include <boost/json/value.hpp>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What the bytes of a vehicle mean. Pure functions: no bytes give a value that is not in them.
namespace overwatch::vehicles {

/// One thing that a vehicle measures. Answers to some parameters (PIDs) have several.
struct reading {
  std::string_view name;    ///< `engine_rpm`: in reports, metrics and options; see `parameters()`
  boost::json::value value; ///< a number (always a double), a text, or the names of the bits that are set
  std::string_view unit;    ///< `rpm`, `km/h`, `%`, `C`, `kPa`, `V`, ...; empty: none
};

/// Of an answer to service 01 or 02: `41 0C 1A F8`, `42 0C 00 1A F8`. Empty: not known, too short, or out of its range.
std::vector<reading> readings_of(const bytes& message);

/// An answer to a question for several parameters (`41 0C 1A F8 0D 00`) as one message for each. `asked`: their ids.
/// Empty: the answer does not say without doubt where one ends.
std::vector<bytes> separate_answers(const bytes& message, const std::vector<uint8_t>& asked);

struct parameter {
  uint8_t id = 0;        ///< 0x0C
  std::string_view name; ///< of its first reading
  std::string_view unit;
  std::string_view description; ///< for people
};

/// All that service 01 has, by id.
const std::vector<parameter>& parameters();

/// `0C`, `010C`: means all readings of a parameter.
bool is_parameter_id(std::string_view name);

/// The parameter that has a reading with this name, or has this id; null: there is none.
const parameter* find_parameter(std::string_view name);

/// Of the diagnostic socket: the adapter measures it, and no control unit.
inline constexpr std::string_view battery_voltage = "battery_voltage";

/// Whether it can be read at all: the name of a reading, the id of a parameter, `battery_voltage`.
bool is_known_value(std::string_view name);

/// Which of the 32 parameters after `41 00`, `41 20`, ... the unit has.
std::vector<uint8_t> supported_parameters(const bytes& message);

/// `P0301` of 0x0301. U, B, C and P by the first two bits.
std::string code_of(uint16_t x);

/// The codes in an answer to service 03, 07 or 0A. `can`: a count should stand before them, and none is padding.
std::vector<std::string> codes_of(const bytes& message, bool can);

/// What a code means, in our own words; empty: it is the maker's own, or not known.
std::string description_of(std::string_view code);

/// A monitor of the vehicle's own, and whether it has finished since codes were cleared.
struct readiness {
  std::string_view monitor; ///< `misfire`, `catalyst`, `evaporative_system`, ...
  bool ready = false;
};

struct readiness_report {
  bool lamp = false; ///< the malfunction indicator is on
  unsigned codes = 0;
  bool diesel = false;             ///< compression ignition: other monitors
  std::vector<readiness> monitors; ///< that the vehicle has
};

/// Of an answer to 0101 (`since codes were cleared`) or 0141 (`in this drive`).
std::optional<readiness_report> readiness_of(const bytes& message);

/// Of the message of one unit to 0902, 0904, 0906, 090A, put together: its texts without padding. A unit can have
/// several calibration ids (04) and as many numbers (06, as `1791BC82`). Empty: there is none. Old buses send lines
/// with a number each (`49 02 01 ...`, `49 02 02 ...`): one behind the other they are such a message, too.
std::vector<std::string> texts_of_information(const bytes& message);

/// All of them as one text: `1D4GP00R55B123456`.
std::string text_of_information(const bytes& message);

/// Whether a vehicle identification number can be one: 17 characters without I, O and Q. The check digit is only right
/// in North America: it is not looked at.
bool is_vin(std::string_view x);

/// Why a unit refused (`7F 04 22`): half a sentence for behind a colon; empty: it did not, or only asks for time
/// (`7F 04 78`).
std::string refusal_of(const bytes& message);

} // namespace overwatch::vehicles
