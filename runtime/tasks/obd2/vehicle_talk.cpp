#include "runtime/tasks/obd2/vehicle_talk.hpp"

#include "config/text/vehicle_adapter.hpp"
#include "messages/vehicle.hpp"
#include "runtime/handlers/json_text.hpp"

#include <fcntl.h>

#include <chrono>
#include <utility>

namespace overwatch::obd2 {

namespace {

namespace json = boost::json;
using std::chrono::steady_clock;
using vehicles::connection;

constexpr milliseconds look{100};
constexpr auto farewell = std::chrono::seconds{8}; // a handler that takes 10 s loses its slot

void pass_on(const attempt_context& ctx, attempt_report& report) {
  auto content = report.take();
  if (content.has_progress)
    ctx.progress(content.percent, std::move(content.message));
  for (auto& line : content.lines)
    ctx.log(line.level, std::move(line.message), std::move(line.data));
}

// The same timer: it is readable when another node may run the task.
owned_fd lease_of(const attempt_context& ctx) {
  auto timer = ctx.lease_fd();
  return owned_fd{timer < 0 ? -1 : ::fcntl(timer, F_DUPFD_CLOEXEC, 0)};
}

} // namespace

call_terms terms_of(const attempt_context& ctx, const diagnostic_target& target) {
  call_terms result;
  result.adapter = target.address;
  result.least_volts = target.least_volts;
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

vehicles::session_outcome talk(const attempt_context& ctx, buses& adapters, call_terms terms, bus_call::work what) {
  auto call = std::make_shared<bus_call>(std::move(terms), std::move(what));
  call->end_with(lease_of(ctx));
  adapters.start(call);
  std::optional<steady_clock::time_point> patience;
  for (;;) {
    auto how = call->wait_for(look);
    pass_on(ctx, call->report());
    if (how)
      return std::move(*how);
    if (!ctx.stopping() && !call->is_stopped())
      continue;
    call->stop();
    if (!patience)
      patience = steady_clock::now() + farewell;
    // Nobody else may talk with the vehicle while this bus does.
    if (!call->has_begun() || steady_clock::now() > *patience)
      return {connection::stopped, "it was stopped", {}};
  }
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
