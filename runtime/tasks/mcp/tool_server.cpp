#include "runtime/tasks/mcp/tool_server.hpp"

#include "config/text/json.hpp"
#include "config/settings/values.hpp"
#include "config/text/json_member.hpp"
#include "config/text/strings.hpp"
#include "http/mcp/message.hpp"
#include "runtime/handlers/output_lines.hpp"
#include "runtime/tasks/mcp/program_link.hpp"
#include "runtime/tasks/mcp/web_link.hpp"

#include <algorithm>
#include <cctype>

namespace overwatch::mcp {

namespace {

using steady = std::chrono::steady_clock;

constexpr milliseconds greeting_limit{120'000}; // a program may be fetched first
constexpr size_t most_pages = 100;

// Codes of JSON-RPC that say the same the next time.
constexpr int64_t unknown_method = -32601;
constexpr int64_t wrong_parameters = -32602;

log_level level_of(const std::string& name) {
  if (name == "debug")
    return log_level::debug;
  if (name == "warning")
    return log_level::warning;
  return name == "info" || name == "notice" || name.empty() ? log_level::info : log_level::error;
}

// What a server says while a tool runs.
void tell_attempt(remote_attempt& attempt, std::string_view method, const json::object& said) {
  if (method == "notifications/progress") {
    auto done = number_in(said, "progress").value_or(0);
    auto all = number_in(said, "total").value_or(0);
    attempt.progress(all > 0 ? std::clamp(100 * done / all, 0.0, 100.0) : 0,
                     valid_utf8(text_in(said, "message"), task_limits::message_bytes));
  } else if (method == "notifications/message") {
    const auto* data = said.if_contains("data");
    auto text = data == nullptr ? std::nullopt : if_text(*data);
    auto message = text ? std::string{*text} : text_in(said, "logger");
    attempt.log(level_of(text_in(said, "level")), valid_utf8(message, task_limits::message_bytes),
                text || data == nullptr ? std::string{} : json_of(*data));
  }
}

// The texts in what a tool answered.
std::vector<std::string> texts_in(const json::object& answer) {
  std::vector<std::string> out;
  for (const auto& part : array_in(answer, "content"))
    if (text_in(part, "type") == "text")
      out.push_back(text_in(part, "text"));
  return out;
}

bool is_json_text(const std::string& text) {
  json::value value;
  return !parse_json(text, {}, value);
}

json::object client_info() { return {{"name", "overwatch"}, {"version", OVERWATCH_VERSION}}; }

// Some tools can only be called in a way that is not spoken here.
bool can_be_called(const json::object& tool) {
  const auto* execution = tool.if_contains("execution");
  return execution == nullptr || !execution->is_object() ||
         text_in(execution->get_object(), "taskSupport") != "required";
}

} // namespace

std::map<std::string, std::string> served_types(const std::string& server, const mcp_server_settings& x,
                                                const std::vector<std::string>& tools,
                                                std::vector<std::string>& problems) {
  std::map<std::string, std::string> out;
  for (const auto& [tool, type] : x.tools) {
    if (std::find(tools.begin(), tools.end(), tool) == tools.end())
      problems.push_back("the server has no tool " + tool);
    else
      out[type] = tool;
  }
  if (!x.tools.empty())
    return out;
  for (const auto& tool : tools) {
    auto type = "mcp." + server + "." + tool;
    std::transform(type.begin(), type.end(), type.begin(), [](unsigned char c) {
      return std::isalnum(c) != 0 || c == '_' || c == '.' || c == '-' ? static_cast<char>(std::tolower(c)) : '_';
    });
    if (!names_task_type(type))
      problems.push_back("the name of the tool " + tool +
                         " is too long for a task type; map it to a shorter one with `tools`");
    else if (out.size() == worker_limits::task_types)
      problems.push_back("the server has more than " + std::to_string(worker_limits::task_types) +
                         " tools; select some with `tools`; skipped: " + tool);
    else if (!out.emplace(type, tool).second)
      problems.push_back("the tools " + out[type] + " and " + tool +
                         " map to the same task type; assign different ones with `tools`");
  }
  return out;
}

std::string task_result(const json::value& answer) {
  if (!answer.is_object())
    throw attempt_failed{"the server's response is not a tool result", false};
  const auto& object = answer.get_object();
  if (text_in(object, "resultType") == "input_required")
    throw attempt_failed{"the tool requested more input while running, which a task cannot provide", false};
  auto texts = texts_in(object);
  if (const auto* failed = object.if_contains("isError");
      failed != nullptr && failed->is_bool() && failed->get_bool()) {
    const auto why = strings::join(texts, "\n");
    throw attempt_failed{why.empty() ? "the tool failed without an error message"
                                     : valid_utf8(why, task_limits::message_bytes)};
  }
  const auto* structured = object.if_contains("structuredContent");
  const auto* content = object.if_contains("content");
  std::string out;
  if (structured != nullptr && !structured->is_null())
    out = json_of(*structured);
  else if (content == nullptr || !content->is_array() || content->get_array().size() != 1 || texts.size() != 1)
    out = json_of(answer);
  else if (is_json_text(texts.front()))
    out = std::move(texts.front());
  else
    append_quoted(out, texts.front());
  if (out.size() > task_limits::result_bytes)
    throw attempt_failed{"the tool's result has " + std::to_string(out.size()) + " bytes; the maximum is " +
                           std::to_string(task_limits::result_bytes),
                         false};
  return out;
}

std::unique_ptr<tool_server> tool_server::connect(const std::string& name, const mcp_server_settings& x,
                                                  const std::function<bool()>& stop, std::string& problem) {
  auto link = x.url.empty() ? start_program(name, x, problem) : open_web(x, problem);
  if (!link)
    return nullptr;
  std::unique_ptr<tool_server> out{new tool_server{std::move(link)}};
  problem = out->greet(stop);
  // New servers refuse a greeting; the other way round, old ones may say nothing at all.
  if (!problem.empty() && out->alive() && !stop() && out->speak_without_greeting(stop).empty())
    problem.clear();
  return problem.empty() ? std::move(out) : nullptr;
}

std::string tool_server::greet(const std::function<bool()>& stop) {
  question hello;
  hello.method = "initialize";
  hello.parameters = {{"protocolVersion", http::greeting_versions.front()},
                      {"capabilities", json::object{}},
                      {"clientInfo", client_info()}};
  hello.limit = greeting_limit;
  hello.stop = stop;
  auto answer = link_->ask(std::move(hello));
  if (answer.what != reply::fate::answered)
    return answer.problem;
  auto version = answer.result.is_object() ? text_in(answer.result.get_object(), "protocolVersion") : std::string{};
  if (std::find(http::greeting_versions.begin(), http::greeting_versions.end(), version) ==
      http::greeting_versions.end())
    return "the server uses an unsupported protocol version: " + valid_utf8(version, 40);
  link_->use_version(version);
  link_->tell("notifications/initialized", {});
  return {};
}

std::string tool_server::speak_without_greeting(const std::function<bool()>& stop) {
  greeted_ = false;
  link_->use_version(std::string{http::single_version});
  auto who = question_with("server/discover", {});
  who.limit = listing_limit;
  who.stop = stop;
  auto answer = link_->ask(std::move(who));
  const auto* known = answer.result.is_object() ? answer.result.get_object().if_contains("supportedVersions") : nullptr;
  if (answer.what != reply::fate::answered || known == nullptr || !known->is_array())
    return answer.problem.empty() ? "the server did not report its protocol versions" : answer.problem;
  const auto& versions = known->get_array();
  auto speaks = std::any_of(versions.begin(), versions.end(),
                            [](const json::value& x) { return if_text(x).value_or("") == http::single_version; });
  return speaks ? "" : "none of the server's protocol versions is supported: " + valid_utf8(json_of(*known), 100);
}

question tool_server::question_with(std::string_view method, json::object parameters) const {
  question out;
  out.method = method;
  if (!greeted_) {
    parameters["_meta"] = {{"io.modelcontextprotocol/protocolVersion", http::single_version},
                           {"io.modelcontextprotocol/clientCapabilities", json::object{}},
                           {"io.modelcontextprotocol/clientInfo", client_info()},
                           {"io.modelcontextprotocol/logLevel", "info"}};
    mirrored_arguments mirrored;
    {
      const std::lock_guard lock{mutex_};
      if (auto tool = mirrored_.find(text_in(parameters, "name")); tool != mirrored_.end())
        mirrored = tool->second;
    }
    out.headers = request_headers(method, parameters, mirrored);
  }
  out.parameters = std::move(parameters);
  return out;
}

// Remembers what its calls need. False when it cannot be called.
bool tool_server::take_tool(const json::object& tool) {
  if (!can_be_called(tool))
    return false;
  const auto* schema = greeted_ ? nullptr : tool.if_contains("inputSchema");
  if (schema == nullptr)
    return true;
  auto mirrored = mirrored_in(*schema);
  if (!mirrored)
    return false;
  const std::lock_guard lock{mutex_};
  mirrored_[text_in(tool, "name")] = std::move(*mirrored);
  return true;
}

std::optional<std::vector<std::string>> tool_server::list_tools(const std::function<bool()>& stop, std::string& problem,
                                                                milliseconds limit) {
  std::vector<std::string> out;
  std::string cursor;
  for (size_t page = 0; page < most_pages; ++page) {
    auto next = question_with("tools/list", cursor.empty() ? json::object{} : json::object{{"cursor", cursor}});
    next.stop = [this, &stop, limit, until = steady::now() + limit]() mutable {
      if (calls_ > 0)
        until = steady::now() + limit;
      return stop() || steady::now() >= until;
    };
    auto answer = link_->ask(std::move(next));
    const auto* tools = answer.result.is_object() ? answer.result.get_object().if_contains("tools") : nullptr;
    if (answer.what != reply::fate::answered || tools == nullptr || !tools->is_array()) {
      problem = answer.problem.empty() ? "the server did not list its tools" : answer.problem;
      return std::nullopt;
    }
    for (const auto& tool : tools->get_array())
      if (tool.is_object() && take_tool(tool.get_object()))
        out.push_back(text_in(tool.get_object(), "name"));
    cursor = text_in(answer.result.get_object(), "nextCursor");
    if (cursor.empty())
      break;
  }
  return out;
}

std::string tool_server::call(const std::string& tool, remote_attempt& attempt) {
  json::value arguments;
  if (auto error = parse_json(attempt.payload().empty() ? "{}" : attempt.payload(), {}, arguments))
    throw attempt_failed{"the payload is not valid JSON: " + error->message, false};
  auto x = question_with("tools/call", {{"name", tool}, {"arguments", std::move(arguments)}});
  x.stop = [&attempt] { return attempt.stopping(); };
  x.heard = [&attempt](std::string_view method, const json::object& said) { tell_attempt(attempt, method, said); };
  ++calls_;
  auto answer = link_->ask(std::move(x));
  --calls_;
  switch (answer.what) {
  case reply::fate::answered:
    return task_result(answer.result);
  case reply::fate::refused:
    throw attempt_failed{"the server rejected the call: " + valid_utf8(answer.problem, task_limits::message_bytes / 2),
                         answer.code != unknown_method && answer.code != wrong_parameters};
  case reply::fate::unreadable: // the tool has run: a retry would run it again, most likely with the same response
    throw attempt_failed{
      "the server's response cannot be read: " + valid_utf8(answer.problem, task_limits::message_bytes / 2), false};
  case reply::fate::stopped:
    throw attempt_failed{"stopped: " + std::string{name_of(attempt.reason().value_or(stop_reason::cancelled))}};
  case reply::fate::lost:
    break;
  }
  throw attempt_lost{"no response from the server: " + valid_utf8(answer.problem, task_limits::message_bytes / 2)};
}

} // namespace overwatch::mcp
