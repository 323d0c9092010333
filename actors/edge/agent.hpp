#pragma once

#include "actors/edge/agent_options.hpp"
#include "actors/edge/attempt_book.hpp"
#include "actors/edge/identity.hpp"
#include "actors/edge/link.hpp"
#include "actors/edge/local_monitors.hpp"
#include "actors/edge/local_schedules.hpp"
#include "actors/health/checks/series_keeper.hpp"
#include "actors/interfaces/actors.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace overwatch {

/// The center of an edge node. To its pools it is the scheduler, and to its watcher the health manager and the series
/// keeper, whether a server is reachable or not. It keeps one connection to any server, and sends its outbox there.
///
/// A task starts, and an entry is sent, only after the commit, unless the disk is full; see `needs`. The agent blocks
/// on its store, so it needs a thread of its own. It exits normally when it is drained, and when its token gives the
/// node another name: its owner then starts everything again with the stored identity.
class edge_agent_state {
public:
  static inline const char* name = "edge_agent";

  void set_up(caf::event_based_actor* self, edge_agent_options options);

  // From pools and the watcher.
  void greet_pool(const pool_offer& x);
  void grant(const lease_request& x);
  void take(output_batch x);
  void pass_progress(progress_batch& x);
  watch_orders hear(const watch_report& x);
  void add_samples(series_batch& x);

  // From the port.
  void read(const edge_frame& x);
  void hang_up(const edge_hangup& x);

  /// After a reload of the configuration.
  void set_capacity(const node_capacity& x);

  caf::result<drain_reply> drain(const drain_request& x);
  void tick(uint64_t generation);
  void dial();

private:
  using time_point = caf::actor_clock::time_point;

  /// What an action waits for while the disk is full.
  enum class needs : uint8_t {
    disk,    // a restart must not forget it
    consent, // the cluster has to know that a restart may forget it
    nothing,
  };
  static needs needs_of(const attempt_book::record& x);
  void after_commit(needs what, std::function<void()> action);

  // Attempts.
  milliseconds own_skew() const; // this node's clock minus its uptime
  outbox_entry stamp(edge_entry x) const;
  edge_effects effects() const;
  void apply(edge_effects x);
  void tell_pool(const std::string& task_type, assignment_batch x);
  void start(assignment x);
  void stop(const stop_attempt& x);
  void interrupt(const attempt_book::record& x, cancellation::cause why);
  void conclude(attempt_outcome x);
  void finish(const attempt_outcome& x, const std::optional<restore_reply>& restored);
  void own_task_ended(const task_record& task);
  void roll_back(const task_id& repair);
  bool captures(const task_spec& x) const;
  void settle(bool sync = true);
  void finish_drain();
  void wake();

  // What the cluster has ordered.
  void take_charter(const edge_charter& x);
  void take_refusal(const edge_welcome& x);
  void enforce_orders();
  std::string_view why_not_to_start(const task_spec& own);
  bool follows_schedules() const;
  bool holds_back(const task_spec& x) const;
  std::chrono::seconds schedule_shift() const; // the cluster's clock minus this node's, as far as it knows
  void run_schedules(const std::function<void(timestamp, edge_effects&)>& step);

  // The connection.
  void welcome(const edge_welcome& x);
  void obey(edge_orders& x);
  void call(const snapshot_call& x, const undo_request& undo);
  void send(const edge_report& x);
  void send_inventory();
  void send_outbox();
  void watch_clock();
  void disconnect(const std::string& reason, bool is_refusal = false);
  std::vector<std::string> addresses() const;

  caf::event_based_actor* self_ = nullptr;
  edge_agent_options options_;
  std::mt19937_64 random_;
  std::optional<edge_outbox> outbox_;
  std::optional<attempt_book> attempts_;
  std::optional<local_schedules> schedules_;
  std::optional<local_monitors> monitors_;
  edge_charter charter_; // without schedules
  edge_standing standing_;
  uint64_t incarnation_ = 0;
  std::optional<time_point> awaits_orders_until_; // newer orders may be about to arrive, so its own work waits
  time_point disk_full_until_{}; // as it is reported, so that a disk that is nearly full raises one alert
  std::vector<std::pair<needs, std::function<void()>>> then_; // after the next commit
  uint64_t marks_ = 0;
  size_t rollbacks_ = 0; // of repairs; no attempt starts meanwhile, or the next repair would run during the restore
  uint64_t dropped_ = 0; // as last logged
  std::optional<time_point> wakes_at_;
  uint64_t generation_ = 0;
  time_point report_at_;

  struct {
    uint64_t number = 0;
    bool open = false;     // dialled, and not hung up
    bool admitted = false; // and welcomed
    bool sending = false;  // entries wait for their acknowledgement
    bool report_due = false;
    bool owes_resources = false;
    bool was_admitted = false; // since the start
    std::optional<bool> reported_full_disk;
    std::string address;
    size_t next_address = 0;
    unsigned failures = 0;            // in a row
    unsigned refusals = 0;            // likewise
    std::set<std::string> problems;   // that were logged since the last connection
    milliseconds greeted_with{0};     // `own_skew` in the hello
    std::optional<milliseconds> skew; // the cluster's clock minus the uptime
  } link_;

  struct {
    std::optional<caf::typed_response_promise<drain_reply>> promise;
    drain_reply reply;
    size_t pools = 0;
    time_point until; // once the pools are drained: how long the outbox may take
  } drain_;
};

caf::behavior edge_agent(caf::stateful_actor<edge_agent_state>* self, edge_agent_options options);

} // namespace overwatch
