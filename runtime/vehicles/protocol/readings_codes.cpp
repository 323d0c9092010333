#include "runtime/vehicles/protocol/readings.hpp"

#include <algorithm>

/// Codes of faults, as services 03, 07 and 0A tell them.
namespace overwatch::vehicles {

namespace {

/// Whether a message on CAN begins with the count that it should. Some say it as on older buses: three codes in each
/// seven bytes, and zeros for those that there are not.
bool has_count(const bytes& message) {
  if (message.size() < 7 || message.size() % 6 != 1)
    return true;
  const auto end = 2 + size_t{message[1]} * 2;
  return end <= message.size() && (message[1] == 0 || message[end - 1] != 0) &&
         std::all_of(message.begin() + static_cast<std::ptrdiff_t>(end), message.end(),
                     [&](uint8_t x) { return x == message.back(); }); // padding
}

} // namespace

std::string code_of(uint16_t x) {
  constexpr char systems[] = "PCBU";
  constexpr char digits[] = "0123456789ABCDEF";
  return {systems[x >> 14], digits[x >> 12 & 3], digits[x >> 8 & 15], digits[x >> 4 & 15], digits[x & 15]};
}

std::vector<std::string> codes_of(const bytes& message, bool can) {
  if (message.empty() || (message[0] != 0x43 && message[0] != 0x47 && message[0] != 0x4A))
    return {};
  const auto is_counted = can && has_count(message);
  const size_t first = is_counted ? 2 : 1;
  if (message.size() < first)
    return {};
  auto end = message.size();
  if (is_counted)
    end = std::min(end, first + size_t{message[1]} * 2);
  std::vector<std::string> result;
  for (auto i = first; i + 1 < end; i += 2)
    if (const auto code = static_cast<uint16_t>(message[i] << 8 | message[i + 1]); code != 0) // padding
      result.push_back(code_of(code));
  return result;
}

} // namespace overwatch::vehicles
