#include "config/vehicles/pid_request.hpp"

#include "config/text/digits.hpp"
#include "config/text/glob.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace overwatch::vehicles {

namespace {

constexpr size_t max_request_bytes = 7; // one CAN frame

// In upper case, without spaces and `0x`.
std::string plain_hex_digits(std::string_view text) {
  std::string result;
  for (const unsigned char c : text)
    if (std::isspace(c) == 0)
      result += static_cast<char>(std::toupper(c));
  return result.starts_with("0X") ? result.substr(2) : result;
}

bool are_hex_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789ABCDEF") == std::string_view::npos;
}

bool is_diagnostic_header(const std::string& digits) {
  constexpr std::string_view patterns[] = {"7??",                              // 11-bit CAN
                                           "1?DA??F?", "1?DB??F?", "17FC00??", // 29-bit CAN: ISO 15765-2, Volkswagen
                                           "68??F?",   "6C??F?",   "C4??F?",   "C0??F?",
                                           "C1??F?",   "C2??F?",   "8???F?"}; // J1850 and the K-line
  return are_hex_digits(digits) &&
         std::ranges::any_of(patterns, [&](std::string_view x) { return fits_wildcards(x, digits); });
}

// `7E4` looks like a number to a spreadsheet, which saves it as 7.00E+04 or 70000.
std::string spreadsheet_hint(const std::string& digits) {
  const auto is_number = digits.contains("E+") || fits_wildcards("7*0", digits);
  return is_number ? "; if a spreadsheet turned it into a number, format the column as text" : "";
}

} // namespace

bool is_read_service(uint8_t service) {
  // Values, freeze frames, codes, tests and vehicle information; identification, codes and data of KWP2000 and UDS.
  constexpr std::array<uint8_t, 14> reading{0x01, 0x02, 0x03, 0x05, 0x06, 0x07, 0x09,
                                            0x0A, 0x17, 0x18, 0x19, 0x1A, 0x21, 0x22};
  return std::ranges::find(reading, service) != reading.end();
}

uint32_t ecu_header::expected_response() const {
  if (response != 0)
    return response;
  if (is_can_11())
    return request + 8 <= 0x7FF ? request + 8 : 0;
  if (request >> 8 == 0x17FC00)
    return request | 0x20000;
  if (is_can_29() && (request >> 16 & 0xFF) == 0xDA) // source and target change places
    return (request & 0xFFFF0000) | (request & 0xFF) << 8 | (request >> 8 & 0xFF);
  return 0;
}

std::string parse_pid_request(std::string_view text, std::vector<uint8_t>& out) {
  const auto digits = plain_hex_digits(text);
  if (!are_hex_digits(digits) || digits.size() % 2 != 0 || digits.size() > 2 * max_request_bytes)
    return "write the service and the PID as 1 to 7 hexadecimal bytes of two digits each, such as 220101 or 010C" +
           spreadsheet_hint(digits);
  if (!is_read_service(static_cast<uint8_t>(strings::leading_hex(digits.substr(0, 2)))))
    return "service " + digits.substr(0, 2) +
           " may change the vehicle and is never sent: use 01 to 03, 05 to 07, 09, 0A, 17 to 1A, 21 or 22";
  out.clear();
  for (size_t i = 0; i < digits.size(); i += 2)
    out.push_back(static_cast<uint8_t>(strings::leading_hex(digits.substr(i, 2))));
  return {};
}

std::string parse_ecu_header(std::string_view text, ecu_header& out) {
  out = {};
  const auto colon = text.find(':');
  auto request = plain_hex_digits(text.substr(0, colon));
  if (fits_wildcards("DA????", request) || fits_wildcards("DB????", request))
    request.insert(0, "18"); // an ELM327's default priority
  if (colon == std::string_view::npos &&
      (request.empty() || request == "AUTO" || request == "7DF" || request == "18DB33F1"))
    return {};
  if (!is_diagnostic_header(request))
    return "write a diagnostic address in hexadecimal, such as 7E4 (700 to 7FF), 18DA10F1 or 6C10F1, or leave it "
           "empty" +
           spreadsheet_hint(request);
  out.request = strings::leading_hex(request);
  if (colon == std::string_view::npos)
    return {};
  const auto response = plain_hex_digits(text.substr(colon + 1));
  if (are_hex_digits(response) && response.size() == request.size())
    out.response = strings::leading_hex(response);
  const ecu_header other{out.response, 0};
  if (!other.is_can() || other.is_can_11() != out.is_can_11() || out.response > 0x1FFFFFFF ||
      out.response == out.request)
    return "after `:`, write the CAN id of the response with as many digits as that of the request, as in 79B:7BB";
  return {};
}

} // namespace overwatch::vehicles
