#include "runtime/vehicles/protocol/memory.hpp"

#include "config/text/digits.hpp"
#include "config/text/json_member.hpp"
#include "runtime/vehicles/protocol/message.hpp"

#include <limits>
#include <optional>

namespace overwatch::vehicles {

namespace {

/// Of the texts in a list, as far as they are numbers that fit.
template <class Number>
std::vector<Number> numbers_in(const boost::json::value& x) {
  std::vector<Number> result;
  if (const auto* list = x.if_array()) {
    for (const auto& entry : *list) {
      const auto* text = entry.if_string();
      const auto number = text != nullptr ? read_hex_number({text->data(), text->size()}) : std::nullopt;
      if (number && *number <= std::numeric_limits<Number>::max())
        result.push_back(static_cast<Number>(*number));
    }
  }
  return result;
}

} // namespace

std::string unit_text(uint32_t address) { return strings::hex(address, 2); }

boost::json::object to_json(const vehicle_memory& x) {
  boost::json::object result;
  if (!x.protocol.empty())
    result["protocol"] = x.protocol;
  if (!x.vin.empty())
    result["vin"] = x.vin;
  if (!x.units.empty()) {
    boost::json::array units;
    for (const auto unit : x.units)
      units.emplace_back(unit_text(unit));
    result["units"] = std::move(units);
  }
  if (!x.parameters.empty()) {
    boost::json::object parameters;
    for (const auto& [unit, ids] : x.parameters) {
      boost::json::array list;
      for (const auto id : ids)
        list.emplace_back(strings::hex(id, 2));
      parameters[unit_text(unit)] = std::move(list);
    }
    result["parameters"] = std::move(parameters);
  }
  if (x.one_by_one)
    result["one_by_one"] = true;
  return result;
}

vehicle_memory memory_of(const boost::json::value& x) {
  vehicle_memory result;
  const auto* document = x.if_object();
  if (document == nullptr)
    return result;
  result.protocol = text_in(*document, "protocol");
  result.vin = text_in(*document, "vin");
  if (const auto* units = document->if_contains("units"))
    result.units = numbers_in<uint32_t>(*units);
  const auto* parameters = document->if_contains("parameters");
  if (const auto* by_unit = parameters != nullptr ? parameters->if_object() : nullptr) {
    for (const auto& entry : *by_unit)
      if (const auto unit = read_hex_number({entry.key().data(), entry.key().size()}))
        result.parameters[*unit] = numbers_in<uint8_t>(entry.value());
  }
  const auto* one_by_one = document->if_contains("one_by_one");
  result.one_by_one = one_by_one != nullptr && one_by_one->is_bool() && one_by_one->get_bool();
  return result;
}

} // namespace overwatch::vehicles
