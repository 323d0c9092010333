#pragma once

#include "messages/resender.hpp"
#include "messages/consistency.hpp"
#include "messages/envelope.hpp"
#include "messages/inspect_std.hpp"
#include "messages/task.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

/// Deploying attached workers: their versions, the tasks that are pinned to them, retiring and draining.
namespace overwatch {

/// The task runs only on workers of this version. Only the state machine sets it.
inline constexpr further_field<std::string> pinned_version{230};

/// The running attempt has stored a step with `step_write::pins`, so its end pins the task.
inline constexpr further_field<bool> pin_is_due{231};

/// Only in the spec that an attempt gets: its worker has a version, and all servers accept `step_write::pins`.
inline constexpr further_field<bool> accepts_pins{232};

/// Of a completed child: its last pin. Its rollback gets it back if the parent is pinned to the same version.
inline constexpr further_field<std::string> completed_on_version{264};

/// Of retired versions, and of drained names. Beyond it, the oldest entry without an attached worker is dropped.
inline constexpr size_t max_worker_exclusions = 1'000;

/// Lets any worker run an unfinished task. The reply is the task. It is idempotent, but the next attempt that stores a
/// step may pin the task again. Fails with `conflict` if the task has ended and has no pin.
struct unpin_request {
  static constexpr auto resent_by = resender::both;
  task_id id;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, unpin_request& x) {
  return in_envelope(f, {}, x.id);
}

/// Lists the versions that have a worker, a running attempt or a pinned task, or that are retired. It reads no tasks.
struct worker_versions_request {
  static constexpr bool only_reads = true;
  consistency level = consistency::current; ///< `local` omits `workers` and `task_types`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, worker_versions_request& x) {
  return in_envelope(f, {}, x.level);
}

struct version_usage {
  uint64_t workers = 0;               ///< attached ones
  uint64_t running = 0;               ///< attempts on them
  uint64_t pinned = 0;                ///< unfinished tasks and rollbacks, running or not
  std::set<std::string> task_types{}; ///< that its workers serve
  std::set<std::string> retired_types{};
  std::optional<timestamp> retired_at{};
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, version_usage& x) {
  return in_envelope(f, {}, x.workers, x.running, x.pinned, x.task_types, x.retired_types, x.retired_at);
}

struct worker_versions_reply {
  std::map<std::string, version_usage> versions{};
  std::set<std::string> drained_workers{};                   ///< their names
  std::map<std::string, std::set<std::string>> probations{}; ///< task types, by worker id; not with `local`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, worker_versions_reply& x) {
  return in_envelope(f, {2, 1}, x.versions, x.drained_workers, x.probations);
}

/// Retires a version for those of its task types that other versions, or workers without one, serve now in all
/// of its subsystems. For these
/// types its workers then get only the tasks that are pinned to it. Repeating the request adds types and removes none.
/// Fails with `not_found` if the version has no attached worker and is not retired.
struct retire_version_request {
  static constexpr auto resent_by = resender::both;
  std::string version;
  bool retired = true; ///< false: restores it for all types
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, retire_version_request& x) {
  return in_envelope(f, {}, x.version, x.retired);
}

struct retire_version_reply {
  std::set<std::string> retired_types{};
  std::set<std::string> kept_types{}; ///< the other types of its workers
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, retire_version_reply& x) {
  return in_envelope(f, {}, x.retired_types, x.kept_types);
}

/// The attached workers with this name get no new attempts, also after they restart. Running attempts finish. Fails
/// with `not_found` if no attached worker has the name and it is not drained.
struct drain_worker_request {
  static constexpr auto resent_by = resender::both;
  std::string name;
  bool drained = true; ///< false: resumes them
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, drain_worker_request& x) {
  return in_envelope(f, {}, x.name, x.drained);
}

struct drain_worker_reply {
  uint64_t workers = 0; ///< that are attached with this name
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, drain_worker_reply& x) {
  return in_envelope(f, {}, x.workers);
}

} // namespace overwatch
