#pragma once

#include "actors/automation/fan_out.hpp"
#include "actors/automation/keeper_links.hpp"
#include "actors/automation/node_histories.hpp"
#include "actors/automation/schedule_book.hpp"
#include "actors/automation/schedule_homes.hpp"
#include "actors/interfaces/edge.hpp"

#include <deque>

namespace overwatch {

/// What a schedule_keeper needs of its actor.
struct schedule_links : keeper_links {
  std::function<failure(const submission&)> check_task; ///< what a task must not be now
  /// Is there such a task, and is it unfinished? An error: nobody knows now.
  std::function<void(const task_id&, std::function<void(caf::expected<bool>)>)> ask_unfinished;
  /// Reads how a task ended; nothing while it is unfinished. An error: it cannot be read now.
  std::function<void(const task_id&, std::function<void(caf::expected<std::optional<ended_run>>)>)> read_run;
  /// Call `look` after this time, and not when it was said before; none: never.
  std::function<void(std::optional<std::chrono::microseconds>)> wake;
  /// For schedules that run on each node. An error: the nodes are not known now.
  std::function<void(std::function<void(caf::expected<node_census>)>)> ask_nodes;
  /// Reads the retry that has completed in place of this task; nothing if there is none, or the task is no run.
  std::function<void(const task_id&, std::function<void(caf::expected<std::optional<schedule_retry>>)>)> read_retry =
    [](const task_id&, const auto& done) { done(std::optional<schedule_retry>{}); };
  /// Lists tasks of the control partition.
  std::function<void(const list_request&, std::function<void(caf::expected<task_page>)>)> list_tasks =
    [](const list_request&, const auto& done) { done(task_page{}); };
  /// The names of the cluster's members, for schedules that have a home.
  std::function<void(std::function<void(caf::expected<std::vector<std::string>>)>)> ask_servers{};
};

/// Keeps the schedules: their slots make tasks, clients change them. The tasks of slots go into the log in one entry
/// with the schedule as it is after them. `schedule_book` knows what is due; this class carries it out.
class schedule_keeper {
public:
  using answer = std::function<void(caf::expected<schedule_record>)>;
  using receipt_taker = std::function<void(caf::expected<edge_receipt>)>;

  explicit schedule_keeper(schedule_links links);
  schedule_keeper(const schedule_keeper&) = delete;
  schedule_keeper& operator=(const schedule_keeper&) = delete;

  /// What the log has of a schedule. Slots are taken, and requests answered, once all were loaded: `begin`.
  void load(schedule_record x);
  void begin();

  /// Does what is due.
  void look();

  /// Of the control partition.
  void applied(const document_change& x);
  /// A setting of the control partition. Call it for all of them before `begin`.
  void set_setting(const std::string& key, const std::string& value) { homes_.set_setting(key, value); }
  /// A stored document of the kind `edge`. Call it for all of them before `begin`.
  void load_edge(const std::string& name, const std::string& value);
  /// A change of a task in any partition. True: call `look` after the changes of its log entry.
  bool task_changed(const task_change& x, partition_id partition);
  /// A task of this schedule ended. The next `look` reads its outcome, which then goes into the schedule's history.
  void run_ended(const std::string& name, const task_id& id) { unread_runs_.emplace_back(name, id); }

  caf::expected<schedules_reply> list() const;
  caf::expected<schedule_record> find(const std::string& name) const;
  caf::expected<next_slots_reply> next_slots(const next_slots_request& x) const;
  caf::expected<schedule_nodes_reply> nodes(const schedule_nodes_request& x) const;

  /// Answered when the node's history is stored.
  void take_slots(const edge_slots_request& x, receipt_taker done);

  /// Answered when it is applied.
  void put(const put_schedule_request& x, answer done);
  void remove(const remove_schedule_request& x, answer done);
  void control(const control_schedule_request& x, answer done);
  void run_on_node(const run_schedule_on_node_request& x, answer done);

  // -- for the schedules that workers declare

  failure not_loaded() const;
  const schedule_record* stored(const std::string& name) const { return book_.find(name); }
  std::vector<const schedule_record*> with_prefix(const std::string& prefix) const { return book_.with_prefix(prefix); }

  /// What `put` would find wrong.
  failure check(const std::string& name, const schedule_definition& x) const;

  /// Saves the schedule with its pause and its due runs, or deletes it.
  void follow_declaration(const std::string& name, std::optional<schedule_definition> x, answer done);

private:
  using make_change = std::function<caf::expected<schedule_change>(const std::string& name)>;

  failure check_template(const schedule_definition& x) const;
  void read_on();
  void take(const std::string& name, const std::string* value);
  void load(schedule_record x, bool last_task_unfinished);
  void read_runs();
  void read_retries();
  void list_unfinished_retries();
  /// A retry of this task may have completed. If the task is a run, the next `look` records that retry.
  void task_retried(const task_id& id) { retried_.push_back(id); }
  void record(const std::string& name, ended_run run);
  void catch_up_with(const std::string& name, const schedule_record& history);
  void look_at_clock();
  void sleep();
  void propose(schedule_change change, std::function<void(const failure&)> done);
  void store_at_home(schedule_change change, std::function<void(const failure&)> done);
  void submit_on_nodes(const std::shared_ptr<fan_out>& run, const std::function<void(const failure&)>& done);
  void store(schedule_change change, std::function<void(const failure&)> done);
  void abandon(schedule_change change, caf::error why, std::function<void(const failure&)> done);
  std::function<void(document_changes::results)> settler(schedule_change change,
                                                         std::function<void(const failure&)> done);
  bool belongs_to_history(const std::string& name, const ended_run& run) const;
  void change(std::string name, make_change make, answer done);
  void change_now(const std::string& name, const make_change& make, const answer& done);

  // The history of each node.
  bool has_node_history(const node_history_key& key) const;
  void adopt_node_histories();
  void prune_node_histories(const std::string& name);
  void follow_edge(const document_change& x);
  void note_fan_out(const fan_out& run);
  void store_node_histories();

  schedule_links links_;
  schedule_targets targets_;
  schedule_homes homes_;
  unfinished_retries retries_;
  std::optional<list_request> retry_search_; // for the next page
  bool is_listing_ = false;
  schedule_book book_;
  document_changes changes_;
  node_histories nodes_;
  std::deque<std::pair<uint64_t, receipt_taker>> receipts_; // each waits until `nodes_` has settled this many
  clock_watch watch_clock_;
  std::deque<schedule_record> unread_;                      // whose last task was not asked for yet
  std::deque<std::pair<std::string, task_id>> unread_runs_; // schedule and task
  std::deque<task_id> retried_;                             // whose retry was not read yet
  size_t runs_being_read_ = 0;
  bool reading_ = false;
  bool all_loaded_ = false; // or in `unread_`
  bool loaded_ = false;
};

inline constexpr size_t max_waiting_schedule_changes = 64;
inline constexpr size_t max_changes_under_way = 64;                  ///< of schedules
inline constexpr auto slot_check_interval = std::chrono::seconds{5}; ///< so that a clock that was set is noticed

} // namespace overwatch
