#include "runtime/tasks/obd2/vehicle_reading.hpp"

#include "messages/vehicle.hpp"
#include "runtime/handlers/json_text.hpp"

#include <array>
#include <utility>

namespace overwatch::obd2 {

namespace {

namespace json = boost::json;
using vehicles::connection;

// Of a vehicle that did not answer.
constexpr std::array<std::string_view, 4> silent_report{"connection_status", "timestamp", "battery_voltage", "problem"};

json::object kept_of(const attempt_context& ctx, const std::string& vehicle) {
  auto key = ctx.node().get_key(report_key_of_vehicle(vehicle));
  if (!key)
    return {};
  json::error_code error;
  auto value = json::parse(key->value, error);
  return !error && value.is_object() ? std::move(value.get_object()) : json::object{};
}

/// For whoever asks what the vehicle is like later, and for the next conversation.
void keep(const attempt_context& ctx, const diagnostic_options& options, const diagnostic_target& target,
          const vehicles::session_outcome& how, json::value memory) {
  if (target.name.empty() || how.state == connection::stopped)
    return;
  json::object kept;
  if (how.state == connection::connected) {
    kept = {{"task", to_string(ctx.task().id)}, {"report", how.result}, {"memory", std::move(memory)}};
  } else {
    kept = kept_of(ctx, target.name);
    auto& newest = kept["newest"].emplace_object();
    for (auto name : silent_report)
      if (const auto* value = how.result.if_contains({name.data(), name.size()}))
        newest[{name.data(), name.size()}] = *value;
  }
  kept["vehicle"] = target.name;
  kept["node"] = options.node;
  kept["adapter"] = target.address;
  kept["description"] = options.vehicles.at(target.name).description;
  if (auto stored = ctx.node().put_key(report_key_of_vehicle(target.name), json_text(kept)); !stored)
    ctx.log(log_level::warning, "could not store the vehicle's latest report: " + describe(stored.error()).message);
}

} // namespace

vehicles::session_outcome read_vehicle(const attempt_context& ctx, const diagnostic_options& options,
                                       const diagnostic_target& target, call_terms terms) {
  auto how = talk(ctx, *options.adapters, std::move(terms), diagnose_operation{});
  json::value memory;
  if (auto* learned = how.result.if_contains("memory"))
    memory = std::move(*learned);
  how.result.erase("memory");
  name_target(how.result, target);
  keep(ctx, options, target, how, std::move(memory));
  return how;
}

} // namespace overwatch::obd2
