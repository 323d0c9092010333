#include "runtime/vehicles/tables/codes.hpp"

#include "config/text/digits.hpp"
#include "runtime/vehicles/protocol/readings.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <iterator>
#include <optional>

namespace overwatch::vehicles {

namespace {

/// What can be wrong with a part, by its letter in the rows.
struct code_fault {
  char letter;
  std::string_view text;
};

constexpr code_fault code_faults[] = {
  {'f', "has a fault"},
  {'e', "has an electrical fault"},
  {'w', "has an electrical fault or an open circuit"},
  {'3', "has an open circuit"},
  {'4', "has a short circuit"},
  {'I', "has an intermittent connection"},
  {'L', "has too low a voltage"},
  {'H', "has too high a voltage"},
  {'R', "has implausible values in its circuit"},

  // what measures, or is switched by hand
  {'l', "sends too low a voltage"},
  {'h', "sends too high a voltage"},
  {'r', "sends implausible values"},
  {'i', "sends an intermittent signal"},
  {'n', "sends no signal"},
  {'m', "does not measure correctly"},
  {'%', "does not match the other signals"},
  {'=', "disagree"},

  // the wires by which a control unit moves a part
  {'c', "has a fault in its control circuit"},
  {'o', "has a fault or an open in its control circuit"},
  {'u', "has too low a voltage in its control circuit"},
  {'v', "has too high a voltage in its control circuit"},
  {'q', "has implausible values in its control circuit"},
  {'j', "has an intermittent connection in its control circuit"},
  {'D', "overloads the driver stage of its control unit"},

  // those that feed it
  {'s', "has a fault in its power supply"},
  {'t', "has a fault or an open in its power supply"},
  {'y', "gets too low a supply voltage"},
  {'z', "gets too high a supply voltage"},
  {'x', "gets an implausible supply voltage"},

  // those by which it answers
  {'F', "has a fault in its feedback line"},
  {'W', "has a fault or an open in its feedback line"},
  {'Y', "has too low a voltage in its feedback line"},
  {'Z', "has too high a voltage in its feedback line"},
  {'X', "has implausible values in its feedback line"},
  {'J', "has an intermittent connection in its feedback line"},

  // what it does, or does not
  {'p', "does not work correctly"},
  {'P', "does not follow its command"},
  {'M', "has a mechanical fault"},
  {'1', "stays on"},
  {'0', "stays off"},
  {'9', "performs poorly or stays off"},
  {'8', "performs poorly or stays open"},
  {'O', "is stuck open"},
  {'C', "is stuck closed"},
  {'S', "is stuck"},
  {'T', "is stuck or stalls"},
  {'6', "does not disengage"},
  {'2', "reacts too slowly"},
  {'a', "runs too slowly"},
  {'b', "runs too fast"},
  {'d', "runs too fast, perhaps with air in the coolant"},
  {'g', "is below its efficiency threshold"},
  {'^', "gets too hot"},
  {'<', "draws too little current"},
  {'>', "draws too much current"},

  // a value
  {'-', "is too low"},
  {'+', "is too high"},
  {'~', "is implausible"},
  {'!', "is wrong"},
  {'7', "is not stable"},

  // what a control unit has to know of it
  {'N', "has not been learned"},
  {'B', "has exceeded its adaptation limit"},
  {'K', "has not been calibrated"},
  {'k', "has incompatible calibration data"},
  {'5', "is the wrong part"},

  // control units and the network between them
  {'?', "does not respond on the network"},
  {'V', "sends implausible data"},
  {'U', "has software that is incompatible with the other control units"},
  {'G', "has switched on the malfunction indicator lamp"},
  {'Q', "has an open circuit"},
  {'E', "was switched off by a control unit after too many errors"},

  {'A', "has a fault in its firing circuit"},
};

/// Codes with this letter, from this number on.
struct code_section {
  char letter;
  uint16_t first;
  const std::string_view* rows;
};

constexpr code_section code_sections[] = {
  {'B', 0x0001, &body_codes},
  {'C', 0x0001, &chassis_codes},
  {'P', 0x0001, &engine_codes},
  {'P', 0x0700, &transmission_codes},
  {'P', 0x0A00, &electric_codes},
  {'P', 0x2000, &more_engine_codes},
  {'P', 0x2700, &more_transmission_codes},
  {'P', 0x2A00, &powertrain_codes},
  {'P', 0x3400, &cylinder_codes},
  {'U', 0x0001, &network_codes},
  {'U', 0x3000, &power_codes},
};

/// Of four hexadecimal digits and nothing else.
std::optional<uint16_t> code_number(std::string_view x) {
  return x.size() == 4 ? strings::parse_number<uint16_t>(x, 16) : std::nullopt;
}

/// The last row that does not begin behind `code`, which is not before the first one.
std::string_view row_before(std::string_view rows, uint16_t code) {
  // Both are line feeds: the row behind `low` can be it, the one behind `high` cannot.
  auto low = size_t{0};
  auto high = rows.size() - 1;
  for (;;) {
    auto middle = rows.rfind('\n', low + (high - low) / 2);
    if (middle == low)
      middle = rows.find('\n', low + 1);
    if (middle == high)
      return rows.substr(low + 1, high - low - 1);
    (code_number(rows.substr(middle + 1, 4)) <= code ? low : high) = middle;
  }
}

/// `#1` becomes 3, and `#A` becomes C, two steps on.
std::string counted(std::string_view text, unsigned steps) {
  std::string result;
  for (auto at = text.begin(); at != text.end();) {
    if (*at != '#') {
      result += *at++;
      continue;
    }
    unsigned number = 0;
    const auto start = text.data() + (at - text.begin()) + 1;
    const auto [stop, error] = std::from_chars(start, text.data() + text.size(), number);
    if (error == std::errc{}) {
      result += std::to_string(number + steps);
      at += 1 + (stop - start);
    } else {
      result += static_cast<char>(*start + steps);
      at += 2;
    }
  }
  return result;
}

} // namespace

std::string description_of(std::string_view code) {
  if (code.size() != 5)
    return {};
  const auto letter = code[0] >= 'a' ? static_cast<char>(code[0] - 'a' + 'A') : code[0];
  const auto number = code_number(code.substr(1));
  const auto section = std::find_if(std::rbegin(code_sections), std::rend(code_sections),
                                    [&](const code_section& x) { return x.letter == letter && x.first <= number; });
  if (!number || section == std::rend(code_sections))
    return {};

  auto row = row_before(*section->rows, *number);
  const unsigned offset = *number - code_number(row.substr(0, 4)).value();
  row.remove_prefix(4);
  unsigned times = 1;
  if (row[0] == 'x')
    std::from_chars(row.data() + 1, row.data() + row.size(), times);
  row.remove_prefix(row.find(' ') + 1);

  const auto bar = row.find('|');
  const auto letters = bar == std::string_view::npos ? std::string_view{} : row.substr(bar + 1);
  const auto each = static_cast<unsigned>(std::max(letters.size(), size_t{1}));
  if (offset >= times * each)
    return {};
  auto result = counted(row.substr(0, bar), offset / each);
  if (result[0] >= 'a' && result[0] <= 'z')
    result[0] = static_cast<char>(result[0] - 'a' + 'A');
  if (!letters.empty()) {
    const auto found = std::find_if(std::begin(code_faults), std::end(code_faults),
                                    [&](const code_fault& x) { return x.letter == letters[offset % each]; });
    result.append(" ").append(found->text);
  }
  return result;
}

} // namespace overwatch::vehicles
