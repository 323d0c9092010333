#pragma once

#include "messages/inspect_std.hpp"
#include "messages/time.hpp"
#include "runtime/vehicles/protocol/session.hpp"

#include <caf/meta/type_name.hpp>
#include <caf/replies_to.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>
#include <caf/variant.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::vehicles {

template <class Inspector>
Inspector::result_type inspect(Inspector& f, vehicle_memory& x) {
  return f(caf::meta::type_name("vehicle_memory"), x.protocol, x.vin, x.units, x.parameters, x.one_by_one);
}

} // namespace overwatch::vehicles

/// The messages of the OBD2 buses. All are plain, serializable values.
namespace overwatch::obd2 {

/// Time since the bus's machine booted. It advances while the process is stopped and while the machine is suspended.
using boot_time = std::chrono::nanoseconds;

boot_time boot_now();

inline constexpr boot_time no_deadline = boot_time::max();

/// How a request uses its adapter.
struct call_terms {
  std::string adapter;                           ///< a valid address
  std::optional<double> least_volts;             ///< minimum battery voltage; none: no minimum
  milliseconds stay_connected{0};                ///< idle time before the adapter is released; 0: release it at once
  std::optional<vehicles::vehicle_memory> known; ///< what an earlier process learned about the vehicle
  std::vector<std::string> pid_files{};          ///< read for each request, so that edits need no restart
};

/// Reads the full report. The result also has `memory`: what the bus knows about the vehicle.
struct diagnose_operation {};

/// Reads values and `stored_codes`, the number of stored trouble codes. Adds `diagnostic_codes` if they are due or if
/// their number has changed.
struct check_operation {
  std::vector<std::string> values; ///< empty: the common ones
  bool codes_due = true;
  std::optional<double> known_count;
};

/// Reads values repeatedly and reports each reading as progress. The result has the last one as `newest`.
struct watch_operation {
  std::vector<std::string> values; ///< empty: the common ones
  milliseconds every{1'000};
  std::optional<milliseconds> lasting; ///< none: until it is cancelled
};

/// Clears the trouble codes. The caller is responsible for the approval.
struct clear_operation {};

/// Sends read-only commands to the adapter.
struct raw_operation {
  std::vector<std::string> lines;
};

using bus_operation =
  caf::variant<diagnose_operation, check_operation, watch_operation, clear_operation, raw_operation>;

struct bus_progress {
  double percent = 0;
  std::string text;
  std::string values; ///< one reading of a `watch_operation` as a JSON object; otherwise empty
};

using progress_listener = caf::typed_actor<caf::reacts_to<bus_progress>>;

struct bus_request {
  call_terms terms;
  bus_operation operation;
  boot_time deadline = no_deadline; ///< after it, the operation does not start, or stops before its next step
  progress_listener listener;       ///< may be null
};

struct bus_reply {
  vehicles::connection state = vehicles::connection::connected;
  std::string problem; ///< empty on success
  std::string result;  ///< a JSON object; may be empty
};

/// Cancels the sender's requests. A queued one gets its reply at once, a running one when it has stopped.
struct bus_cancel {};

/// Moves the deadline of the sender's requests, unless they are cancelled or past their deadline.
struct bus_renewal {
  boot_time deadline = no_deadline;
};

/// Conversions that keep every number exact. Bytes that are not UTF-8 become U+FFFD.
bus_reply to_reply(const vehicles::session_outcome& x);
vehicles::session_outcome to_outcome(const bus_reply& x);

/// Registers the types of the block below. Call it before the actor system is created.
void add_bus_messages(caf::actor_system_config& config);

template <class Inspector>
Inspector::result_type inspect(Inspector& f, call_terms& x) {
  return f(caf::meta::type_name("call_terms"), x.adapter, x.least_volts, x.stay_connected, x.known, x.pid_files);
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, diagnose_operation&) {
  return f(caf::meta::type_name("diagnose_operation"));
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, check_operation& x) {
  return f(caf::meta::type_name("check_operation"), x.values, x.codes_due, x.known_count);
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, watch_operation& x) {
  return f(caf::meta::type_name("watch_operation"), x.values, x.every, x.lasting);
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, clear_operation&) {
  return f(caf::meta::type_name("clear_operation"));
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, raw_operation& x) {
  return f(caf::meta::type_name("raw_operation"), x.lines);
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, bus_progress& x) {
  return f(caf::meta::type_name("bus_progress"), x.percent, x.text, x.values);
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, bus_request& x) {
  return f(caf::meta::type_name("bus_request"), x.terms, x.operation, x.deadline, x.listener);
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, bus_reply& x) {
  return f(caf::meta::type_name("bus_reply"), x.state, x.problem, x.result);
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, bus_cancel&) {
  return f(caf::meta::type_name("bus_cancel"));
}

template <class Inspector>
Inspector::result_type inspect(Inspector& f, bus_renewal& x) {
  return f(caf::meta::type_name("bus_renewal"), x.deadline);
}

} // namespace overwatch::obd2

/// Append only. The offset leaves the blocks in `messages/type_ids.hpp` and `actors/interfaces/wire.hpp` space to grow.
CAF_BEGIN_TYPE_ID_BLOCK(overwatch_obd2, first_custom_type_id + 1400)
CAF_ADD_TYPE_ID(overwatch_obd2, (overwatch::obd2::bus_request))
CAF_ADD_TYPE_ID(overwatch_obd2, (overwatch::obd2::bus_reply))
CAF_ADD_TYPE_ID(overwatch_obd2, (overwatch::obd2::bus_progress))
CAF_ADD_TYPE_ID(overwatch_obd2, (overwatch::obd2::bus_cancel))
CAF_ADD_TYPE_ID(overwatch_obd2, (overwatch::obd2::bus_renewal))
CAF_END_TYPE_ID_BLOCK(overwatch_obd2)
