#pragma once

#include "actors/front/gateway_context.hpp"

#include <functional>
#include <vector>

/// Keeps tasks and definitions from requiring a gate that does not exist; see `messages/required_gates.hpp`.
///
/// The state machine checks the tasks, and these functions check the definitions and the deletions. Like a task type, a
/// missing gate is awaited for `gateway_options::declaration_patience`.
namespace overwatch {

/// Proposes the commands, and later once more those that were refused, if a gate was missing. Commands that name a
/// gate wait while it is being deleted. `limit` applies to each proposal.
void propose_awaiting_gates(gateway_context& gateway, propose_request x, caf::duration limit,
                            std::function<void(propose_reply&)> then, std::function<void(caf::error&)> failed);

/// Each passes the request to the owner of the definition, if the gates of its task are declared.
caf::result<schedule_record> check_gates_and_pass(gateway_context& gateway, const put_schedule_request& x);
caf::result<monitor_record> check_gates_and_pass(gateway_context& gateway, const put_monitor_request& x);
caf::result<rule_record> check_gates_and_pass(gateway_context& gateway, const put_rule_request& x);
caf::result<rollout_record> check_gates_and_pass(gateway_context& gateway, const create_rollout_request& x);

/// Fails with `conflict` if a stored definition or an unfinished task requires the gate. It reads all unfinished tasks.
caf::result<gate_record> check_gates_and_pass(gateway_context& gateway, const remove_gate_request& x);

} // namespace overwatch
