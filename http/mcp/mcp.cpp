#include "http/mcp/mcp.hpp"

#include "config/text/percent.hpp"
#include "http/api/door_guard.hpp"
#include "http/mcp/message.hpp"
#include "http/mcp/tools.hpp"
#include "http/mcp/wait.hpp"
#include "http/api/service.hpp"

#include <algorithm>

namespace overwatch::http {

namespace {

constexpr std::string_view mcp_instructions =
  "Overwatch runs tasks durably: submitted tasks survive restarts, and are scheduled, retried and logged. "
  "list_task_types lists what can run. submit_task returns immediately, and wait_for_task returns the result. why_task "
  "explains what a task is waiting for.";

constexpr size_t most_messages = 100; // of one batch
constexpr size_t envelope_depth = 4;  // what a message puts around a tool's arguments

// How long a client may take the list of tools for the present one: it changes with the node's version and its key.
constexpr uint64_t fresh_ms = 300'000;

bool begins_with_greeting(std::string_view version) {
  return std::find(greeting_versions.begin(), greeting_versions.end(), version) != greeting_versions.end();
}

// -- who may use what --------------------------------------------------------------

bool may_use(const caller& who, needs needed) {
  return who.role && permits(*who.role, needed) && !exceeds_limits(who, needed);
}

const route* route_of(const mcp_tool& tool) {
  for (const auto& x : native_routes())
    if (x.method == tool.method && x.pattern == tool.path)
      return &x;
  return nullptr;
}

response refuse_tool(const caller& who, const mcp_tool& tool, needs needed) {
  auto text = std::string{tool.name} + " requires the role " + std::string{name_of(needed)};
  if (who.role)
    text += "; this client has the role " + std::string{overwatch::name_of(*who.role)};
  if (is_limited(who))
    text += ", limited to some tasks";
  return error_response(403, "forbidden", text + ". Ask the node's administrator for an access key that permits it");
}

// -- tools -------------------------------------------------------------------------

// The request that a call of a tool stands for.
struct tool_request {
  request what;
  std::string path;
  error_list errors;
};

std::string plain_text(const json::value& x) {
  auto text = if_text(x);
  return text ? std::string{*text} : json_of(x);
}

void add_parameter(tool_request& to, std::string_view name, const json::value& value,
                   query::form how = query::form::comma_list) {
  if (const auto* elements = value.if_array())
    for (const auto& element : *elements)
      add_parameter(to, name, element, query::form::literal);
  else
    to.what.parameters.add(name, plain_text(value), how, to.errors);
}

// Replaces each `{name}` in the path with the argument of that name, and removes it from `arguments`.
void take_path(const mcp_tool& tool, json::object& arguments, tool_request& out) {
  out.path = tool.path;
  for (auto open = out.path.find('{'); open != std::string::npos; open = out.path.find('{', open + 1)) {
    auto name = out.path.substr(open + 1, out.path.find('}', open) - open - 1);
    auto* value = arguments.if_contains(name);
    if (value == nullptr)
      continue; // it is refused as missing
    if (plain_text(*value).empty()) {
      refuse_missing(place{}, out.errors, name);
    } else {
      out.what.values.push_back(plain_text(*value));
      out.path.replace(open, name.size() + 2, percent_encode(out.what.values.back()));
    }
    arguments.erase(name);
  }
}

// The route would not notice a misspelled argument, and would get no body. Its query parameter, if any, is an argument
// too.
void take_body_argument(const mcp_tool& tool, const route& route, const json::object& arguments, tool_request& out) {
  const place body;
  for (const auto& member : arguments)
    if (const std::string_view name{member.key().data(), member.key().size()}; name == tool.body_argument)
      append_json(out.what.body, member.value());
    else if (name == route.query)
      add_parameter(out, name, member.value());
    else
      refuse_unknown(body.child(name), out.errors, name, {std::string{tool.body_argument}});
}

response ask_route(service& s, const request& x, const mcp_tool& tool, const route& route, json::object arguments,
                   tool_request& call) {
  if (!may_use(x.who, route.role))
    return refuse_tool(x.who, tool, route.role);
  if (tool.method == "GET") {
    call.what.parameters = query{tool.usual_query, call.errors};
    for (const auto& member : arguments)
      add_parameter(call, {member.key().data(), member.key().size()}, member.value());
    call.what.parameters.check(route.query, call.errors);
  } else if (!tool.body_argument.empty()) {
    take_body_argument(tool, route, arguments, call);
  } else {
    append_json(call.what.body, arguments);
    arguments.clear(); // before the route parses them again
  }
  if (!call.errors.empty())
    return error_response(call.errors);
  call.what.path = call.path;
  call.what.content_type = "application/json";
  call.what.who = x.who;
  auto out = run_route(s, route, call.what);
  if (out.later)
    return error_response(400, "invalid", std::string{tool.name} + " does not wait: use wait_for_task");
  return out;
}

response call_tool(service& s, const request& x, const mcp_tool& tool, json::object arguments) {
  const auto* route = route_of(tool);
  if (route == nullptr)
    throw std::logic_error{"the tool " + std::string{tool.name} + " has no route"};
  tool_request call;
  for (const auto& name : needed_arguments(tool))
    if (!arguments.contains(name))
      refuse_missing(place{}, call.errors, name);
  take_path(tool, arguments, call);
  if (tool.waits) // in a batch: the limit is not for the route
    arguments.clear();
  auto answer = ask_route(s, x, tool, *route, std::move(arguments), call);
  visitor seen;
  seen.method = tool.method;
  seen.path = call.path;
  s.entrance.record(seen, x.who, !route->is_audited, answer.status, answer.audit);
  return answer;
}

// -- methods -----------------------------------------------------------------------

std::string greeting(const service& s, const json::object* parameters) {
  auto wanted = member_text(parameters, "protocolVersion");
  std::string out;
  object_writer json{out};
  json.text("protocolVersion", begins_with_greeting(wanted) ? wanted : greeting_versions.front())
    .raw("capabilities", R"({"tools":{}})");
  object_writer self{json.member("serverInfo")};
  self.text("name", "overwatch").text("title", "Overwatch").text("version", s.options.version).close();
  json.text("instructions", mcp_instructions).close();
  return out;
}

void say_fresh(object_writer& json) { json.integer("ttlMs", fresh_ms).text("cacheScope", "private"); }

// What clients that do not greet may ask.
std::string introduction() {
  std::string out;
  object_writer json{out};
  json.raw("supportedVersions", known_versions())
    .raw("capabilities", R"({"tools":{}})")
    .text("instructions", mcp_instructions);
  say_fresh(json);
  json.close();
  return out;
}

// Those that this client may use: a model is not offered what would be refused.
std::string list_tools(const caller& who, bool says_fresh) {
  std::vector<const mcp_tool*> offered;
  for (const auto& tool : mcp_tools())
    if (const auto* route = route_of(tool); route != nullptr && may_use(who, route->role))
      offered.push_back(&tool);
  std::string out;
  object_writer json{out};
  auto& list = json.member("tools");
  append_array(list, offered, [&](const mcp_tool* tool) { list += listed_tool(*tool); });
  if (says_fresh)
    say_fresh(json);
  json.close();
  return out;
}

std::string unknown_tool(std::string_view name) {
  auto text = "unknown tool \"" + std::string{name.substr(0, 100)} + "\"; available tools:";
  for (const auto& tool : mcp_tools())
    text.append(&tool == &mcp_tools().front() ? " " : ", ").append(tool.name);
  return text;
}

const mcp_tool* named_tool(const rpc_message& message) {
  return message.method == "tools/call" ? find_mcp_tool(member_text(message.parameters, "name")) : nullptr;
}

// Without those that are null: so models leave an argument open.
json::object arguments_of(const rpc_message& message) {
  json::object out;
  if (const auto* value = member_of(message.parameters, "arguments"); value != nullptr && value->is_object())
    for (const auto& member : value->get_object())
      if (!member.value().is_null())
        out.emplace(member.key(), member.value());
  return out;
}

std::string unknown_method(const rpc_message& message) {
  return rpc_error(message.id, rpc_code::method,
                   "unknown method \"" + std::string{message.method.substr(0, 100)} +
                     "\": this server has tools, but no resources or prompts");
}

std::string call_named(service& s, const request& x, const rpc_message& message, std::string_view head = {}) {
  const auto* tool = named_tool(message);
  if (tool == nullptr)
    return rpc_error(message.id, rpc_code::parameters, unknown_tool(member_text(message.parameters, "name")));
  const auto* arguments = member_of(message.parameters, "arguments");
  if (arguments != nullptr && !arguments->is_object() && !arguments->is_null())
    return rpc_error(message.id, rpc_code::parameters, "`arguments` must be an object");
  return rpc_result(message.id, tool_result(call_tool(s, x, *tool, arguments_of(message))), head);
}

std::string call_method(service& s, const request& x, const rpc_message& message) {
  if (message.method == "initialize")
    return rpc_result(message.id, greeting(s, message.parameters));
  if (message.method == "ping")
    return rpc_result(message.id, "{}");
  if (message.method == "tools/list")
    return rpc_result(message.id, list_tools(x.who, false));
  return message.method == "tools/call" ? call_named(s, x, message) : unknown_method(message);
}

// -- messages ----------------------------------------------------------------------

// Empty when nobody waits for an answer: a notification, or the answer to something.
std::string answer_message(service& s, const request& x, const json::value& value) {
  rpc_message message;
  if (auto wrong = read_message(value, message); !wrong.empty())
    return rpc_error(message.id, rpc_code::request, wrong);
  return message.id.empty() || message.method.empty() ? std::string{} : call_method(s, x, message);
}

response answered(std::string text) {
  if (text.empty())
    return json_response({}, 202);
  return json_response(std::move(text));
}

// The HTTP request was counted against the rate limit, which covers one call. Each further call counts by itself.
std::string answer_batch_entry(service& s, const request& x, const json::value& value, size_t& calls) {
  rpc_message message;
  auto is_call = read_message(value, message).empty() && !message.id.empty() && message.method == "tools/call";
  if (auto refused = is_call && ++calls > 1 ? s.entrance.charge(x.who) : std::nullopt)
    return rpc_result(message.id, tool_result(*refused));
  return answer_message(s, x, value);
}

// Clients of 2025-03-26 may send several messages at once. None of them waits for a task.
response answer_batch(service& s, const request& x, const json::array& batch) {
  if (batch.empty() || batch.size() > most_messages)
    return json_response(
      rpc_error({}, rpc_code::request, "a batch must have 1 to " + std::to_string(most_messages) + " messages"), 400);
  std::string all;
  size_t calls = 0;
  for (const auto& value : batch)
    if (auto text = answer_batch_entry(s, x, value, calls); !text.empty())
      all.append(all.empty() ? "[" : ",").append(text);
  return answered(all.empty() ? all : all + ']');
}

// A call that waits, if it may; else it is answered like the others, which says why not.
std::optional<response> begin_wait(service& s, const request& x, const rpc_message& message,
                                   std::string_view head = {}) {
  const auto* tool = message.id.empty() ? nullptr : named_tool(message);
  if (tool == nullptr || !tool->waits || !may_use(x.who, route_of(*tool)->role))
    return std::nullopt;
  mcp_wait wait;
  wait.request_id = message.id;
  wait.result_head = head;
  if (const auto* token = member_of(message.meta, "progressToken"))
    wait.progress_token = json_of(*token);
  if (auto refused = read_wait(arguments_of(message), wait))
    return json_response(rpc_result(message.id, tool_result(*refused), head));
  return hold_for_task(s, std::move(wait));
}

// Since `single_version`.
response answer_single(service& s, const request& x, const rpc_message& message, bool headers) {
  if (message.id.empty())
    return answered({});
  if (auto refused = check_message(x, message, headers))
    return std::move(*refused);
  auto head = result_head(s.options.version);
  if (message.method == "server/discover")
    return answered(rpc_result(message.id, introduction(), head));
  if (message.method == "tools/list")
    return answered(rpc_result(message.id, list_tools(x.who, true), head));
  if (message.method != "tools/call")
    return json_response(unknown_method(message), 404);
  if (auto waiting = begin_wait(s, x, message, head))
    return std::move(*waiting);
  return answered(call_named(s, x, message, head));
}

response serve_mcp(service& s, const request& x, bool headers) {
  json::value value;
  if (auto error = parse_bounded_json(x.body, {}, value, user_data::in_members, usual_json_depth + envelope_depth))
    return json_response(rpc_error({}, rpc_code::parse, error->message), 400);
  rpc_message message;
  auto is_message = !value.is_array() && read_message(value, message).empty();
  if (message.method != "initialize") { // which says in itself what the client speaks
    if (is_message && (!message.version.empty() || x.mcp_version == single_version))
      return answer_single(s, x, message, headers);
    if (!x.mcp_version.empty() && !begins_with_greeting(x.mcp_version))
      return refuse_unknown_version(message.id, x.mcp_version);
  }
  if (const auto* batch = value.if_array())
    return answer_batch(s, x, *batch);
  if (auto waiting = is_message ? begin_wait(s, x, message) : std::nullopt)
    return std::move(*waiting);
  return answered(answer_message(s, x, value));
}

response serve_agent(service& s, const request& x) { return serve_mcp(s, x, true); }

// `overwatch mcp` passes on what an agent writes to its standard input: without headers.
response serve_relay(service& s, const request& x) { return serve_mcp(s, x, false); }

} // namespace

std::vector<route> mcp_routes() {
  const auto with_messages = [](route x) -> route {
    return x.needs_body("McpMessage")
      .example("tools", R"({"jsonrpc": "2.0", "id": 1, "method": "tools/list"})")
      .example("call", R"({"jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": {"name": "submit_task",
        "arguments": {"name": "look", "task_type": "system_health"}}})")
      .returns(200, "McpMessage",
               "The response. A waiting tool called with a progress token returns a stream, with progress "
               "notifications first.")
      .as("text/event-stream", "McpResponseStream")
      .returns(202, "The message was a notification, which has no response.")
      .returns(400, "McpError",
               "Invalid HTTP or JSON, an empty or oversized batch, an unsupported protocol version, or headers that "
               "contradict the message.")
      .returns(404, "McpMessage", "Unknown method (protocol version 2026-07-28 and later).")
      .never_returns({504})
      .unaudited();
  };
  std::vector<route> rows{
    with_messages(route{"POST", "/mcp", needs::any_role, serve_agent}
                    .named("mcp", "Call MCP (Model Context Protocol) tools")
                    .details("Stateless Streamable HTTP, without sessions. From protocol version 2026-07-28, the "
                             "MCP-Protocol-Version, Mcp-Method and Mcp-Name headers must match the message.")),
    with_messages(
      route{"POST", "/api/overwatch/mcp", needs::any_role, serve_relay}
        .named("mcpBelowRoot", "Call MCP tools under the API prefix")
        .details("Like /mcp, but without the protocol's headers. For programs that relay an agent's messages.")),
  };
  return tagged("dialects", std::move(rows));
}

} // namespace overwatch::http
