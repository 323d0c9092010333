#include "runtime/cli/commands/vehicles/decode.hpp"

#include "config/text/json.hpp"
#include "runtime/vehicles/adapters/elm_answer.hpp"
#include "runtime/vehicles/protocol/message.hpp"
#include "runtime/vehicles/protocol/readings.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::cli {

namespace {

namespace json = boost::json;
using vehicles::bytes;

json::object decode_error(const std::string& text) { return {{"error", text}}; }

json::object unknown_value() { return {{"value", nullptr}}; }

// A text, or digits that somebody left without quotes.
std::optional<std::string> entry_digits(const json::object& entry, std::string_view key) {
  const auto* value = entry.if_contains(key);
  if (value == nullptr)
    return std::nullopt;
  if (const auto text = if_text(*value))
    return std::string{*text};
  return overwatch::number_of(*value) ? json_of(*value) : std::string{};
}

// Hexadecimal digits in capitals, without what people and programs put between them.
std::string bare_digits(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '0' && i + 1 < text.size() && (text[i + 1] | 0x20) == 'x')
      ++i;
    else if (c != ' ' && c != '\t' && c != '-' && c != ',' && c != '_')
      result += c >= 'a' && c <= 'z' ? static_cast<char>(c - 0x20) : c;
  }
  return result;
}

// `41:0C:1A`; a line `1:42313233` has a number before its first colon.
std::string without_colons(std::string digits) {
  if (digits.find(':') == 2)
    digits.erase(std::remove(digits.begin(), digits.end(), ':'), digits.end());
  return digits;
}

std::vector<std::string> lines_of_answer(std::string_view text) {
  std::vector<std::string> result;
  while (!text.empty()) {
    const auto end = std::min(text.find_first_of("\r\n>"), text.size());
    if (auto line = without_colons(bare_digits(text.substr(0, end))); !line.empty())
      result.push_back(std::move(line));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return result;
}

struct decoded_answer {
  std::vector<bytes> messages; ///< of one unit after the other
  bool can = false;
};

bool fits(const bytes& message, const bytes& question) {
  return !message.empty() && (message[0] == vehicles::refusal || question.empty() || message[0] == question[0] + 0x40);
}

// As they are, or as an adapter shows them: in pieces, and behind the addresses of the units. Nothing: it is none of
// these.
std::optional<decoded_answer> read_messages(const std::vector<std::string>& lines, const bytes& question) {
  if (lines.size() == 1)
    if (auto message = vehicles::read_hex(lines.front()); message && fits(*message, question)) {
      // Only CAN has a count before the codes, which makes their bytes even.
      const bool can = message->size() % 2 == 0;
      return decoded_answer{{std::move(*message)}, can};
    }
  using form = vehicles::elm::form;
  for (const auto& shown :
       {form{form::bus::can_short, form::checksum::right, false}, form{form::bus::can_short}, form{form::bus::can_long},
        form{form::bus::j1850}, form{form::bus::kwp}, form{form::bus::iso}}) {
    const auto found = vehicles::elm::read_answer(lines, shown, question);
    if (found.said != vehicles::elm::notice::none && found.units.empty())
      return decoded_answer{};
    if (found.damaged || found.units.empty())
      continue;
    decoded_answer result{{}, shown.can()};
    for (const auto& unit : found.units)
      result.messages.push_back(unit.message);
    return result;
  }
  return std::nullopt;
}

json::object description_of_code(const std::string& code) {
  const auto text = vehicles::description_of(code);
  return {{"code", code}, {"description", text.empty() ? json::value{} : json::value(text)}};
}

json::object value_with_unit(const vehicles::reading& x) {
  json::object result{{"value", x.value}};
  if (!x.unit.empty())
    result["unit"] = x.unit;
  return result;
}

json::object decode_readings(const std::vector<vehicles::reading>& readings) {
  if (readings.empty())
    return unknown_value();
  auto result = value_with_unit(readings.front());
  result["name"] = readings.front().name;
  if (readings.size() > 1) {
    json::object all;
    for (const auto& x : readings)
      all[x.name] = value_with_unit(x);
    result["readings"] = std::move(all);
  }
  return result;
}

json::object decode_codes(const bytes& message, bool can) {
  json::array names, codes;
  for (const auto& code : vehicles::codes_of(message, can)) {
    names.emplace_back(code);
    codes.emplace_back(description_of_code(code));
  }
  return {{"value", std::move(names)}, {"codes", std::move(codes)}};
}

json::object decode_information(const bytes& message) {
  if (message.size() > 1 && message[1] % 32 == 0) // which information there is
    return unknown_value();
  const auto text = vehicles::text_of_information(message);
  return {{"value", text.empty() ? json::value{} : json::value(text)}};
}

json::object decode_message(const bytes& message, const bytes& question, bool can) {
  if (const auto reason = vehicles::refusal_of(message); !reason.empty())
    return {{"value", nullptr}, {"problem", reason}};
  switch (message.front()) {
  case 0x41:
    // Several parameters in one question.
    if (question.size() > 2) {
      std::vector<vehicles::reading> readings;
      for (const auto& part : vehicles::separate_answers(message, {question.begin() + 1, question.end()}))
        for (auto& x : vehicles::readings_of(part))
          readings.push_back(std::move(x));
      return decode_readings(readings);
    }
    [[fallthrough]];
  case 0x42:
    // An answer to something else is none.
    if (question.size() > 1 && message.size() > 1 && message[1] != question[1])
      return unknown_value();
    return decode_readings(vehicles::readings_of(message));
  case 0x43:
  case 0x47:
  case 0x4A:
    return decode_codes(message, can);
  case 0x49:
    return decode_information(message);
  default:
    return unknown_value();
  }
}

// `12.4V`, as an adapter says it.
json::object decode_voltage(std::string_view text) {
  const auto end = text.find_first_not_of("0123456789.");
  json::value number;
  if (end == std::string_view::npos || end == 0 || (text[end] | 0x20) != 'v' ||
      overwatch::parse_json(text.substr(0, end), {}, number))
    return unknown_value();
  return {{"value", *overwatch::number_of(number)}, {"unit", "V"}};
}

// `010C`, or `010C1`: the number of units that shall answer may stand behind it.
std::optional<bytes> read_question(std::string digits) {
  if (digits.size() % 2 != 0 && digits.size() > 2)
    digits.pop_back();
  return vehicles::read_hex(digits);
}

json::object decode_hex(const std::string& command, const std::string& answer) {
  const auto asked = bare_digits(command);
  if (asked == "ATRV")
    return decode_voltage(answer);
  const auto question = read_question(asked);
  if (!question)
    return decode_error("\"cmd\" is not an OBD2 request such as \"010C\"");
  const auto lines = lines_of_answer(answer);
  if (lines.empty())
    return unknown_value();
  const auto found = read_messages(lines, *question);
  if (!found)
    return decode_error("\"hex\" is not a response" + (asked.empty() ? "" : " to " + asked) +
                        ": expected bytes such as \"410C1AF8\"");
  auto result = unknown_value();
  for (const auto& message : found->messages) {
    result = decode_message(message, *question, found->can);
    if (!result["value"].is_null())
      break;
  }
  return result;
}

json::object decode_code(std::string text) {
  text = bare_digits(text);
  const bool named = !text.empty() && std::string_view{"PCBU"}.find(text.front()) != std::string_view::npos;
  // `P0301` has a letter for two bits.
  if (named && text.size() == 5 && text[1] >= '0' && text[1] <= '3' && vehicles::read_hex(text.substr(1)))
    return description_of_code(text);
  const auto number = vehicles::read_hex(text);
  if (!number || number->size() != 2)
    return decode_error("\"dtc\" is not a trouble code: expected four digits such as \"0301\"");
  const auto code = static_cast<uint16_t>((*number)[0] << 8 | (*number)[1]);
  return code == 0 ? json::object{{"code", nullptr}, {"description", nullptr}}
                   : description_of_code(vehicles::code_of(code));
}

} // namespace

json::object decode_entry(const json::value& entry) {
  const auto* parts = entry.if_object();
  if (parts == nullptr)
    return decode_error("expected an object such as {\"cmd\": \"010C\", \"hex\": \"410C1AF8\"}");
  if (auto code = entry_digits(*parts, "dtc"))
    return decode_code(std::move(*code));
  const auto answer = entry_digits(*parts, "hex");
  if (!answer)
    return decode_error("the entry needs \"hex\" or \"dtc\"");
  return decode_hex(entry_digits(*parts, "cmd").value_or(""), *answer);
}

} // namespace overwatch::cli
