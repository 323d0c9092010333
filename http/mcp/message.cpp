#include "http/mcp/message.hpp"

#include "http/json/base64.hpp"

#include <tuple>

namespace overwatch::http {

namespace {

constexpr std::string_view version_member = "io.modelcontextprotocol/protocolVersion";
constexpr std::string_view abilities_member = "io.modelcontextprotocol/clientCapabilities";
constexpr std::string_view server_member = "io.modelcontextprotocol/serverInfo";

// As a header carries a text that is none for headers.
std::string header_text(std::string_view x) {
  constexpr std::string_view begin = "=?base64?";
  constexpr std::string_view end = "?=";
  if (x.size() < begin.size() + end.size() || x.substr(0, begin.size()) != begin ||
      x.substr(x.size() - end.size()) != end)
    return std::string{x};
  return from_base64(x.substr(begin.size(), x.size() - begin.size() - end.size())).value_or(std::string{x});
}

// The first header that does not say what the message says; empty: there is none.
std::string wrong_header(const request& x, const rpc_message& message) {
  auto tool = message.method == "tools/call" ? member_text(message.parameters, "name") : std::string_view{};
  for (auto [name, sent, meant] : {std::tuple{"MCP-Protocol-Version", std::string{x.mcp_version}, message.version},
                                   {"Mcp-Method", std::string{x.mcp_method}, message.method},
                                   {"Mcp-Name", header_text(x.mcp_name), tool}})
    if (sent != meant && !meant.empty())
      return std::string{name} + (sent.empty() ? " is missing" : " does not match") + "; the message has \"" +
             std::string{meant.substr(0, 100)} + '"';
  return {};
}

response refuse_message(const rpc_message& x, rpc_code code, std::string_view text) {
  return json_response(rpc_error(x.id, code, text), 400);
}

} // namespace

std::string known_versions() {
  std::string out;
  append_quoted(out += '[', single_version);
  for (auto version : greeting_versions)
    append_quoted(out += ',', version);
  return out + ']';
}

std::string read_message(const json::value& value, rpc_message& out) {
  const auto* object = value.if_object();
  if (object == nullptr)
    return "a message must be an object such as {\"jsonrpc\": \"2.0\", \"id\": 1, \"method\": \"tools/list\"}";
  if (const auto* id = object->if_contains("id")) {
    if (!if_text(*id) && !number_of(*id))
      return "`id` must be a string or a number";
    out.id = json_of(*id);
  }
  out.method = member_text(object, "method");
  if (out.method.empty() && !object->contains("result") && !object->contains("error"))
    return "`method` is missing";
  if (const auto* parameters = object->if_contains("params")) {
    out.parameters = parameters->if_object();
    if (out.parameters == nullptr)
      return "`params` must be an object";
  }
  if (const auto* meta = member_of(out.parameters, "_meta"))
    out.meta = meta->if_object();
  out.version = member_text(out.meta, version_member);
  return {};
}

std::string rpc_result(std::string_view id, std::string_view result, std::string_view head) {
  std::string out;
  object_writer json{out};
  json.text("jsonrpc", "2.0").raw("id", id);
  auto& whole = json.member("result");
  if (head.empty())
    whole += result;
  else
    whole.append("{").append(head).append(result == "{}" ? "" : ",").append(result.substr(1));
  json.close();
  return out;
}

std::string rpc_error(std::string_view id, rpc_code code, std::string_view message, std::string_view data) {
  std::string out;
  object_writer json{out};
  json.text("jsonrpc", "2.0");
  if (!id.empty() || code != rpc_code::version) // JSON-RPC has null for an unknown id, but this error's schema does not
    json.raw("id", id.empty() ? "null" : id);
  object_writer error{json.member("error")};
  append_number(error.member("code"), static_cast<int64_t>(code));
  error.text("message", message);
  if (!data.empty())
    error.raw("data", data);
  error.close();
  json.close();
  return out;
}

std::string result_head(std::string_view server_version) {
  std::string out;
  object_writer json{out};
  json.text("resultType", "complete");
  object_writer meta{json.member("_meta")};
  object_writer{meta.member(server_member)}.text("name", "overwatch").text("version", server_version).close();
  meta.close();
  return out.substr(1); // it is the beginning of an object, and more follows
}

response refuse_unknown_version(std::string_view id, std::string_view requested) {
  std::string data;
  object_writer{data}.raw("supported", known_versions()).text("requested", requested.substr(0, 100)).close();
  return json_response(rpc_error(id, rpc_code::version, "Unsupported protocol version", data), 400);
}

std::optional<response> check_message(const request& x, const rpc_message& message, bool headers) {
  if (auto wrong = headers ? wrong_header(x, message) : std::string{}; !wrong.empty())
    return refuse_message(message, rpc_code::headers, "Header mismatch: " + wrong);
  if (!message.version.empty() && message.version != single_version)
    return refuse_unknown_version(message.id, message.version);
  const auto* abilities = member_of(message.meta, abilities_member);
  if (message.version.empty() || abilities == nullptr || !abilities->is_object())
    return refuse_message(message, rpc_code::parameters,
                          "`params._meta` requires a string `" + std::string{version_member} + "` and an object `" +
                            std::string{abilities_member} + '`');
  return std::nullopt;
}

} // namespace overwatch::http
