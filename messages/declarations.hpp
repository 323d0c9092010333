#pragma once

#include "messages/access.hpp"
#include "messages/envelope.hpp"
#include "messages/fnv1a.hpp"
#include "messages/resender.hpp"
#include "messages/schedule.hpp"
#include "messages/type_constraints.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What a worker declares with its registration: the constraints of its task types, and the schedules of its app.
namespace overwatch {

/// The entry of its task's context that marks a schedule as an app's. The value is the app's name.
inline constexpr const char* app_context_name = "overwatch.app";

/// Only in the template of an app's schedule that no worker declares any more. It submits nothing.
inline constexpr further_field<timestamp> undeclared_since{261};

inline std::optional<timestamp> undeclared_time_of(const schedule_definition& x) {
  return x.task.spec ? x.task.spec->further.get(undeclared_since) : std::nullopt;
}

/// Whether the schedule submits nothing when a run is due.
inline bool is_suspended(const schedule_definition& x) { return x.paused || undeclared_time_of(x); }

struct worker_declarations {
  std::string app{};                               ///< empty: it has no name
  std::map<std::string, type_constraints> types{}; ///< all that the worker serves
  /// By their full names, which begin with the app's name and a dot. Nothing: it leaves them to other workers.
  std::optional<std::map<std::string, schedule_definition>> schedules{};
  access_limits limits{};                   ///< of the worker's key
  bool worker_role = false;                 ///< that key has only the role `worker`
  std::vector<std::string> refused_types{}; ///< further types that it cannot submit; the gateway sets them
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, worker_declarations& x) {
  return f(x.app, x.types, x.schedules, x.limits, x.worker_role, x.refused_types);
}

/// The `worker_identity::declarations` of a worker that names its app and states no declarations. It keeps the app's
/// schedules itself. For a worker that states them, that member is their digest in hexadecimal digits.
inline std::string mark_of_app_without_declarations(std::string_view app) {
  return 'u' + std::to_string(fnv1a{}.add(app).value());
}

/// Sent for a worker that has just attached. Answered when its constraints bind new tasks in every partition, and its
/// schedules are stored. Fails with `conflict` if one of those exists and is not the app's, and with `unavailable`
/// until every server is upgraded.
struct declare_request {
  static constexpr uint32_t since_protocol = 16;
  static constexpr auto resent_by = resender::both;
  std::string worker; ///< its id, which has the digest of `declared`
  worker_declarations declared{};
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, declare_request& x) {
  return in_envelope(f, {}, x.worker, x.declared);
}

struct declare_reply {};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, declare_reply& /*unused*/) {
  return in_envelope(f, {});
}

} // namespace overwatch
