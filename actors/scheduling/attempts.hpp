#pragma once

#include "actors/scheduling/pool_talk.hpp"
#include "actors/state/values/wrong_clock.hpp"
#include "actors/state/values/format.hpp"
#include "messages/drive.hpp"
#include "messages/event.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

namespace overwatch {

/// The attempts of a partition: those that start and those that run, as the log says it, and which pool has each.
///
/// A leader knows from the log what runs, and each pool says what it holds; here the two agree. Whatever ends an
/// attempt is returned as its outcome: what becomes of that is decided elsewhere, and `end` is told of it.
///
/// An attached worker's attempt outlives its pool. It then waits for the worker's lease, and the worker renews and ends
/// it through any node (`attempts_workers.cpp`). An edge node's attempt waits for the node's offline allowance
/// (`attempts_edges.cpp`).
class attempts {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using outcomes = std::vector<attempt_outcome>;

  struct options {
    milliseconds adopt_timeout{5'000}; ///< attempts whose pool does not come (back) with them by then are lost
    uint32_t max_lost = 3;             ///< attempts lost in a row before a task is `poison`
  };

  struct attempt {
    fleet::pool* pool = nullptr; ///< null: it is away, the attempt has ended, or a client drives it
    resource_demand demand;
    std::shared_ptr<const task_spec> spec;
    task_state state;
    bool finishing = false;               ///< its outcome is on its way into the log
    message_mark mark{};                  ///< of the message that told its pool; 0: an earlier leadership did
    fleet::pool* reporter = nullptr;      ///< whose outcome is on its way
    std::optional<time_point> lost_at{};  ///< without a pool: when it is given up
    bool overruled = false;               ///< it completed, and was cancelled before
    uint32_t log_lines = 0;               ///< as far as was heard
    worker_sign sign = worker_sign::none; ///< of its outcome, unless that holds the task

    // Of an attached worker that may have failed over.
    std::optional<time_point> held_until{};           ///< end of the last lease that a scheduler may have granted
    std::optional<stop_reason> stop{};                ///< that it was given with a renewal
    std::optional<time_point> keys_until{};           ///< then it loses its concurrency keys; see `take_overdue_keys`
    std::function<void(bool accepted)> acknowledge{}; ///< called when its outcome is in the log

    bool is_away() const { return !pool && !finishing && !is_driven(state); }
  };

  attempts(options x, fleet& nodes, pool_talk& talk, const std::vector<std::string>& closed_gates)
    : options_{x}, nodes_{nodes}, talk_{talk}, closed_gates_{closed_gates.begin(), closed_gates.end()} {}

  // -- starting

  /// The start of an attempt there is on its way into the log.
  void start(const task_id& id, fleet::pool& pool, const resource_demand& demand);

  /// It was cancelled, is the copy of another, or has to wait for something.
  void refuse_start(const task_id& id);

  /// Whether its worker may have claimed the attempt without a free slot.
  static bool may_be_prefetched(const attempt& x);

  /// Whether the next loss would make a task poison.
  bool is_suspect(uint32_t losses) const { return losses > 0 && losses >= options_.max_lost; }

  bool starts(const task_id& id) const { return starting_.count(id) > 0; }
  bool starts_or_runs(const task_id& id) const { return starts(id) || find(id); }

  // -- running

  /// These run, as far as a new leader can know.
  void load(const running_page& x, time_point now);
  bool loaded() const { return loaded_; }

  /// The log did this to a task. An attempt whose pool has gone before it got it returns to the queue.
  outcomes follow(const task_change& change);

  /// A gate that closes stops the attempts that asked for that.
  std::vector<cancel_command> follow(const document_change& change);

  /// Likewise for a gate that closes on some nodes.
  std::vector<cancel_command> close_gate_on(const std::string& gate, const std::set<std::string>& nodes) const;

  /// Whether the task requires a gate that is closed for all tasks.
  bool finds_closed_gate(const task_spec& x) const;

  /// Null: it does not run, or another attempt does.
  const attempt* find(const task_id& id) const;
  const attempt* find(const task_id& id, const fencing_token& fence) const;
  size_t size() const { return running_.size(); }
  std::vector<task_id> ids() const;

  /// Those that start or run on the node, by pool.
  std::map<const fleet::pool*, priority_counts> taken(const fleet::node& on) const;

  // -- agreeing with pools

  /// What the pool names is adopted or stopped. What it does not name is gone once it has answered what it holds.
  outcomes agree(fleet::pool& pool, const pool_offer& x);

  /// Says which attempts may go on; those that are about to begin need open gates.
  void grant(const lease_request& x, const fleet::pool& pool, bool begins);

  /// True when the outcome counts: the attempt runs. `from`: null when no pool says it. A pool that says how an attempt
  /// ended which a client took over has its slot free again.
  bool take(const attempt_outcome& x, fleet::pool* from);

  /// Leaves out what is said of attempts that do not run, and returns the events that tell of the rest.
  std::vector<event> take(progress_batch& x, timestamp now);

  /// The pool is not there any more.
  outcomes remove(fleet::pool& pool, time_point now);

  /// Those whose pools stayed away.
  outcomes take_lost(time_point now);
  std::optional<time_point> next_loss() const { return next_loss_; }

  /// What still runs on drained nodes goes back to the queue when their time has come.
  void stop_drained(timestamp now);

  // -- attached workers that have failed over

  /// The clocks against which leases and time limits are checked.
  struct moment {
    time_point steady;
    timestamp wall;
    const clock_record& corrections;
  };

  /// Extends the lease of an attempt, or says why it must stop. Nothing if it does not run, or `limits` exclude it.
  std::optional<worker_report_reply::renewal> renew(const task_id& id, const fencing_token& fence,
                                                    const access_limits& limits, const moment& now);

  /// Like `take`, for an outcome that bypasses the pool. Applies the time limits to `x`: its execution time counts
  /// against the timeout if the worker has stated it, and otherwise its arrival. A hand-back is always in time.
  bool take_from_worker(attempt_outcome& x, const access_limits& limits, const moment& now,
                        std::function<void(bool accepted)> acknowledge);

  /// True if the pool reports a worker as silent whose lease may have been renewed here, or gives the attempt up with
  /// `handler_runs_on_message`. The attempt then goes on without the pool, and the outcome is settled. `from` is null
  /// if the pool is not registered yet; it sends the outcome again.
  bool outlives_pool(const attempt_outcome& x, const fleet::pool* from, time_point now);

  /// A stopped attempt goes on for the sake of its exclusive names, but its concurrency keys are due after the grace
  /// period. Returns each of them once.
  std::vector<free_keys_command> take_overdue_keys(time_point now);

  /// The attempts that start or run on attached workers in other processes, until their outcomes are in the log.
  size_t count_on_workers() const;

  /// The type of any attempt that the worker runs; empty if there is none.
  std::string task_type_of(const std::string& worker) const;

  // -- edge nodes

  /// The attempt with this number, if it runs on this edge node.
  const attempt* find_on_edge(const task_id& id, uint32_t number, const std::string& node) const;

  /// Like `take`, for an attempt that `find_on_edge` finds and that is not finishing. Bounds the times of `x`.
  void take_from_edge(attempt_outcome& x, timestamp now, std::function<void(bool accepted)> acknowledge);

  /// The edge node was removed and has no pool: its attempts are lost now.
  void give_up_edge(const std::string& node, time_point now);

  // -- ending

  /// The outcome is on its way into the log, and the slot is free. Whoever cancelled a task was told that it ends: that
  /// its handler completed all the same comes too late, and `x` says so.
  const attempt& end(attempt_outcome& x, bool cancelled);

  /// What the log is told, after the files of the attempt were put back, or not. `random` is in [0, 1).
  finish_command finish(const attempt_outcome& x, rollback_status rollback, std::string message, timestamp now,
                        const std::function<double()>& random) const;

private:
  // A slot that is taken by what does not run there, as far as the log says; null: its pool failed meanwhile.
  struct taken_slot {
    fleet::pool* pool = nullptr;
    resource_demand demand;
  };
  using attempt_key = std::tuple<task_id, uint64_t, uint32_t>; // and its fencing token
  using taken_slots = std::map<attempt_key, taken_slot>;

  static attempt_key key_of(const task_id& id, const fencing_token& x) { return {id, x.epoch, x.attempt}; }

  static std::shared_ptr<const task_spec> spec_for_attempt(const task_change& start, bool can_pin);
  outcomes begin(const task_change& change);
  void hand_over(const task_id& id);
  taken_slots::iterator free_slot(taken_slots::iterator x);
  void free_handed_over(const fleet::pool& pool, const std::function<bool(const attempt_key&)>& has_ended);
  void follow_early(const task_change& change);
  void settle(const attempt& x);
  void hand_custody_to(fleet::pool& pool);
  bool adopt(fleet::pool& pool, const held_attempt& held);
  attempt* find_leased(const task_id& id, const fencing_token& fence, const access_limits& limits);
  milliseconds patience_for(const attempt& x) const;
  static milliseconds extension_of(const failover_terms& x);
  void leave_pool(attempt& x, time_point lost_at);
  void lose_at(attempt& x, time_point time);
  void lose_keys_at(attempt& x, time_point time);
  attempt_outcome outcome_of_absence(const attempt& x) const;

  options options_;
  fleet& nodes_;
  pool_talk& talk_;
  std::set<std::string> closed_gates_; // without those that are open for approved tasks
  std::unordered_map<task_id, taken_slot> starting_;
  taken_slots handed_over_; // to clients: their pools have not said yet that they ended
  std::unordered_map<task_id, attempt> running_;
  std::set<task_id> cancelled_early_;   // before it was known what runs
  std::set<task_id> driven_early_;      // likewise: clients may have ended or begun their attempts since
  std::optional<time_point> next_loss_; // of attempts without a pool
  time_point next_key_loss_ = time_point::max();
  bool loaded_ = false;
};

} // namespace overwatch
