#include "runtime/tasks/obd2/clearing.hpp"

#include "config/vehicles/vehicle_adapter.hpp"
#include "messages/vehicle.hpp"
#include "runtime/handlers/json_text.hpp"
#include "runtime/tasks/obd2/vehicle_reading.hpp"

#include <algorithm>

namespace overwatch::obd2 {

namespace {

namespace json = boost::json;
using vehicles::connection;

constexpr auto between_steps = std::chrono::seconds{5}; // the adapter is kept for the next one

std::string way_out(const diagnostic_target& target) {
  return target.name.empty() ? "add the vehicle to the configuration and use `overwatch vehicles clear NAME`"
                             : "use `overwatch vehicles clear " + target.name + "`, which creates the required tasks";
}

/// The report of this vehicle that the task depends on; nothing when there is none.
std::optional<json::object> report_before(const attempt_context& ctx, const diagnostic_target& target) {
  for (const auto& parent : ctx.parents()) {
    if (parent.status != task_status::completed || !parent.result)
      continue;
    json::error_code error;
    auto report = json::parse(*parent.result, error);
    if (!error && text_in(report, "connection_status") == vehicles::name_of(connection::connected) &&
        report.get_object().contains("diagnostic_codes") &&
        text_in(report, "adapter_address") == vehicles::normal_adapter(target.address))
      return std::move(report.get_object());
  }
  return std::nullopt;
}

/// Empty, or why it is not known that a person wants it.
std::string fault_of_approval(const attempt_context& ctx) {
  auto task = ctx.node().get_task(ctx.task().id);
  if (!task)
    return "the approval could not be verified (" + describe(task.error()).message + ")";
  const auto& approvals = task->state.approvals;
  auto is_approved =
    std::any_of(approvals.begin(), approvals.end(), [](const auto& x) { return x.gate == clear_codes_gate; });
  return is_approved ? "" : "the task has not been approved at the gate " + std::string{clear_codes_gate};
}

outcome refused(const std::string& why, const diagnostic_target& target) {
  return outcome::failed_for_good("the codes were not cleared: " + why + "; " + way_out(target));
}

} // namespace

outcome clear_codes(const attempt_context& ctx, const diagnostic_options& options, const diagnostic_target& target) {
  const auto& gates = ctx.task().required_gates;
  if (std::find(gates.begin(), gates.end(), clear_codes_gate) == gates.end())
    return refused("the task does not require the gate " + std::string{clear_codes_gate}, target);
  auto before = report_before(ctx, target);
  if (!before)
    return refused("the task does not depend on a completed report of this vehicle", target);
  if (auto fault = fault_of_approval(ctx); !fault.empty())
    return refused(fault, target);

  // Days may have passed since the report, and another vehicle may stand there.
  auto terms = terms_of(ctx, target);
  terms.stay_connected = between_steps;
  auto seen = read_vehicle(ctx, options, target, terms);
  if (seen.state != connection::connected)
    return failed_outcome(seen); // nothing was cleared: another attempt may
  auto vin = text_in(seen.result, "vin");
  auto vin_before = text_in(*before, "vin");
  if (vin.empty() != vin_before.empty())
    return outcome::failed(
      "nothing was cleared: only one of the two reports has a VIN, so this may be a different vehicle");
  if (vin != vin_before)
    return refused("the vehicle differs from the one in the report: its VIN is " + vin, target);

  auto mark = ctx.node().put_key(clearing_key_of(ctx.task().id), target.name, 0);
  if (!mark && mark.error() == ec::conflict)
    return outcome::failed_for_good("an earlier attempt may have cleared the codes, and clearing is never retried "
                                    "automatically: read the vehicle, and submit a new request if codes remain");
  if (!mark)
    return outcome::failed("nothing was cleared, because the attempt could not be recorded: " +
                           describe(mark.error()).message);
  auto how = talk(ctx, *options.adapters, terms, clear_operation{});
  if (how.state == connection::connected) {
    terms.stay_connected = milliseconds{0};
    read_vehicle(ctx, options, target, terms); // what is kept of it has the codes of before
  }
  complete_result(how, target);
  if (how.problem.empty() && how.state == connection::connected)
    return outcome::completed(json_text(how.result));
  auto result = failed_outcome(how);
  result.retryable = false;
  return result;
}

} // namespace overwatch::obd2
