#include "runtime/tasks/obd2/vehicle_talk.hpp"

#include "config/vehicles/vehicle_adapter.hpp"
#include "messages/vehicle.hpp"
#include "runtime/handlers/json_text.hpp"
#include "runtime/tasks/obd2/bus_call.hpp"

#include <sys/timerfd.h>

#include <chrono>
#include <utility>

namespace overwatch::obd2 {

namespace {

namespace json = boost::json;
using vehicles::connection;

constexpr milliseconds look{100};
constexpr auto farewell = std::chrono::seconds{8}; // a handler that takes 10 s loses its slot

// When another node may run the task.
boot_time lease_end(const attempt_context& ctx) {
  const auto timer = ctx.lease_fd();
  if (timer < 0)
    return no_deadline;
  const auto now = boot_now(); // first, so that a pause before the next call can only shorten the lease
  itimerspec left{};
  ::timerfd_gettime(timer, &left);
  return now + std::chrono::seconds{left.it_value.tv_sec} + boot_time{left.it_value.tv_nsec};
}

} // namespace

call_terms terms_of(const attempt_context& ctx, const diagnostic_target& target) {
  call_terms result;
  result.adapter = target.address;
  result.least_volts = target.least_volts;
  result.pid_files = target.pid_files;
  if (target.name.empty())
    return result;
  if (auto kept = ctx.node().get_key(report_key_of_vehicle(target.name))) {
    json::error_code error;
    auto value = json::parse(kept->value, error);
    const auto* object = error ? nullptr : value.if_object();
    const auto* memory = object == nullptr ? nullptr : object->if_contains("memory");
    if (memory != nullptr)
      result.known = vehicles::memory_of(*memory);
  }
  return result;
}

vehicles::session_outcome talk(const attempt_context& ctx, buses& adapters, call_terms terms, bus_operation what) {
  auto deadline = lease_end(ctx);
  bus_call call{adapters, {std::move(terms), std::move(what), deadline, {}}, [&ctx](const bus_progress& x) {
                  ctx.progress(x.percent, x.text);
                  if (!x.values.empty())
                    ctx.log(log_level::info, x.text, x.values);
                }};
  while (!ctx.stopping() && boot_now() < deadline) {
    if (auto how = call.wait_for(look))
      return std::move(*how);
    deadline = lease_end(ctx);
    if (deadline != no_deadline)
      call.renew(deadline);
  }
  // Waits for the bus to stop: until then, nobody else may use the vehicle.
  call.cancel();
  return call.wait_for(farewell).value_or(
    vehicles::session_outcome{connection::stopped, "the operation was stopped", {}});
}

outcome failed_outcome(const vehicles::session_outcome& how) {
  // The vehicle answers, and what was asked of it was wrong: it will be the next time.
  auto is_final = how.state == connection::connected;
  return {violation::exception,
          how.problem.empty() ? std::string{vehicles::name_of(how.state)} : how.problem,
          how.result.empty() ? std::string{} : json_text(how.result),
          !is_final,
          {}};
}

void name_target(json::object& result, const diagnostic_target& target) {
  if (!target.name.empty())
    result["vehicle"] = target.name;
  result["adapter_address"] = vehicles::normal_adapter(target.address);
}

void complete_result(vehicles::session_outcome& how, const diagnostic_target& target) {
  name_target(how.result, target);
  how.result["connection_status"] = vehicles::name_of(how.state);
  how.result["timestamp"] = iso_time(now());
  if (!how.problem.empty())
    how.result["problem"] = how.problem;
}

} // namespace overwatch::obd2
