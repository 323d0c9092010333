#pragma once

#include "messages/resender.hpp"
#include "messages/access.hpp"
#include "messages/error_code.hpp"
#include "messages/inspect_std.hpp"
#include "messages/requests.hpp"
#include "messages/task.hpp"

#include <caf/actor_control_block.hpp>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

/// Attached workers: programs outside the nodes that execute tasks. One registers with the task types that it serves,
/// claims attempts, says with heartbeats that it lives and how they go on, and finishes each with one outcome.
///
/// Requests go to the node named in the worker's id while it is reachable; otherwise the node that received them
/// handles them. An attempt belongs to whoever has its fencing token, so it outlives that node and the registration. An
/// unknown id is `not_found`: register again, and keep listing the running attempts until a response stops them.
namespace overwatch {

namespace worker_limits {
inline constexpr size_t name_bytes = 128;
inline constexpr size_t address_bytes = 256;
inline constexpr size_t host_bytes = 128;
inline constexpr size_t version_bytes = 64;
inline constexpr size_t id_bytes = 1'536; ///< with name, host and version, and the proof of its access key
inline constexpr size_t task_types = 1'000;
inline constexpr size_t subsystems = 64;
inline constexpr uint32_t slots = 10'000;   ///< of one task type, and the maximum concurrency
inline constexpr uint32_t claim = 1'000;    ///< attempts that one claim gets
inline constexpr milliseconds wait{60'000}; ///< of a claim
inline constexpr size_t attempts = 10'000;  ///< that one heartbeat or finish names
inline constexpr size_t lines = 10'000;     ///< of one attempt in one heartbeat or finish; older ones are dropped
inline constexpr milliseconds min_lease{1'000};
inline constexpr milliseconds max_lease{3'600'000};
inline constexpr milliseconds retry_after = task_limits::max_timeout;
inline constexpr milliseconds stop_grace{10'000}; ///< after a stop request, until the task proceeds without the attempt
inline constexpr uint32_t prefetch = 1'000;       ///< attempts of one task type that a worker claims beyond its slots
inline constexpr milliseconds prefetch_wait{2'000}; ///< a prefetched attempt begins within this time, or is released
} // namespace worker_limits

/// Whether two concurrent attempts would do harm: the task has an exclusive name other than that of its schedule, a
/// concurrency key or a snapshot scope.
bool must_not_run_twice(const task_spec& x);

/// Whether a worker may claim this attempt before it has a free slot. That holds only for the first attempt of a task
/// without an exclusive name, concurrency key, rate, gate or snapshot. `attempt` counts from 1.
bool may_prefetch(const task_spec& x, uint32_t attempt);

/// Whether the task types and the subsystem of an access key permit the task.
bool permits_task(const access_limits& limits, const task_spec& x);

struct served_type {
  std::string task_type; ///< 1 to 64 characters of [a-z0-9_.-]
  uint32_t slots = 1;    ///< attempts that it runs at once, 1 to 10,000
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, served_type& x) {
  return f(x.task_type, x.slots);
}

/// Attaches a worker. A type that was never served becomes known, for good, before this is answered. Attempts come only
/// to a claim, so a registration whose answer got lost costs nothing but its lease. `invalid` names the field that is
/// wrong; `overloaded`: as many workers are attached as the node takes (`workers.max`).
struct register_worker_request {
  std::string name;               ///< for people, 1 to 128 bytes
  std::vector<served_type> types; ///< 1 to 64, each type once
  std::string address;            ///< where it runs, for people: host and process, at most 256 bytes
  caf::strong_actor_ptr program;  ///< of a CAF program: when it is gone, the lease is cut short; null over HTTP
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, register_worker_request& x) {
  return f(x.name, x.types, x.address, x.program);
}

/// Likewise, for a worker that takes only tasks of some subsystems. Nodes know it since protocol 3.
struct register_for_subsystems_request {
  register_worker_request worker;
  std::vector<std::string> subsystems; ///< at most 64, as tasks name them; none: it takes all
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, register_for_subsystems_request& x) {
  return f(x.worker, x.subsystems);
}

/// What a worker has of its own, in place of its node's.
struct worker_capacity {
  std::map<std::string, std::string> labels{}; ///< for `placement`, at most 64; empty: the node's
  std::optional<uint32_t> memory_mb{};         ///< MiB; if set, it also has its own CPU and I/O shares
  /// Attempts of all its task types that it runs at once; 0: no bound. It is not serialized, and `empty` ignores it.
  uint32_t concurrency = 0;

  bool empty() const { return labels.empty() && !memory_mb; }
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, worker_capacity& x) {
  return f(x.labels, x.memory_mb);
}

/// A registration with the worker's own lease, labels or resources.
struct attach_request {
  register_for_subsystems_request registration;
  milliseconds lease{0}; ///< 1 s to 1 h; 0: the node's `workers.lease`
  worker_capacity capacity{};
  uint32_t prefetch = 0; ///< 0 to 1,000. Only for HTTP workers: it is not serialized, so it stays within the node.
  std::string key_tag{}; ///< identifies the access key of an HTTP worker, in hexadecimal digits; not serialized either
  std::string host{};    ///< of an HTTP worker, at most 128 bytes; not serialized. See `worker_identity.hpp`.
  std::string version{}; ///< likewise; empty: it has none
  std::string declarations{}; ///< likewise
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, attach_request& x) {
  return f(x.registration, x.lease, x.capacity);
}

struct worker_registration {
  std::string worker;    ///< its id: `<node>:<random>`, and the suffix of `failover_terms`
  milliseconds lease{0}; ///< how long it may say nothing; send a heartbeat every third of it
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, worker_registration& x) {
  return f(x.worker, x.lease);
}

/// The node in the id of a worker; empty when it is no such id.
std::string node_of_worker(const std::string& worker);

/// What other nodes need to know to serve a worker. It is a suffix of the worker's id, which the Raft log records with
/// the start of each attempt.
struct failover_terms {
  milliseconds lease{0};
  bool restricted = false; ///< only its registration records its subsystems, labels, resources or concurrency
};
std::string id_suffix_of(const failover_terms& x);

/// Nothing for a worker that ends with its node, for one registered before protocol 6, and for any other string.
std::optional<failover_terms> failover_terms_of(std::string_view worker);

/// How many attempts of each task type the worker with this id may claim beyond its slots; 0 for any other string.
uint32_t prefetch_of(std::string_view worker);

/// The part of a worker's id that `prefetch_of` reads. It follows the node's name and the colon.
std::string prefetch_marker(uint32_t prefetch);

/// The `attach_request::key_tag` of the worker with this id; empty for one without an access key. Nothing for a worker
/// that registered before protocol 11.
std::optional<std::string> key_tag_of(std::string_view worker);

/// The part of a worker's id that `key_tag_of` reads. It follows the random part.
std::string key_marker(const std::string& key_tag);

/// What became of a task that another one depends on.
struct parent_result {
  std::string name; ///< of the task
  task_id id;
  task_status status = task_status::completed;
  std::shared_ptr<const std::string> result; ///< JSON as text, or null
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, parent_result& x) {
  return f(x.name, x.id, x.status, x.result);
}

/// Asks for attempts of one type. Answered as soon as there is one, or something to stop, and after `wait` at the
/// latest: then with an empty list. The wait ends before the lease does, so a worker that only claims stays attached;
/// and it is 200 ms at least, because a task is started for a claim only.
struct claim_request {
  std::string worker;
  std::string task_type; ///< empty: the only one that it serves
  uint32_t limit = 1;    ///< 1 to 1000; together with what it runs, never more than its slots
  milliseconds wait{0};  ///< 0 to 60 s
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, claim_request& x) {
  return f(x.worker, x.task_type, x.limit, x.wait);
}

/// From here on the attempt is the worker's: it has a lease, which heartbeats that name it extend.
struct claimed_attempt {
  submission task;
  fencing_token fence;   ///< names it, together with the task's id
  milliseconds limit{0}; ///< how long it may take: its timeout, or what its deadline leaves
  std::vector<parent_result> parents;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, claimed_attempt& x) {
  return f(x.task, x.fence, x.limit, x.parents);
}

enum class stop_reason : uint8_t {
  cancelled, ///< somebody cancelled the task
  timeout,
  deadline,
  shutdown, ///< its node stops: the task goes back to the queue
  stale     ///< it is not this worker's any more; its outcome is not wanted
};
inline constexpr std::array<std::string_view, 5> stop_reason_names{"cancelled", "timeout", "deadline", "shutdown",
                                                                   "stale"};
inline std::string_view name_of(stop_reason x) { return stop_reason_names[static_cast<size_t>(x)]; }

/// This attempt must stop. It is said again until the attempt is finished. After 10 s it is fenced off, unless it has
/// an exclusive name, its stop is a cancel or a time limit, and heartbeats still list it.
struct attempt_stop {
  task_id id;
  fencing_token fence;
  stop_reason reason = stop_reason::cancelled;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, attempt_stop& x) {
  return f(x.id, x.fence, x.reason);
}

struct claim_reply {
  std::vector<claimed_attempt> attempts;
  std::vector<attempt_stop> stops;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, claim_reply& x) {
  return f(x.attempts, x.stops);
}

/// That an attempt goes on, and how far it is.
struct attempt_beat {
  task_id id;
  fencing_token fence;
  std::optional<double> percent; ///< 0 to 100 (clamped); none: as before
  std::string message;           ///< beside `percent`
  std::vector<log_entry> lines;  ///< time, level, message and data count
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, attempt_beat& x) {
  return f(x.id, x.fence, x.percent, x.message, x.lines);
}

/// Extends the lease of the worker and of the attempts that it names. An attempt that is not named for as long as a
/// lease is lost.
struct heartbeat_request {
  static constexpr auto resent_by = resender::client;
  std::string worker;
  std::vector<attempt_beat> attempts; ///< at most 10,000
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, heartbeat_request& x) {
  return f(x.worker, x.attempts);
}

struct heartbeat_reply {
  milliseconds lease{0};
  std::vector<attempt_stop> stops;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, heartbeat_reply& x) {
  return f(x.lease, x.stops);
}

/// How an attempt ended.
struct finished_attempt {
  task_id id;
  fencing_token fence;
  bool completed = true;
  std::string result;                     ///< JSON as text, at most 1 MiB; may be empty
  std::string message;                    ///< of a failure: a sentence
  bool retryable = true;                  ///< of a failure: false: it will not go away by itself
  std::chrono::microseconds execution{0}; ///< as the worker measured it; 0: the node takes the time since the claim
  std::vector<log_entry> lines;           ///< last ones
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, finished_attempt& x) {
  return f(x.id, x.fence, x.completed, x.result, x.message, x.retryable, x.execution, x.lines);
}

/// Ends attempts. Answered when the fate of all is known. Send it again when there is no answer, also after a new
/// registration: an outcome counts once.
struct finish_request {
  static constexpr auto resent_by = resender::client;
  std::string worker;
  std::vector<finished_attempt> attempts; ///< at most 10,000
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, finish_request& x) {
  return f(x.worker, x.attempts);
}

/// No error: this outcome is durable. `conflict`: the attempt had ended otherwise before (its lease, a timeout, a
/// cancel): the outcome is not wanted. `unavailable`: not known yet, send it again.
struct finish_receipt {
  task_id id;
  fencing_token fence;
  failure error;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, finish_receipt& x) {
  return f(x.id, x.fence, x.error);
}

struct finish_reply {
  std::vector<finish_receipt> receipts; ///< in the order of the request
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, finish_reply& x) {
  return f(x.receipts);
}

/// An outcome, with what should happen next.
struct worker_outcome {
  finished_attempt how;
  bool released = false; ///< the task returns to the queue, and the attempt counts as neither failure nor loss
  std::optional<milliseconds> retry_after{}; ///< of a failure: replaces the backoff; clamped to 0 to 30 days
  /// The handler's last progress, as in `attempt_beat`. Between processes it travels in `sync_request::running`.
  std::optional<double> percent{};
  std::string progress_message{};
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, worker_outcome& x) {
  return f(x.how, x.released, x.retry_after);
}

/// A heartbeat, a finish and claims in one request. The outcomes and the starts in the freed slots commit as one log
/// entry. Returns when all outcomes are resolved and, if there are claims, one of them is served or `wait` has passed.
///
/// After an error no outcome or claim was processed. `not_found` and `conflict` occur only with claims: register again.
/// `unavailable`: this node cannot renew the leases; try another one.
struct sync_request {
  std::string worker;
  std::vector<worker_outcome> outcomes{};   ///< at most 10,000
  std::vector<attempt_beat> running{};      ///< at most 10,000; only these are renewed
  std::map<std::string, uint32_t> claims{}; ///< task type, and 1 to 1,000 attempts
  milliseconds wait{0};                     ///< 0 to 60 s
  bool withdraw = false;                    ///< first ends the worker's waiting claims
  access_limits limits{};                   ///< of the caller; attempts outside them count as someone else's
  bool takes_poisoned = false; ///< asks for `sync_reply::poisoned`; not serialized, so it stays within the node
};

/// The released layout of an outcome has no progress, so that is sent as a heartbeat of the same attempt.
std::vector<attempt_beat> beats_with_last_progress(const sync_request& x);
void move_last_progress_to_outcomes(sync_request& x);

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, sync_request& x) {
  if constexpr (Inspector::writes_state) {
    auto result = f(x.worker, x.outcomes, x.running, x.claims, x.wait, x.withdraw, x.limits);
    move_last_progress_to_outcomes(x);
    return result;
  } else {
    auto running = beats_with_last_progress(x);
    return f(x.worker, x.outcomes, running, x.claims, x.wait, x.withdraw, x.limits);
  }
}

/// A task that has failed or is held as `poison`. Its worker did not live to log that.
struct poisoned_task {
  task_id id;
  std::string name;
  std::string task_type;
  uint32_t attempt = 0;
  std::string message;
};

struct sync_reply {
  milliseconds lease{0};
  std::vector<finish_receipt> receipts{}; ///< in the order of `outcomes`
  std::vector<claimed_attempt> attempts{};
  std::vector<attempt_stop> stops{};
  std::vector<poisoned_task> poisoned{}; ///< only with claims; each goes to one worker of its type; not serialized
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, sync_reply& x) {
  return f(x.lease, x.receipts, x.attempts, x.stops);
}

/// The worker takes nothing new. What it claimed may finish under the same rules; then it is forgotten.
struct leave_request {
  static constexpr auto resent_by = resender::client;
  std::string worker;
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, leave_request& x) {
  return f(x.worker);
}

struct leave_reply {
  uint32_t running = 0; ///< attempts that it still has
};
template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, leave_reply& x) {
  return f(x.running);
}

} // namespace overwatch
