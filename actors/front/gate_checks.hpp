#pragma once

#include "actors/front/gateway_context.hpp"

#include <string>
#include <vector>

/// Keeps tasks and definitions from requiring a gate that does not exist; see `messages/required_gates.hpp`.
///
/// The state machine checks the tasks, and this class checks the definitions and the deletions. Like a task type, a
/// missing gate is awaited for `gateway_options::declaration_patience`.
namespace overwatch {

/// Passes requests to the owners of gates and definitions, unless that would leave a definition or a task with a gate
/// that does not exist.
class gate_checks {
public:
  explicit gate_checks(gateway_context& gateway) : gateway_{gateway} {}

  /// Proposes the commands, and later once more those that were refused, if a gate was missing. Commands that name a
  /// gate wait while it is being deleted. `limit` applies to each proposal.
  answer<propose_reply> propose(propose_request x, caf::duration limit);

  /// These keep the stored pause unless the request has a condition; see `keeps_pause_guard`.
  answer<schedule_record> pass(put_schedule_request x);
  answer<monitor_record> pass(put_monitor_request x);
  answer<rule_record> pass(put_rule_request x);

  answer<rollout_record> pass(create_rollout_request x);

  /// Fails with `conflict` if a stored definition or an unfinished task requires the gate. It reads all unfinished
  /// tasks.
  answer<gate_record> pass(remove_gate_request x);

  /// The scheduler's explanation, which cannot tell an undeclared gate from a closed one.
  answer<why_reply> explain(why_request x);

private:
  answer<propose_reply> propose_now(propose_request x, caf::duration limit);
  answer<propose_reply> propose_with_gates(propose_request x, caf::duration limit);
  answer<propose_reply> propose_after_deletions(propose_request x, caf::duration limit);

  /// Like `gateway_context::when_current`, and fails if a gate is missing. `field` is where the request has its task.
  /// The gates of `tolerated` may be missing.
  answer<done> check_declared(std::vector<std::string> gates, std::string field,
                              std::vector<std::string> tolerated = {});

  template <class Record, class Owner, class Request>
  answer<Record> save(Owner owner, Request x, std::string field);

  /// The gates of the stored definition with the request's name; none if there is no such definition.
  answer<std::vector<std::string>> stored_gates(put_schedule_request x);
  answer<std::vector<std::string>> stored_gates(put_monitor_request x);
  answer<std::vector<std::string>> stored_gates(put_rule_request x);

  /// What requires the gate, as the end of a sentence. It is empty if nothing does.
  answer<std::string> find_user(std::string gate);

  gateway_context& gateway_;
};

} // namespace overwatch
