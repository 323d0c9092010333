#include "runtime/tasks/obd2/diagnostic.hpp"

#include "messages/vehicle.hpp"
#include "runtime/handlers/json_text.hpp"
#include "runtime/tasks/obd2/clearing.hpp"
#include "runtime/tasks/obd2/diagnostic_request.hpp"
#include "runtime/tasks/obd2/vehicle_reading.hpp"

#include <utility>

namespace overwatch::obd2 {

namespace {

namespace json = boost::json;
using vehicles::connection;
using vehicles::session_outcome;

void tell_codes(const attempt_context& ctx, const json::object& report) {
  for (const auto& [key, kind] : {std::pair{"diagnostic_codes", "stored"}, std::pair{"pending_codes", "pending"}}) {
    const auto* codes = report.if_contains(key);
    if (codes == nullptr || !codes->is_array())
      continue;
    for (const auto& x : codes->get_array())
      if (auto code = text_in(x, "code"); !code.empty()) {
        auto meaning = text_in(x, "description");
        ctx.log(log_level::warning, std::string{kind} + ' ' + code + (meaning.empty() ? "" : ": " + meaning));
      }
  }
}

outcome diagnose(const attempt_context& ctx, const diagnostic_options& options, const diagnostic_target& target) {
  auto how = read_vehicle(ctx, options, target, terms_of(ctx, target));
  // That the ignition is off is what somebody wanted to know.
  if (how.state == connection::no_adapter || how.state == connection::lost || how.state == connection::stopped)
    return failed_outcome(how);
  if (how.state == connection::connected)
    tell_codes(ctx, how.result);
  else
    ctx.log(log_level::warning, how.problem);
  return outcome::completed(json_text(how.result));
}

/// Of what has no report to tell: a vehicle that does not answer is a failure.
outcome other_outcome(session_outcome how, const diagnostic_target& target) {
  // What was asked for is wrong, and perhaps nobody has asked the vehicle anything.
  if (how.state == connection::connected && !how.problem.empty() && how.result.empty())
    return outcome::failed_for_good(how.problem);
  complete_result(how, target);
  return how.problem.empty() && how.state == connection::connected ? outcome::completed(json_text(how.result))
                                                                   : failed_outcome(how);
}

} // namespace

outcome run_diagnostic(const attempt_context& ctx, const diagnostic_options& options) {
  diagnostic_request request;
  if (auto fault = read_request(ctx.payload(), request); !fault.empty())
    return outcome::failed_for_good(fault);
  diagnostic_target target;
  if (auto fault = find_target(request, options.vehicles, target); !fault.empty())
    return outcome::failed_for_good(fault);
  for (const auto& name : request.unknown)
    ctx.log(log_level::warning, "payload." + name + " is ignored: this task type has no such field");
  switch (request.action) {
  case diagnostic_action::diagnose:
    return diagnose(ctx, options, target);
  case diagnostic_action::live:
    return other_outcome(talk(ctx, *options.adapters, terms_of(ctx, target),
                              watch_operation{request.values, request.every, request.lasting}),
                         target);
  case diagnostic_action::clear:
    return clear_codes(ctx, options, target);
  case diagnostic_action::raw:
    return other_outcome(talk(ctx, *options.adapters, terms_of(ctx, target), raw_operation{request.lines}), target);
  }
  return outcome::failed_for_good("payload.action is unknown");
}

void add_diagnostic_handler(handler_registry& registry, diagnostic_options options) {
  registry.add(
    std::string{vehicle_task_type},
    [options = std::move(options)](const attempt_context& ctx) { return run_diagnostic(ctx, options); },
    {"Reads trouble codes, live data and readiness monitors over OBD2. Clears trouble codes after approval."});
}

} // namespace overwatch::obd2
