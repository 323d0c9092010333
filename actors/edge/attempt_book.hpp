#pragma once

#include "actors/edge/outbox.hpp"
#include "messages/task_history.hpp"

#include <deque>
#include <functional>
#include <map>
#include <random>

namespace overwatch {

/// The attempts of an edge node: those that the cluster assigned, and those of the node's own tasks, which it also
/// retries. Each is stored before it starts, and its output and outcome go to the outbox. An attempt that a restart
/// interrupted is lost, as on a server. Its values begin with `task/`. Without actors and clock.
class attempt_book {
public:
  enum class phase : uint8_t {
    waiting,   ///< for its retry, or for a local name that another one holds
    running,   ///< with its pool
    restoring, ///< it has failed, and its files are being rolled back
    ended,     ///< its outcome is in the outbox
  };

  struct record {
    assignment what;
    bool own = false;
    phase stage = phase::waiting;
    task_state state{};     ///< of an own task
    task_history history{}; ///< likewise

    // Not stored.
    std::deque<std::pair<std::string, uint64_t>> tail{}; ///< keys and offsets of its newest output
    std::chrono::seconds allowance{0};                   ///< when it was assigned, which is what its scheduler goes by
    std::optional<milliseconds> cut_off_at{};            ///< uptime; none: its scheduler is in touch
  };

  struct options {
    std::string node;
    uint32_t max_lost = 3;
    uint64_t seed = 1;
    std::function<outbox_entry(edge_entry)> stamp; ///< adds the state of the node's clock
  };

  attempt_book(options x, edge_outbox& outbox, const edge_values& stored);

  /// The outcomes of the attempts that were running when the node stopped. Pass each to `end`.
  std::vector<attempt_outcome> interrupted() const;

  void assign(partition_id partition, assignment x, std::chrono::seconds allowance = {});
  void submit(submission x, timestamp now);

  /// What may start now. It counts as running. Own tasks for which `is_held` is true wait.
  using task_filter = std::function<bool(const task_spec&)>;
  std::vector<assignment> take_startable(timestamp now, const task_filter& is_held = {});

  /// When the next retry is due.
  std::optional<timestamp> next_due() const;

  /// The connection has ended. The allowance of assigned attempts runs until their scheduler is in touch again.
  void cut_off(milliseconds uptime);
  void hear_from(partition_id partition);

  /// The attempts that have to stop, because the cluster may now give their names to other nodes.
  std::vector<stop_attempt> unleased(milliseconds uptime) const;

  /// Null: no such attempt is here.
  record* find(const task_id& id, const fencing_token& fence);

  void add_output(output_command x);

  /// Returns the task if it is an own one that has ended for good.
  std::optional<task_record> end(const attempt_outcome& x, const std::optional<restore_reply>& restored, timestamp now);

  /// Cancels and returns the waiting own tasks for which `why` gives a reason.
  std::vector<task_record> cancel_unwanted(const std::function<std::string_view(const task_spec&)>& why, timestamp now);

  /// The cluster has acknowledged the outcome that this value owns.
  void forget(const std::string& value);

  std::vector<edge_attempt> assigned() const;
  std::vector<task_id> own_tasks() const;
  const std::map<std::string, record>& records() const { return records_; }

private:
  void store(const std::string& value, const record& x);
  bool competes(const record& x) const;
  std::optional<task_record> end_own(const std::string& value, record& x, const attempt_outcome& outcome,
                                     const std::optional<restore_reply>& restored, timestamp now);
  /// Moves a finished own task to the outbox, which invalidates `x`.
  task_record report_own(const std::string& value, record& x, std::string result, timestamp now);

  options options_;
  edge_outbox& outbox_;
  std::mt19937_64 random_;
  std::map<std::string, record> records_; // by the name of their value, so by task id
};

/// An attempt that goes back to the queue, and does not count.
attempt_outcome returned_attempt(const assignment& x);

template <class Inspector>
Inspector::result_type inspect(Inspector& f, attempt_book::record& x) {
  return f(x.what, x.what.partition, x.own, x.stage, x.state, x.history);
}

} // namespace overwatch
