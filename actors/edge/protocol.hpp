#pragma once

#include "actors/interfaces/edge.hpp"
#include "messages/codec.hpp"
#include "messages/schedule.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What an edge node and a server say to each other. The node sends `edge_hello` and then only `edge_report`; the
/// server sends `edge_welcome` and then only `edge_orders`. Nothing else can be expressed on the connection.
///
/// Each message is in an envelope (`messages/envelope.hpp`), whose length is the frame's. A message grows by fields at
/// its end, and a part that is behind a shared pointer does so too. Other parts never change.
namespace overwatch {

inline constexpr size_t max_hello_bytes = 4 << 10;
inline constexpr size_t max_report_bytes = 4 << 20;   ///< also after decompression
inline constexpr size_t max_orders_bytes = 64 << 20;  ///< likewise
inline constexpr size_t max_edge_attempts = 1'024;    ///< that a node runs at once
inline constexpr size_t max_reported_schedules = 200; ///< in one report

/// The bytes of an envelope with this body, compressed if that pays.
std::string seal(std::string_view body);

/// The body. Fails with `invalid` if it is damaged, larger than `limit`, or needs a newer version.
caf::expected<std::string> unseal(std::string_view envelope, size_t limit);

template <class Message>
caf::expected<Message> read_message(std::string_view envelope, size_t limit) {
  auto body = unseal(envelope, limit);
  if (!body)
    return std::move(body.error());
  Message x;
  if (!decode(*body, x))
    return make_error(ec::invalid, "the message is damaged");
  return x;
}

/// A time that a peer states, limited to 1970 to 2200 so that arithmetic on it cannot overflow.
inline timestamp plausible_time(timestamp x) {
  return std::clamp(x, timestamp{}, timestamp{std::chrono::hours{24 * 365 * 230}});
}

/// What to add to the times of a clock that is behind by `error`: nothing, unless the way there cannot explain it.
inline std::chrono::seconds clock_shift(milliseconds error) {
  constexpr std::chrono::seconds tolerance{10};
  return std::chrono::abs(error) < tolerance ? std::chrono::seconds{0}
                                             : std::chrono::round<std::chrono::seconds>(error);
}

// -- login ---------------------------------------------------------------------

struct edge_credential {
  std::string secret;
  uint64_t generation = 0; ///< 0: the node chose the secret
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_credential& x) {
  return f(x.secret, x.generation);
}

struct edge_hello {
  std::string node;
  edge_credential credential;
  std::string token; ///< the secret of a join token; empty once the node has joined
  std::string version;
  timestamp clock;
  uint64_t dropped = 0;     ///< outbox entries, since the node joined
  uint64_t incarnation = 0; ///< random for each start of the node
  bool returns = false;     ///< a server has admitted this incarnation before
  uint64_t epoch = 0;       ///< of the newest welcome that the node knows of
  bool rejoins = false;     ///< its credential was refused, so it offers the token that it joined with again
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_hello& x) {
  return f(x.node, x.credential, x.token, x.version, x.clock, x.dropped, x.incarnation, x.returns, x.epoch, x.rejoins);
}

struct edge_welcome {
  failure refusal; ///< `invalid`: a person has to act; otherwise another attempt may succeed
  std::string node;
  timestamp clock;
  std::optional<edge_credential> renewed; ///< for the next login
  uint64_t epoch = 0;                     ///< counts the node's logins
  bool removed = false;                   ///< with a refusal: an admin has removed the node
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_welcome& x) {
  return f(x.refusal, x.node, x.clock, x.renewed, x.epoch, x.removed);
}

// -- from the node -------------------------------------------------------------

/// An attempt that the cluster assigned.
struct edge_attempt {
  partition_id partition = 0;
  held_attempt attempt;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_attempt& x) {
  return f(x.partition, x.attempt);
}

/// What the node can do, and every assigned attempt that it runs or whose outcome is in its outbox.
struct edge_inventory {
  std::vector<std::string> task_types;
  std::vector<std::string> hooked_types; ///< whose handlers capture a snapshot themselves
  uint32_t slots = 0;
  double cpus = 0;
  uint64_t memory_mb = 0;
  std::vector<edge_attempt> held{};
  bool lists_later_changes = false; ///< it knows `snapshot_action::list_later_changes`
  bool records_paths = false;       ///< it knows `snapshot_action::undo`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_inventory& x) {
  return f(x.task_types, x.hooked_types, x.slots, x.cpus, x.memory_mb, x.held, x.lists_later_changes, x.records_paths);
}

/// Output of assigned attempts of one partition, or the outcome of one.
struct edge_result {
  partition_id partition = 0;
  output_batch output{};
  std::optional<restore_reply> restored{}; ///< the node has already rolled back the files of the failed attempt
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_result& x) {
  return f(x.partition, x.output, x.restored);
}

enum class edge_entry_kind : uint8_t {
  result,  ///< an `edge_result`
  run,     ///< an `edge_run_request`
  status,  ///< an `edge_status_change`
  samples, ///< see `edge_samples.hpp`
};

/// An entry of the node's outbox. Delivering it twice has the effect of delivering it once.
struct edge_entry {
  edge_entry_kind kind = edge_entry_kind::result;
  std::string body;
  std::chrono::seconds shift{0}; ///< to add to its times, because the node's clock was wrong
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_entry& x) {
  return f(x.kind, x.body, x.shift);
}

enum class snapshot_action : uint8_t {
  restore,
  list,
  ping, ///< answered at once: the scheduler of `edge_orders::partition` has the node's offer
  list_later_changes,
  undo, ///< its request is in `edge_orders::undo`
};

/// A request to the node's snapshotter.
struct snapshot_call {
  uint64_t number = 0;
  snapshot_action action = snapshot_action::list;
  task_id id;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, snapshot_call& x) {
  return f(x.number, x.action, x.id);
}

struct snapshot_answer {
  uint64_t number = 0;
  failure error;
  std::string body; ///< a `restore_reply`, `stored_snapshots`, `later_changes_reply` or `undo_reply`
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, snapshot_answer& x) {
  return f(x.number, x.error, x.body);
}

struct edge_report {
  std::shared_ptr<const edge_inventory> inventory; ///< in the first report, and when the node stops taking work
  std::vector<edge_entry> entries;                 ///< the next ones are sent only after these are acknowledged
  progress_batch progress;
  std::optional<uint64_t> monitor_version; ///< of the node's monitors; asks for newer ones
  std::optional<watch_report> resources;   ///< as they are now; only with `monitor_version`
  std::vector<snapshot_answer> answers;
  std::vector<edge_slots> slots; ///< of schedules that have left out a run; at most `max_reported_schedules`
  std::optional<bool> disk_full; ///< after the login, and when it changes
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_report& x) {
  return f(x.inventory, x.entries, x.progress, x.monitor_version, x.resources, x.answers, x.slots, x.disk_full);
}

// -- from the server -----------------------------------------------------------

/// What the node keeps while it is offline, besides its monitors.
struct edge_charter {
  std::chrono::seconds offline{0};
  std::vector<std::string> addresses;      ///< of all servers
  std::vector<schedule_record> schedules;  ///< that it fires itself; without their history
  bool held = false;                       ///< dispatch is paused or the node is drained, so its own tasks wait
  std::vector<std::string> paused_types{}; ///< its own tasks of these types wait
  std::optional<timestamp> stop_at{};      ///< the limit of a drain, on the cluster's clock
  bool removed = false;                    ///< it ends all of its work
  bool knows_full_disk = false; ///< the cluster has recorded it, so the node may run attempts without storing them
  bool cancels = false;         ///< the pause also cancels its own running tasks
  std::vector<std::string> paused_tenants{}; ///< sorted; its own tasks with these fairness keys wait

  /// True if the node does not start such a task for its schedules and repairs.
  bool holds_back(const task_spec& x) const {
    return held || removed || std::ranges::find(paused_types, x.task_type) != paused_types.end() ||
           std::ranges::binary_search(paused_tenants, x.fairness_key);
  }
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_charter& x) {
  return f(x.offline, x.addresses, x.schedules, x.held, x.paused_types, x.stop_at, x.removed, x.knows_full_disk,
           x.cancels, x.paused_tenants);
}

struct edge_orders {
  bool acknowledged = false;  ///< the entries of the last report are committed
  partition_id partition = 0; ///< of `attempts` and of a ping
  std::vector<assignment> attempts;
  std::vector<stop_attempt> stops;
  std::vector<deadline_change> deadlines;
  std::shared_ptr<const edge_charter> charter; ///< after the login, and when it changes
  std::shared_ptr<const watch_orders> monitors;
  std::vector<snapshot_call> calls;
  std::vector<release_snapshot> releases;
  std::shared_ptr<const undo_request> undo; ///< of the only call
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, edge_orders& x) {
  return f(x.acknowledged, x.partition, x.attempts, x.stops, x.deadlines, x.charter, x.monitors, x.calls, x.releases,
           x.undo);
}

} // namespace overwatch
