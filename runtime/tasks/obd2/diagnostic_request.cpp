#include "runtime/tasks/obd2/diagnostic_request.hpp"

#include "config/text/duration_text.hpp"
#include "config/text/strings.hpp"
#include "config/vehicles/vehicle_adapter.hpp"
#include "runtime/handlers/json_text.hpp"

#include <boost/json.hpp>

#include <array>
#include <cmath>

namespace overwatch::obd2 {

namespace {

namespace json = boost::json;
using std::chrono::milliseconds;

constexpr std::array<std::string_view, 4> action_names{"diagnose", "live", "clear", "raw"};
constexpr size_t most_texts = 100;
constexpr size_t longest_text = 256;
constexpr auto longest = std::chrono::hours{24 * 30};

std::string refuse(std::string_view name, const json::value& value, const std::string& expected) {
  auto text = json_text(value);
  if (text.size() > longest_text)
    text = "too long to show";
  return "payload." + std::string{name} + " is " + text + "; it must be " + expected;
}

std::string read_text(std::string_view name, const json::value& value, std::string& out) {
  const auto* text = value.if_string();
  if (text == nullptr || text->empty())
    return refuse(name, value, "a non-empty string");
  out = {text->data(), text->size()};
  return {};
}

std::string read_texts(std::string_view name, const json::value& value, std::vector<std::string>& out) {
  const auto* list = value.if_array();
  auto expected = "a list of at most " + std::to_string(most_texts) + " strings of at most " +
                  std::to_string(longest_text) + " bytes each";
  if (list == nullptr || list->size() > most_texts)
    return refuse(name, value, expected);
  for (const auto& entry : *list) {
    const auto* text = entry.if_string();
    if (text == nullptr || text->size() > longest_text)
      return refuse(name, value, expected);
    out.emplace_back(text->data(), text->size());
  }
  return {};
}

std::string read_time(std::string_view name, const json::value& value, milliseconds& out) {
  std::optional<milliseconds> time;
  if (const auto* text = value.if_string())
    time = parse_duration({text->data(), text->size()});
  else if (value.is_number())
    if (auto seconds = value.to_number<double>(); seconds >= 0 && seconds < 1e9)
      time = milliseconds{std::llround(seconds * 1'000)};
  if (!time || *time > longest)
    return refuse(name, value, "a number of seconds, or a duration such as \"5m\", of at most 30 days");
  out = *time;
  return {};
}

std::string read_action(const json::value& value, diagnostic_action& out) {
  const auto* text = value.if_string();
  for (size_t i = 0; i < action_names.size(); ++i)
    if (text != nullptr && std::string_view{text->data(), text->size()} == action_names[i]) {
      out = static_cast<diagnostic_action>(i);
      return {};
    }
  return refuse("action", value, "diagnose, live, clear or raw");
}

std::string read_field(std::string_view name, const json::value& value, diagnostic_request& out) {
  if (name == "vehicle")
    return read_text(name, value, out.vehicle);
  if (name == "adapter")
    return read_text(name, value, out.adapter);
  if (name == "action")
    return read_action(value, out.action);
  if (name == "values")
    return read_texts(name, value, out.values);
  if (name == "every")
    return read_time(name, value, out.every);
  if (name == "for")
    return read_time(name, value, out.lasting.emplace());
  if (name == "lines")
    return read_texts(name, value, out.lines);
  out.unknown.emplace_back(name.substr(0, longest_text));
  return {};
}

diagnostic_target target_of(const std::string& name, const vehicle_settings& x) {
  return {name, x.adapter, x.least_volts > 0 ? std::optional{x.least_volts} : std::nullopt, x.pid_files};
}

} // namespace

std::string read_request(std::string_view payload, diagnostic_request& out) {
  json::object object;
  if (auto fault = parse_payload(payload, object); !fault.empty())
    return fault;
  for (const auto& [key, value] : object)
    if (!value.is_null())
      if (auto fault = read_field({key.data(), key.size()}, value, out); !fault.empty())
        return fault;
  if (!out.vehicle.empty() && !out.adapter.empty())
    return "payload.vehicle and payload.adapter are mutually exclusive: send only one";
  if (out.action == diagnostic_action::raw && out.lines.empty())
    return "payload.lines is missing: list the commands to send to the adapter, such as [\"ATRV\", \"0100\"]";
  return {};
}

std::string find_target(const diagnostic_request& x, const std::map<std::string, vehicle_settings>& vehicles,
                        diagnostic_target& out) {
  if (!x.adapter.empty()) {
    if (auto fault = vehicles::fault_of_adapter(x.adapter); !fault.empty())
      return fault;
    out = {{}, x.adapter, std::nullopt};
    for (const auto& [name, one] : vehicles)
      if (vehicles::normal_adapter(one.adapter) == vehicles::normal_adapter(x.adapter))
        out = target_of(name, one);
    if (vehicles::parse_adapter(x.adapter)->protocol != 0) // the task's choice overrides the configured address
      out.address = x.adapter;
    return {};
  }
  auto known = x.vehicle.empty() && vehicles.size() == 1 ? vehicles.begin() : vehicles.find(x.vehicle);
  if (known != vehicles.end()) {
    out = target_of(known->first, known->second);
    return {};
  }
  if (vehicles.empty())
    return (x.vehicle.empty() ? std::string{"the payload names no vehicle, and this node has none configured"}
                              : "this node has no vehicles configured, so it cannot find " + x.vehicle) +
           ": specify an adapter in the payload, as in {\"adapter\": \"tcp:192.168.0.10:35000\"}, or add the vehicle "
           "to the configuration, as in vehicles { van { adapter = \"tcp:192.168.0.10:35000\" } }";
  return (x.vehicle.empty() ? "this node has several vehicles: specify one in the payload, as in {\"vehicle\": \"" +
                                vehicles.begin()->first + "\"}"
                            : "this node has no vehicle named " + x.vehicle) +
         "; it has " + strings::join_keys(vehicles, ", ");
}

} // namespace overwatch::obd2
