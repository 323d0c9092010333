#pragma once

#include "messages/durable_steps_errors.hpp"
#include "messages/error_code.hpp"
#include "messages/settlement.hpp"

#include <caf/expected.hpp>

#include <atomic>
#include <exception>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

namespace overwatch {

/// Sends the two requests that steps need. Both functions block and are thread-safe. Empty: there is no node.
struct step_transport {
  std::function<caf::expected<step_page>(const write_steps_request&)> write{};
  std::function<caf::expected<step_page>(const steps_request&)> read{};
};

struct step_options {
  /// `max_attempts` (1 to 1,000) counts the tries of the step before its error reaches the handler. A backoff of more
  /// than 1 s suspends the task.
  retry_policy retry{};
  std::optional<milliseconds> timeout{}; ///< of each try; see `durable_steps::time_left`
  std::string undo_name{};               ///< of an undo that `define_undo` has named; empty: none
};

/// One of the things that `durable_steps::wait_for_first` waits for.
struct step_event {
  step_kind kind = step_kind::sleep;
  std::string name{};
  std::optional<milliseconds> duration{};

  static step_event signal(std::string name) { return {step_kind::wait, std::move(name), {}}; }
  static step_event sleep(milliseconds duration) { return {step_kind::sleep, {}, duration}; }

  /// `id` is what `start_child` has returned in this attempt.
  static step_event child(const task_id& id) { return {step_kind::child, to_string(id), {}}; }
};

struct child_options {
  bool undo_with_parent = false; ///< a rollback of this task also runs the child's undos, even if that has completed
};

struct first_event {
  size_t index = 0; ///< in the list of events
  step_record step; ///< `result` has the signal's data or the child's result; a child also has `status` and `error`
};

/// The durable steps of one attempt; `attempt_context::with_steps` and `remote_attempt::with_steps` provide it.
///
/// Every attempt runs the handler from the top, and a stored step returns its result without running. So all side
/// effects belong in steps. Names have 1 to 256 bytes. A second step or child of one name ends the attempt and holds
/// the task, so put the item's id into the name. Sleeps, waits and the children of one `run_children` are numbered
/// (`name`, `name#2`, ...). Signal data is JSON as text of at most 1 MiB, or empty. A step's result may be any bytes of
/// that size, which a replay returns unchanged; REST shows them as a string unless they are JSON. `step_limits` has the
/// other limits.
///
/// All members are thread-safe, but concurrent waits need distinct names. Calls block until their step is durable, and
/// retry while the cluster is unavailable. Any of them may throw `interrupted`, or an `attempt_failed` that is not
/// retryable if the step is invalid or exceeds a limit.
class durable_steps {
public:
  /// Returns the task's result. An exception fails the attempt; see `attempt_errors.hpp`.
  using handler = std::function<std::string(durable_steps&)>;

  /// `key` is the step's idempotency key. It is the same in every attempt, and a crash can repeat an action.
  using action = std::function<std::string(const std::string& key)>;

  /// Gets the step's result, and the step's key followed by `:undo`. The result is empty if the step began and has
  /// none, so its effect may not have happened. After an exception the rollback task is retried.
  using undo_action = std::function<void(const std::string& result, const std::string& key)>;

  /// Unwinds the handler when the attempt suspends or must stop. It is no `std::exception`, so that error handling does
  /// not catch it. After it, every call throws it again and the handler's result is ignored.
  struct interrupted {};

  /// The task's payload. In the replay of a rollback, that of the task which is rolled back.
  const std::string& payload() const { return replaying_ ? original_payload_ : host_.payload; }

  /// Runs `function` unless its result is stored. An exception is recorded and rethrown. If it ends the attempt, the
  /// next attempt runs the step again. If the handler goes on to another step, the error is final, and every replay
  /// throws it again; see `define_error`.
  ///
  /// If the task finally fails or is cancelled, a rollback task runs the undos, newest first: those of completed steps,
  /// and of steps that began and have no result. It finds `undo` by replaying the handler without running any step;
  /// there a step that the task never reached returns an empty string.
  std::string run(const std::string& name, const action& function, undo_action undo = {});

  /// The same with an undo that `define_undo` has named. It is found even if the replay does not reach this step.
  std::string run(const std::string& name, const action& function, const std::string& undo_name);

  /// The same with retries and a timeout.
  std::string run_with(const std::string& name, const step_options& options, const action& function,
                       undo_action undo = {});

  /// Inside a step's function: the time until its `timeout`, or 0 after it. Nothing if it has none. A function cannot
  /// be stopped from outside, so pass this to the calls that block. A late result is kept.
  static std::optional<milliseconds> time_left();

  /// Lets replays throw `Error`, which must be constructible from its message. Call it before the first step. Without
  /// it, they throw the nearest class of `<stdexcept>`, and the task fails for good if the handler does not catch that.
  template <class Error>
  void define_error() {
    const std::lock_guard lock{mutex_};
    errors_[typeid(Error).name()] = [](const std::string& message) { return std::make_exception_ptr(Error{message}); };
  }

  /// Names an undo. Call it before the first step.
  void define_undo(const std::string& undo_name, undo_action undo);

  /// Registers a cleanup, which a rollback task runs after any ending, also after the task has completed. It shares its
  /// names with steps, and is ordered and retried like an undo.
  void defer(const std::string& name, std::function<void(const std::string& key)> cleanup);

  /// Stores a value, JSON as text, that clients read with a `values_request`. A name can be published again. Call it
  /// from one thread per name. Outside steps, undos and cleanups, a replay skips as many calls as have been stored.
  void publish(const std::string& name, std::string value);

  /// Suspends the task, without a slot, until `duration` (0 to 10 years) after the first call.
  void sleep(const std::string& name, milliseconds duration);

  /// Suspends the task until it has the next signal with this name, and returns its data. Nothing: `timeout` (0 to 10
  /// years) passed first.
  std::optional<std::string> wait_for_signal(const std::string& signal, std::optional<milliseconds> timeout = {});

  /// Suspends the task until one of 1 to 100 events has happened. If several already have, the first in the list wins.
  /// The other signals stay in their queues, and the other children go on.
  first_event wait_for_first(const std::string& name, const std::vector<step_event>& events);

  /// Submits a child task once, without waiting for it. Its spec has no id.
  task_id start_child(const std::string& name, submission task);
  task_id start_child(const std::string& name, submission task, const child_options& options);

  /// Cancels a child that `start_child` has returned in this attempt, unless it has ended. It does not wait.
  void cancel_child(const task_id& id);

  /// Submits child tasks once, and suspends the task until all have ended. Returns their steps in the same order, each
  /// with `status` (`completed`, `failed` or `cancelled`), `result`, `error` and the id in `child`.
  std::vector<step_record> run_children(const std::string& name, std::vector<submission> tasks);
  std::vector<step_record> run_children(const std::string& name, std::vector<submission> tasks,
                                        const child_options& options);

  /// The message id for a signal that the handler sends outside its steps; `content` is a digest of that signal. It is
  /// new in each attempt until the task has a step, wait or child. From then on, every replay gets the same ids.
  std::string message_id_for(const std::string& content);

  /// What `with_steps` passes to `execute`.
  struct host {
    const task_spec& task;
    const std::string& payload;
    fencing_token fence;
    step_transport transport;
    std::function<bool(milliseconds)> wait_for; ///< sleeps; true when the attempt must stop
    std::function<void(log_level, std::string)> log;
  };

  /// Runs one attempt or rollback. Throws `attempt_released` to suspend, `attempt_failed`, or the handler's exception.
  static std::string execute(host attempt, const handler& function);

private:
  using step_key = std::pair<step_kind, std::string>;

  explicit durable_steps(host attempt);

  /// An outcome that the handler has seen, and that a retry repeats unless the handler moves past it.
  struct open_outcome {
    step_key step;
    std::exception_ptr error{}; // of a `run` step
    bool is_final = false;
    bool is_exact = true; // the error has the type that the step threw
  };

  template <class Request>
  step_page send(const std::function<caf::expected<step_page>(const Request&)>& through, const Request& request);
  std::vector<step_record> store(std::vector<step_write> steps);
  void load();
  task_id scope_of(const std::string& name, bool registers_undo) const;
  void set_child_options(step_write& step, const child_options& options) const;
  std::string next_name(step_kind kind, const std::string& name, bool continues_call = false);
  [[noreturn]] void refuse_repeat(step_kind kind, const std::string& name);
  void check_not_renamed(step_kind kind, const std::string& name);
  [[noreturn]] void hold(std::vector<step_write> marks, const std::string& why);
  const step_record* find_finished(step_kind kind, const std::string& name);
  void observe(const step_record& step);
  void set_final(const std::vector<step_key>& steps, bool is_final);
  void move_past_outcomes();
  void reopen_outcome_of(const std::exception_ptr& error);
  std::string run_step(const std::string& name, const step_options& options, const action& function);
  step_write try_step(const std::string& name, const step_options& options, const action& function,
                      std::exception_ptr& error);
  void back_off(const step_record& failed, const retry_policy& policy, uint32_t tries);
  [[noreturn]] void throw_stored_error(const step_record& step);
  step_record await(step_write step);
  step_record await_named(step_write step);
  uint32_t next_position(const std::string& signal);
  step_write write_of_event(const std::string& race, size_t index, const step_event& event);
  void roll_back(const handler& function);
  [[noreturn]] void suspend_at(const std::string& name);
  template <class Error>
  [[noreturn]] void interrupt(const Error& outcome);

  const host host_;
  const bool replaying_;
  std::string original_payload_;

  std::mutex load_mutex_; // the members below do not change once `loaded_` is set
  bool loaded_ = false;
  task_id scope_;
  std::map<step_key, step_record> stored_;  // before this attempt's first step
  std::vector<std::string> repeated_names_; // that have held the task

  std::atomic<bool> refuses_repeats_{false}; // of the names of steps and children
  std::atomic<bool> owes_mark_{false};       // by which later attempts know that

  std::mutex mutex_;
  std::map<step_key, uint32_t> uses_;
  std::map<std::string, undo_action> step_undos_;                                       // by step
  std::map<std::string, undo_action> named_undos_;                                      // by their own name
  std::map<std::string, std::function<std::exception_ptr(const std::string&)>> errors_; // by `typeid` name
  std::map<std::string, uint32_t> delivered_;                                           // signals, by name
  std::map<std::string, std::string> children_; // the step names of started children, by id
  std::vector<open_outcome> outcomes_;
  size_t passed_outcomes_ = 0; // the handler has moved past so many of them
  uint32_t groups_ = 0;
  bool has_steps_ = false;
  std::string sender_; // a part of the ids of signals, if the first step came after one of them
  std::map<std::string, std::string> missing_undos_; // in a replay: the names of the undos not found yet, by step
  uint32_t skipped_steps_ = 0;                       // in a replay
  std::exception_ptr outcome_;                       // of an interrupted attempt
};

} // namespace overwatch
