#pragma once

#include "http/json/json_reader.hpp"
#include "http/json/json_text.hpp"
#include "http/api/router.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>

/// The messages of agents, and how each is answered in the version of the protocol that it speaks.
namespace overwatch::http {

/// Versions in which a client greets before all else, newest first: one that asks for another is offered the first.
inline constexpr std::array<std::string_view, 4> greeting_versions{"2025-11-25", "2025-06-18", "2025-03-26",
                                                                   "2024-11-05"};

/// Since this one nobody greets: each message says by itself what it speaks.
inline constexpr std::string_view single_version = "2026-07-28";

/// All of them as JSON, newest first.
std::string known_versions();

enum class rpc_code : int {
  parse = -32700,
  request = -32600,
  method = -32601,
  parameters = -32602,
  headers = -32020, ///< since `single_version`, like the next one
  version = -32022
};

/// One message of a client. Views into its JSON.
struct rpc_message {
  std::string id; ///< JSON; empty: nobody waits for an answer
  std::string_view method;
  const json::object* parameters = nullptr;
  const json::object* meta = nullptr; ///< `parameters._meta`
  std::string_view version;           ///< in which it says that it speaks; empty in all that have a greeting
};

/// What is wrong with a message; empty: it is one.
std::string read_message(const json::value& value, rpc_message& out);

/// The answer to the request with this id, in one line. Both are JSON. `head`: members that its result begins with.
std::string rpc_result(std::string_view id, std::string_view result, std::string_view head = {});

/// `data` is JSON; empty: none.
std::string rpc_error(std::string_view id, rpc_code code, std::string_view message, std::string_view data = {});

/// With what each result begins since `single_version`.
std::string result_head(std::string_view server_version);

/// MCP's UnsupportedProtocolVersionError. `id` is empty for a notification or a batch.
response refuse_unknown_version(std::string_view id, std::string_view requested);

/// Refuses a message of `single_version` or later that does not say what it must, or says something else than its
/// `headers`; who passes on what a program wrote has none.
std::optional<response> check_message(const request& x, const rpc_message& message, bool headers);

} // namespace overwatch::http
