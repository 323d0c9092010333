#include "runtime/vehicles/adapters/elm_route.hpp"

#include "config/text/digits.hpp"
#include "runtime/vehicles/adapters/recording.hpp"

namespace overwatch::vehicles::elm {

namespace {

bool has_long_ids(char protocol) { return protocol == '7' || protocol == '9'; }

// The header that an ELM327 uses until it is given another.
uint32_t broadcast_header(char protocol) {
  if (is_can(protocol))
    return has_long_ids(protocol) ? 0x18DB33F1 : 0x7DF;
  if (protocol == '1')
    return 0x616AF1;
  return protocol <= '3' ? 0x686AF1 : 0xC133F1;
}

} // namespace

std::optional<char> route::protocol_for(const ecu_header& to, char usual) {
  if (to.is_can() != is_can(usual))
    return std::nullopt;
  if (!to.is_can() || to.is_can_29() == has_long_ids(usual))
    return usual;
  return static_cast<char>(to.is_can_29() ? usual + 1 : usual - 1);
}

route::commands route::commands_for(const ecu_header& to, char protocol) {
  const auto request = to ? to.request : broadcast_header(protocol);
  const auto is_long = has_long_ids(protocol);
  commands result;
  result[bus] = std::string{"ATTP"} + protocol; // ATSP would write to the adapter's EEPROM each time
  result[header] = "ATSH" + strings::hex(request & 0xFFFFFF, is_can(protocol) && !is_long ? 3 : 6);
  if (!is_can(protocol))
    return result;
  result[priority] = "ATCP" + strings::hex(is_long ? request >> 24 : 0x18, 2);
  // By itself the adapter receives only emission-related ECUs, and sends flow control frames only to them.
  const auto usual_ids = is_long ? 0x18DAF100U : 0x7E8U;
  const auto usual_mask = is_long ? 0x1FFFFF00U : 0x7F8U;
  const auto response = to.expected_response();
  const auto is_usual = !to || (is_long && response == 0) || (to.response == 0 && (response & usual_mask) == usual_ids);
  auto ids = is_usual ? usual_ids : response;
  auto id_mask = is_usual ? usual_mask : 0x1FFFFFFFU;
  if (!is_usual && !is_long && to.response == 0) // manufacturers pair 11-bit ids in different ways
    ids = id_mask = 0x700;
  const auto digits = is_long ? 8 : 3;
  result[filter] = "ATCF" + strings::hex(ids, digits);
  result[mask] = "ATCM" + strings::hex(is_long ? id_mask : id_mask & 0x7FF, digits);
  result[flow_mode] = is_usual ? "ATFCSM0" : "ATFCSM1";
  if (!is_usual) {
    result[flow_header] = "ATFCSH" + strings::hex(request, digits);
    result[flow_data] = "ATFCSD300000"; // send all frames without pauses
  }
  return result;
}

bool route::set(adapter& by, const ecu_header& to, char usual) {
  if (!sent_) {
    if (!to)
      return true;
    sent_ = commands_for({}, usual);
    (*sent_)[header].clear();
  }
  const auto protocol = to ? *protocol_for(to, usual) : usual;
  const auto wanted = commands_for(to, protocol);
  for (size_t i = 0; i < wanted.size(); ++i) {
    auto& sent = (*sent_)[i];
    if (wanted[i].empty() || wanted[i] == sent)
      continue;
    const auto obeys = by.set(wanted[i]) || (i == bus && by.select(protocol));
    // Clones that lack the filter and flow control commands often work without them.
    if (!obeys && i <= header)
      return false;
    sent = wanted[i];
  }
  if (!to)
    sent_.reset();
  return true;
}

} // namespace overwatch::vehicles::elm
