#include "runtime/vehicles/adapters/player_settings.hpp"

#include "config/text/digits.hpp"
#include "runtime/vehicles/adapters/recording.hpp"

#include <algorithm>
#include <cctype>
#include <iterator>

namespace overwatch::vehicles {

namespace {

constexpr std::chrono::milliseconds timeout_unit{4}; // of `ATST`
constexpr std::chrono::milliseconds usual_timeout{200};

// `h` stands for one hexadecimal digit, `*` for any number of them.
bool fits(std::string_view command, std::string_view pattern) {
  const auto is_digit = [](char c) { return std::isxdigit(static_cast<unsigned char>(c)) != 0; };
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '*')
      return std::all_of(command.begin() + static_cast<ptrdiff_t>(i), command.end(), is_digit);
    if (i >= command.size() || (pattern[i] == 'h' ? !is_digit(command[i]) : command[i] != pattern[i]))
      return false;
  }
  return command.size() == pattern.size();
}

// What an ELM327 takes and a played vehicle does not feel.
constexpr std::string_view without_effect[] = {
  "AL",   "NL",   "BI",   "M0",   "M1",   "R0",   "R1",    "V0",     "V1",      "D0",      "JE",           "JS",
  "JHF0", "JHF1", "JTM1", "JTM5", "LP",   "FE",   "FCSM0", "FCSM1",  "FCSM2",   "FCSHhhh", "FCSHhhhhhhhh", "FCSD*",
  "FI",   "SI",   "KW0",  "KW1",  "IB10", "IB48", "IB96",  "IIAhh",  "SWhh",    "WM*",     "TAhh",         "SRhh",
  "SS",   "CSM0", "CSM1", "CTM1", "CTM5", "CEA",  "CEAhh", "PPhhON", "PPhhOFF", "PPhhSVhh"};

} // namespace

bool player_settings::obey(std::string_view command) {
  const auto turn = [command](std::string_view name, bool& place) {
    if (command.size() != name.size() + 1 || command.substr(0, name.size()) != name ||
        (command.back() != '0' && command.back() != '1'))
      return false;
    place = command.back() == '1';
    return true;
  };
  if (turn("E", echo) || turn("L", line_feeds) || turn("H", headers) || turn("S", spaces) || turn("CAF", formats) ||
      turn("CFC", flow_control))
    return true;
  if (fits(command, "AT0") || fits(command, "AT1") || fits(command, "AT2")) {
    adaptive = command.back() - '0';
  } else if (fits(command, "SThh")) {
    const auto count = strings::leading_hex(command.substr(2));
    timeout = count == 0 ? usual_timeout : timeout_unit * count;
  } else if (fits(command, "SHhhh") || fits(command, "SHhhhhhh") || fits(command, "SHhhhhhhhh")) {
    header = command.substr(2);
  } else if (fits(command, "CPhh")) {
    priority = command.substr(2);
  } else if (fits(command, "CRA") || fits(command, "AR")) {
    filter = filter_mask = 0;
  } else if (fits(command, "CRAhhh") || fits(command, "CRAhhhhhhhh")) {
    filter = strings::leading_hex(command.substr(3));
    filter_mask = 0xFFFFFFFF;
  } else if (fits(command, "CFhhh") || fits(command, "CFhhhhhhhh")) {
    filter = strings::leading_hex(command.substr(2));
  } else if (fits(command, "CMhhh") || fits(command, "CMhhhhhhhh")) {
    filter_mask = strings::leading_hex(command.substr(2));
  } else if (fits(command, "SPh") || fits(command, "TPh") || fits(command, "SPAh") || fits(command, "TPAh") ||
             fits(command, "SPhA") || fits(command, "TPhA") || fits(command, "SP00")) {
    const auto number = command[2] == 'A' && command.size() == 4 ? command[3] : command[2];
    if (number > '9' && number != 'A' && number != 'B' && number != 'C')
      return false;
    protocol = number;
    searches = command.size() == 4 || number == '0';
  } else {
    return std::any_of(std::begin(without_effect), std::end(without_effect),
                       [command](std::string_view x) { return fits(command, x); });
  }
  return true;
}

bool player_settings::reaches(uint32_t unit, char vehicle_protocol) const {
  if ((unit & filter_mask) != (filter & filter_mask))
    return false;
  if (header.empty())
    return true;
  if (is_can(vehicle_protocol) && (unit > 0x7FF) != (vehicle_protocol == '7' || vehicle_protocol == '9'))
    return false;
  // A recording has only the id that an ECU responds with: a filter for exactly that id stands for its header.
  if (filter_mask == 0x7FF || filter_mask == 0x1FFFFFFF)
    return true;
  const auto to = strings::leading_hex(header);
  if (vehicle_protocol == '6' || vehicle_protocol == '8')
    return to == 0x7DF || unit == to + 8;
  const auto target = to >> 8 & 0xFF;
  if (vehicle_protocol == '7' || vehicle_protocol == '9')
    return (to >> 16 & 0xFF) == 0xDB || (unit & 0xFF) == target;
  return target == 0x6A || target == 0x33 || unit == target;
}

} // namespace overwatch::vehicles
