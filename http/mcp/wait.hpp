#pragma once

#include "http/api/service.hpp"

#include <optional>
#include <string>
#include <string_view>

/// How agents are answered, and the one tool whose answer takes long.
namespace overwatch::http {

/// What a route answered, as the result of a tool. Of an error the model gets the sentence, the arguments that are
/// wrong, and what is allowed.
std::string tool_result(const response& x);

/// A call of `wait_for_task`.
struct mcp_wait {
  std::string request_id;     ///< JSON
  std::string result_head;    ///< see `rpc_result`
  std::string progress_token; ///< JSON; empty: the client wants to hear nothing before the answer
  task_id task;
  milliseconds limit{0};
};

/// Why not, when the arguments are wrong.
std::optional<response> read_wait(const json::object& arguments, mcp_wait& out);

/// Answers when the task has ended or the limit has passed. With a token the answer is a stream that tells of progress.
response hold_for_task(service& s, mcp_wait what);

} // namespace overwatch::http
