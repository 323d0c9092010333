#pragma once

#include "actors/automation/keeper_links.hpp"
#include "actors/automation/judgement_queue.hpp"
#include "actors/automation/rule_book.hpp"
#include "actors/automation/rule_view.hpp"
#include "actors/automation/rule_worker.hpp"
#include "actors/automation/trial_event.hpp"
#include "actors/interfaces/actors.hpp"

namespace overwatch {

/// What a rule_keeper needs of its actor.
struct rule_links : keeper_links {
  std::string node; ///< its name, for the chunks
  std::function<void(judge_request, std::function<void(caf::expected<judge_reply>)>)> judge;
  /// Can this definition be stored?
  std::function<void(const rule_definition&, std::function<void(const failure&)>)> check;
  /// Of all partitions; nothing when one of them does not answer.
  std::function<void(std::function<void(const std::optional<stats_reply>&)>)> ask_stats;
  /// The names of the cluster's members.
  std::function<void(std::function<void(caf::expected<std::vector<std::string>>)>)> ask_servers;
  std::function<void(rule_events_request, std::function<void(caf::expected<rule_events_reply>)>)> read_events;
  /// Calls `end_delay` for this rule in a moment.
  std::function<void(const std::string&)> delay;
  /// From this node's replicas. An alert is named by its id.
  std::function<void(partition_id, const task_id&, std::function<void(caf::expected<task_record>)>)> read_task{};
  std::function<void(const std::string&, std::function<void(caf::expected<alert_record>)>)> read_alert{};
  /// The events that the node retains, for tests of rules.
  std::function<void(event_request, std::function<void(caf::expected<event_batch>)>)> read_history{};
};

/// Keeps the rules: has them judged, one after the other, and creates the tasks of those that fire. A firing's tasks
/// and the rule after it go into the log in one entry. `rule_book` knows when a rule fires; this class carries it out.
///
/// A rule is judged for the events that it names, or else when `generate` asks for it. An event of a task that a rule
/// made does not make the same rule fire. What clients want to know or change has the next turn.
///
/// A rule reads its events from the node's event hub, a batch in each turn. Its cursor is stored in the same entry as
/// the tasks of that batch, so that a keeper on another node continues with the next event.
class rule_keeper {
public:
  using record_answer = std::function<void(caf::expected<rule_record>)>;

  explicit rule_keeper(rule_links links);
  rule_keeper(const rule_keeper&) = delete;
  rule_keeper& operator=(const rule_keeper&) = delete;

  /// Rules that are built in. They are there from the start; what the log has of them comes later.
  void ship(const rule_record& x) { book_.ship(x); }
  void ship(const native_rule& x);

  /// What the log has. Nothing is judged, and no request answered, before `begin`.
  void load(const rule_document& x);
  void load(const gate_record& x) { view_.set_gate(x.name, x); }
  void begin();

  /// Of any partition.
  void applied(const applied_entry& entry);

  /// The rule may have new events.
  void wake(const std::string& rule);
  void wake_all();
  void end_delay(const std::string& rule);

  /// Judges all rules without `on` now; `done` gets the receipts of what they create, and may be empty.
  void generate(std::function<void(caf::expected<submit_reply>)> done);

  caf::expected<rules_reply> list() const;
  caf::expected<rule_backlogs_reply> backlogs() const;
  caf::expected<rule_record> find(const std::string& name) const;

  /// Answered when it is applied.
  void put(const put_rule_request& x, record_answer done);
  void remove(const remove_rule_request& x, record_answer done);

  void test(const test_rule_request& x, std::function<void(caf::expected<test_rule_reply>)> done);

private:
  /// With an error if the details cannot be read now.
  using detailed_event_taker = std::function<void(caf::expected<rule_event>)>;
  using trial_answer = std::function<void(caf::expected<test_rule_reply>)>;

  /// The judgement under way, and what goes into its log entry.
  struct turn {
    judgement what;
    std::string error_before{};
    std::deque<event> events{};          // that are not evaluated yet
    std::optional<rule_cursor> cursor{}; // in front of them
    size_t unmet_in_a_row = 0;           // of the events that were evaluated last
    bool has_changes = false;
    bool is_delayed = false;
    std::vector<command> commands{};
    std::vector<task_id> ids{};
    size_t payload_bytes = 0;
    uint64_t firings = 0;
    timestamp fired_at{};
    event_position heard{};
  };

  failure not_loaded() const;
  failure cannot_wait() const;
  void take(const std::string& name, const std::string* value);

  // One thing at a time.
  void next();
  void run(std::function<void()> work);
  void end_turn();

  void begin(judgement x);
  void read_events(const rule_record& rule);
  void continue_with_events();
  void evaluate(std::optional<rule_event> trigger);
  void evaluate_event();
  void with_details(const event& source, const rule_definition& rule, const detailed_event_taker& then);
  void with_inputs(std::function<void(rule_inputs)> then);
  judge_request judge_request_of(const rule_record& x, rule_inputs inputs) const;
  std::vector<rule_event> later_events(const rule_record& rule, timestamp time) const;
  void pass_event();
  void judged(timestamp time, judge_reply& reply);
  void add_firing(const std::vector<submission>& tasks, timestamp time);
  void fire_on_each_server(std::vector<submission> tasks, timestamp time);
  void conclude();
  void fired(const std::vector<command_result>& results);
  void not_fired(const failure& fault);
  rule_record after_firing(const std::vector<task_id>& created) const;
  void finish();
  void note_error(const std::string& rule, const std::string& error, timestamp time);
  std::optional<rule_cursor> cursor_of(const std::string& rule) const;
  void set_cursor(const std::string& rule, const std::optional<rule_cursor>& cursor);
  void store(const rule_document& x, std::function<void(const failure&)> then);

  template <class Request>
  void enqueue(Request x, void (rule_keeper::*change)(const Request&, const record_answer&), record_answer done);
  void put_now(const put_rule_request& x, const record_answer& done);
  void save(const rule_document& x, const record_answer& done);
  void remove_now(const remove_rule_request& request, const record_answer& done);
  void test_now(test_rule_request x, const trial_answer& done);
  void test_with_event(const rule_record& rule, const std::optional<task_id>& task, const trial_answer& done);
  void test_with(const rule_record& rule, const std::optional<rule_event>& trigger, const trial_answer& done);

  rule_links links_;
  rule_book book_;
  std::map<std::string, std::shared_ptr<const native_rule>> native_;
  rule_view view_;
  document_changes changes_;
  clock_watch watch_clock_;
  std::map<std::string, rule_cursor> cursors_; // of the rules that read events
  std::set<std::string> delayed_;              // rules that wait for `end_delay`
  std::deque<std::function<void()>> requests_; // of clients
  judgement_queue judgements_;
  turn turn_;
  bool busy_ = false;
  bool loaded_ = false;
};

inline constexpr size_t max_waiting_requests = 64; ///< of clients, for rules

} // namespace overwatch
