#pragma once

#include "actors/edge/entry_checks.hpp"
#include "actors/edge/link.hpp"
#include "actors/edge/protocol.hpp"
#include "actors/health/checks/series_keeper.hpp"
#include "actors/interfaces/actors.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>

#include <deque>
#include <map>

namespace overwatch {

/// What the sessions of a server have in common.
struct edge_links {
  caf::actor port;
  partition_gateway_actor router;
  series_keeper_actor history; ///< none: samples are not kept
  uint32_t partitions = 1;
  uint64_t output_limit = default_output_limit;
  milliseconds request_timeout{10'000};
  milliseconds retry{1'000};             ///< of offers and entries
  milliseconds leaderless_limit{20'000}; ///< then a session ends, so that its node tries another server
  std::function<timestamp()> clock = now;
};

/// From the host to a session: at its start, and when something of it changes.
struct edge_briefing {
  edge_terms terms;
  std::shared_ptr<const edge_charter> charter; ///< null at the start: the node gets no work before its first charter
};

/// From a session to its host.
struct edge_disk_state {
  std::string node;
  uint64_t epoch = 0;
  bool is_full = false;
};

struct edge_session_options {
  edge_links links;
  uint64_t connection = 0;
  std::string node;
  uint64_t epoch = 0;
  std::chrono::seconds shift{0}; ///< to add to the times of the node's live messages
  edge_briefing briefing;
  edge_welcome welcome;        ///< sent once the session has taken over the connection
  timestamp remembers_since{}; ///< see `edge_offer`
  caf::actor_addr host{};
};

/// Speaks for one connected edge node, which has logged in: it is the node's pool and snapshotter towards the
/// schedulers, and passes on the node's outbox. Whatever the node says, the session names it as the sender.
///
/// Nothing of it is durable. It ends with its connection, and the node's next session starts from the node's inventory.
/// One request of each kind is in flight at most, so a node cannot fill the mailboxes of the cluster.
class edge_session_state {
public:
  static inline const char* name = "edge_session";

  void set_up(caf::event_based_actor* self, edge_session_options options);

  // From the port and the host.
  void read(const edge_frame& x);
  void brief(const edge_briefing& x);
  void join(const leader_in_sight& x);
  void ask_for_monitors();
  void end(const std::string& reason);

  // From schedulers.
  void hear(assignment_batch& x, const caf::strong_actor_ptr& sender);
  void send(const edge_orders& x);
  void set_deadline(deadline_change x);
  workers_reply workers() const;
  caf::result<restore_reply> restore(const restore_request& x);
  caf::result<later_changes_reply> list_later_changes(const later_changes_request& x);
  caf::result<undo_reply> undo(const undo_request& x);
  caf::result<stored_snapshots> list_snapshots();

  // Timers.
  void tick();
  void deliver();
  void pass_slots();

private:
  using time_point = caf::actor_clock::time_point;
  using attempt_key = std::tuple<task_id, uint64_t, uint32_t>; // and its fencing token

  struct leader {
    scheduler_actor handle; // null: none is in sight
    message_mark heard;
    bool answered = false;
    time_point lost_at; // without a handle: since when
  };

  static attempt_key key_of(const task_id& id, const fencing_token& x) { return {id, x.epoch, x.attempt}; }

  void take_inventory(edge_inventory x);
  void take_slots(std::vector<edge_slots> x);
  milliseconds server_skew() const; // this server's clock minus its steady clock
  void send_charter();
  void offer(partition_id partition, message_mark answers = {});
  void answer_scheduler(partition_id partition, message_mark question);
  void assign(partition_id partition, assignment x);
  void pass_progress(progress_batch x);
  void tick_soon();
  template <class Reply>
  caf::result<Reply> call(snapshot_action action, const task_id& id, edge_orders orders = {});

  // The node's outbox.
  sanitize_terms terms_of(std::chrono::seconds shift) const;
  void deliver_results();
  void deliver_run();
  void deliver_status();
  void deliver_samples();
  void delivered(size_t entries);
  void not_delivered(size_t entries, const caf::error& why);
  void pass_monitors(watch_orders& x);

  caf::event_based_actor* self_ = nullptr;
  edge_session_options options_;
  std::optional<edge_inventory> inventory_; // without `held`
  std::map<attempt_key, edge_attempt> held_;
  std::vector<leader> leaders_; // by partition
  uint64_t offers_ = 0;
  size_t inventories_ = 0;
  bool ticking_ = false;
  time_point renew_at_; // the node has to log in again
  time_point started_at_;
  milliseconds welcomed_with_{0}; // `server_skew` at the login

  std::deque<edge_entry> entries_;            // that are not committed
  std::map<task_id, restore_reply> restored_; // of the outcomes that are being delivered
  size_t progress_in_flight_ = 0;
  uint64_t monitor_version_ = 0;          // that the node has
  uint64_t ordered_ = 0;                  // that the health manager named last
  std::optional<watch_report> resources_; // not passed on yet
  bool asks_for_monitors_ = false;
  bool asks_again_ = false;
  std::map<std::string, std::vector<schedule_slot>> slots_; // not passed on yet, by schedule
  bool passes_slots_ = false;

  std::map<uint64_t, std::function<void(const snapshot_answer&)>> calls_;
  uint64_t last_call_ = 0;
};

caf::behavior edge_session(caf::stateful_actor<edge_session_state>* self, edge_session_options options);

} // namespace overwatch

OVERWATCH_LOCAL_MESSAGE(overwatch::edge_briefing)
OVERWATCH_LOCAL_MESSAGE(overwatch::edge_disk_state)
