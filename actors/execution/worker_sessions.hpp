#pragma once

#include "actors/execution/worker_sessions_options.hpp"
#include "actors/execution/attempt_name.hpp"
#include "actors/execution/pool.hpp"
#include "actors/interfaces/worker_sessions.hpp"

#include <deque>
#include <functional>
#include <random>

namespace overwatch {

/// The receipt's error for an outcome that came too late.
failure outcome_not_wanted(const task_id& id);

/// The sessions of attached workers: one pool per session and task type, whose attempts are parked until a claim takes
/// them.
///
/// A pool offers as many slots as claims ask for, beside those that are taken: nothing is given to a worker that does
/// not wait for it. A claim is answered when it has all that it asks for, or when no more is on its way. Owns the
/// pools. A worker with a concurrency never gets more attempts than it can start or prefetch, whatever it claims.
/// When a lease ends here, the pool reports the attempt as lost.
///
/// A pool that fails ends this actor, and this actor ends its pools. They are not linked, and it monitors the
/// schedulers for them: CAF keeps an actor's links and monitors in one list, which each departing pool would walk.
///
/// Nothing here is durable. Heartbeats and outcomes of attempts that it does not hold go to the schedulers, which then
/// time the lease themselves (`worker_report`).
class worker_sessions_state {
public:
  static inline const char* name = "worker_sessions";
  using pointer = worker_sessions_actor::stateful_pointer<worker_sessions_state>;

  ~worker_sessions_state();

  void set_up(pointer self, worker_sessions_options options, gateway_actor front, journal_actor journal);

  // One method per message; see `worker_sessions_actor`.
  caf::result<worker_registration> add(const attach_request& x);
  caf::result<claim_reply> claim(const claim_request& x);
  caf::result<heartbeat_reply> heartbeat(const heartbeat_request& x);
  caf::result<finish_reply> finish(finish_request& x);
  caf::result<sync_reply> sync(sync_request& x);
  caf::result<leave_reply> leave(const leave_request& x);
  pools_reply pools() const;
  workers_reply workers() const;
  subsystems_reply subsystems() const;
  void join(const leader_in_sight& x);
  void share_slots(caf::strong_actor_ptr keeper);
  caf::result<drain_reply> drain(const drain_request& x);
  void park(const work& x, const pool_actor& pool);
  void begin_stop(const stop_attempt& x);
  void settle(const settled_batch& x);
  void flush(); ///< the timer of claims that gather attempts, and of postponed registrations
  void tick();
  void actor_down(const caf::down_msg& x); ///< a pool, a scheduler or a program

  /// The number of times that a session's task type was examined for a change of its offer; for tests.
  uint64_t examined() const { return examined_; }

private:
  using time_point = caf::actor_clock::time_point;
  using context_ptr = std::shared_ptr<const attempt_context>;

  // One claim, heartbeat, finish or sync, until it is answered.
  struct exchange {
    sync_request request;
    bool is_sync = false;
    std::function<void(caf::expected<sync_reply>)> done; // empty: answered
    sync_reply reply;
    std::vector<bool> open; // by outcome: unresolved
    size_t missing = 1;     // parts: each outcome, all claims together, and one until it has been read
    time_point until;       // for its outcomes
  };
  using exchange_ptr = std::shared_ptr<exchange>;
  using finish_place = std::pair<exchange_ptr, size_t>;

  struct waiting_claim {
    exchange_ptr of;
    uint32_t limit = 0;
    time_point since;
    time_point until;
    bool came_later = false; // than an attempt that waited already: slots for others are offered only now
  };

  // What a session does for one task type.
  struct service {
    uint32_t slots = 0; // with those for prefetched attempts
    pool_actor pool;    // from the first claim on
    uint32_t offered = 0;
    uint32_t claimed = 0;                                  // attempts that are not finished
    std::deque<std::pair<context_ptr, time_point>> parked; // since then
    std::deque<waiting_claim> claims;
    uint32_t unserved = 0; // of the last claim of a worker with a concurrency: these slots stay on offer
    time_point renew_by;   // until then
    std::vector<attempts_done::item> ended; // go to the pool with the next `update_pools`
    bool looks_for_more = false;            // its pool is asked what it has
    uint64_t started = 0;
    uint64_t completed = 0;
    uint64_t failed = 0;

    void end_renewal() {
      unserved = 0;
      renew_by = {};
    }

    bool is_idle() const {
      return offered + claimed + unserved == 0 && parked.empty() && claims.empty() && ended.empty();
    }
  };

  struct session {
    std::string id;
    register_worker_request what;
    std::vector<std::string> subsystems; // none: all
    worker_capacity capacity;
    milliseconds lease{0};
    std::map<std::string, service> services;
    std::map<std::string, service&> active; // all that are not idle; a tick removes the others
    std::set<attempt_name> attempts;        // claimed, not finished
    std::set<attempt_name> stopping;        // those of them that must stop
    time_point until;                       // end of its lease
    bool leaving = false;
    bool resumed = false; // its registration is lost: types and slots follow its claims

    bool is_bounded() const { return capacity.concurrency > 0; }
  };

  // An attempt that a worker has claimed, until its outcome is settled.
  struct attempt {
    context_ptr context;
    std::string session;
    timestamp claimed_at;
    time_point until;                       // end of its lease
    time_point stop_by = time_point::max(); // end of the grace period after a stop
    std::optional<worker_outcome> how;      // its outcome is on the way into the log; without the result
    caf::actor_addr pool;                   // that has got the outcome
    time_point asked;                       // when that was, or when the log was asked for it last
    std::vector<finish_place> waiting;
  };
  using attempt_place = std::map<attempt_name, attempt>::iterator;

  // A report to the leaders of all partitions. `complete` is false if one of them did not respond.
  using report_taker = std::function<void(const worker_report_reply&, bool complete)>;
  struct waiting_report {
    worker_report report;
    report_taker then; // empty: ended
    worker_report_reply merged;
    std::map<partition_id, caf::strong_actor_ptr> asked;
    std::set<partition_id> answered;
    time_point until;
  };
  using report_ptr = std::shared_ptr<waiting_report>;

  // worker_sessions.cpp
  static caf::error refuse_stopping();
  static caf::error refuse_unknown(const std::string& id);
  caf::error refuse_drained() const;
  session* find(const std::string& id);
  bool ends_with_node(const register_worker_request& x) const;
  void declare_types(const attach_request& x, caf::typed_response_promise<worker_registration> promise);
  void open(const attach_request& x, caf::typed_response_promise<worker_registration> promise);
  void open_postponed();
  void check_drained(std::function<void()> then);
  void close(const std::string& id);
  void retire(const pool_actor& pool);
  void program_down(const caf::actor_addr& program);

  // worker_sessions_requests.cpp
  template <class Reply, class Convert>
  exchange_ptr begin_exchange(sync_request x, caf::typed_response_promise<Reply> promise, Convert convert);
  caf::error check_claims(const exchange& x);
  void take_heartbeats(const exchange_ptr& x);
  void take_outcomes_and_claims(const exchange_ptr& x);
  static void report(const attempt_context& to, const attempt_beat& beat);
  void count_down(const exchange_ptr& x);
  void refuse(exchange& x, caf::error why);

  // worker_sessions_claims.cpp
  void start_pool(const session& x, const std::string& task_type, service& served);
  void update_pools(session& x);
  void add_claims(session& x, const exchange_ptr& request);
  session* owner_of(caf::actor_id pool);
  bool take_first_parked(session& x, service& served, sync_reply& reply);
  void take_parked(session& x, service& served, uint32_t limit, sync_reply& reply);
  void hand_out(session& x);
  void answer_claim(session& x, exchange_ptr request);
  void drop_claims(session& x, const caf::error& why = {});
  void look_for_more(const std::string& task_type, service& served);
  bool more_may_come(const service& served, const pool_status& pool) const;
  void hand_out_later();
  void watch_claims(session& x, time_point time);

  // worker_sessions_concurrency.cpp
  struct free_capacity {
    uint32_t to_start = 0; // attempts that would start at once
    uint32_t to_hold = 0;  // attempts that would stay within its concurrency and its prefetch together
  };
  static free_capacity free_capacity_of(const session& x, bool counts_parked);
  uint32_t offer_limit(const session& x) const;
  void hand_out_by_priority(session& x);
  milliseconds parking_limit(const session& x, const service& served, const task_spec& task) const;

  // worker_sessions_outcomes.cpp
  attempts_done::item unclaimed(const attempt_context& x) const;
  void give_back_all(session& x);
  service& take_from(session& owner, const attempt_name& which);
  void give_up(session& owner, const attempt_name& which, violation kind, const std::string& message);
  static outcome outcome_of(worker_outcome& x);
  static bool may_finish(const exchange& x, const attempt& which);
  void take_outcomes(const exchange_ptr& x);
  void keep_outcomes(exchange& x);
  void pass_outcomes_on(const std::set<std::string>& owners);
  void begin_finish(const attempt_name& which, attempt& x, worker_outcome& how);
  void decide(attempt_place i, const failure& error);
  void resolve(const finish_place& where, failure error);
  void resolve_by_log(const finish_place& where);
  void ask_log(const worker_outcome& x, const access_limits& limits, std::function<void(const failure&)> then);
  void remember(const attempt_name& which, bool completed);
  void watch_attempts(session& x, time_point time);
  void watch_finishes(time_point time);
  void keep_ticking();

  // worker_sessions_poison.cpp
  void follow_loss(const attempt_name& which, uint32_t reads_left);
  void watch_losses();
  void add_poisoned(const session& to, exchange& x);

  // worker_sessions_failover.cpp
  size_t partitions_without_leader() const;
  bool no_partition_has_leader() const;
  caf::error refuse_leaderless() const;
  void renew_at_leaders(const exchange_ptr& x, const std::vector<const attempt_beat*>& beats);
  void finish_at_leaders(const exchange_ptr& x, const std::vector<size_t>& positions);
  void resume(const exchange_ptr& x);
  attempt_progress add_output(worker_report& to, const attempt_beat& beat) const;
  void send_report(worker_report x, report_taker then);
  void pursue(const report_ptr& x);
  void pursue_reports();

  pointer self_ = nullptr;
  worker_sessions_options options_;
  gateway_actor front_;
  journal_actor journal_;
  std::map<partition_id, leader_in_sight> leaders_;
  std::map<partition_id, time_point> leaderless_since_;
  caf::strong_actor_ptr keeper_;
  std::mt19937_64 random_;
  std::map<std::string, session> sessions_;
  std::map<caf::actor_id, std::string> sessions_by_pool_;
  std::map<caf::actor_addr, pool_actor> pools_; // also those that retire
  size_t recent_pools_ = 0;                     // that registrations have started since the last `open_postponed`
  std::deque<std::pair<attach_request, caf::typed_response_promise<worker_registration>>> postponed_;
  uint64_t examined_ = 0;
  std::map<attempt_name, attempt> attempts_;
  std::map<attempt_name, bool> settled_; // the newest outcomes that became durable: completed?
  std::deque<attempt_name> settled_order_;
  std::vector<exchange_ptr> finishes_;      // with outcomes; pruned at each tick
  std::vector<report_ptr> reports_;         // likewise
  std::map<attempt_name, uint32_t> losses_; // that may have made their task poison, with the reads that are left
  std::deque<std::pair<task_spec, poisoned_task>> poisoned_; // that no worker has been told of, the oldest first
  time_point next_drain_check_;
  bool drained_ = false; // by an operator, and another node can take its workers
  bool ticking_ = false;
  bool hands_out_later_ = false; // the timer is set
  bool draining_ = false;        // the node stops
};

worker_sessions_actor::behavior_type worker_sessions(worker_sessions_state::pointer self,
                                                     worker_sessions_options options, gateway_actor front,
                                                     journal_actor journal);

} // namespace overwatch
