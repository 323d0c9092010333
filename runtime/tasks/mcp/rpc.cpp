#include "runtime/tasks/mcp/rpc.hpp"

#include "config/text/digits.hpp"
#include "config/text/json_member.hpp"

#include <utility>

namespace overwatch::mcp {

namespace {

constexpr size_t deepest_message = 64;
constexpr int64_t method_not_found = -32601;

std::string rpc_error_text(const json::value& id, int64_t code, const std::string& message) {
  return json_of(
    json::object{{"jsonrpc", "2.0"}, {"id", id}, {"error", json::object{{"code", code}, {"message", message}}}});
}

// Nothing that a server may ask is offered here: it gets no models, no files and no people.
std::string response_to(const json::value& id, const std::string& method) {
  if (method == "ping")
    return json_of(json::object{{"jsonrpc", "2.0"}, {"id", id}, {"result", json::object{}}});
  return rpc_error_text(id, method_not_found, "this client only calls tools and supports no server requests");
}

// Some servers return the number as a string.
std::optional<int64_t> request_id_in(const json::value& id) {
  const auto text = if_text(id);
  return text ? strings::parse_number<int64_t>(*text) : integer_of(id);
}

reply reply_in(json::object& message) {
  const auto* error = message.if_contains("error");
  auto* result = message.if_contains("result");
  reply out;
  if (error != nullptr && !error->is_null() && (result == nullptr || result->is_null())) {
    out.what = reply::fate::refused;
    if (const auto* details = error->if_object()) {
      const auto* code = details->if_contains("code");
      out.code = code == nullptr ? 0 : integer_of(*code).value_or(0);
      out.problem = text_in(*details, "message");
    }
    if (out.problem.empty())
      out.problem = if_text(*error).value_or("an error without a message");
  } else if (result != nullptr) {
    out.what = reply::fate::answered;
    out.result = std::move(*result);
  } else {
    out = unreadable_reply("it has neither `result` nor `error`");
  }
  return out;
}

void add_message(json::value& value, std::vector<incoming>& all) {
  auto* message = value.if_object();
  if (message == nullptr)
    return;
  incoming out;
  const auto* id = message->if_contains("id");
  auto method = text_in(*message, "method");
  if (method.empty()) {
    out.answered = id == nullptr ? std::nullopt : request_id_in(*id);
    const auto has_outcome = message->contains("result") || message->contains("error");
    if (message->contains("jsonrpc") ? !out.answered && !has_outcome : !out.answered || !has_outcome)
      return; // a log line, for example
    out.answer = reply_in(*message);
  } else if (id != nullptr) {
    out.response = response_to(*id, method);
  } else {
    out.method = std::move(method);
    if (auto* parameters = message->if_contains("params"); parameters != nullptr && parameters->is_object())
      out.parameters = std::move(parameters->get_object());
  }
  all.push_back(std::move(out));
}

// Neither side may be left waiting for a message that cannot be parsed.
std::vector<incoming> unparsed_message(const envelope& found, const std::string& problem) {
  json::value id;
  const auto has_id = !parse_json(found.id(), {}, id);
  incoming out;
  if (found.is_response()) {
    out.answer = unreadable_reply(problem);
    out.answered = has_id ? request_id_in(id) : std::nullopt;
  } else if (found.has_method() && has_id) {
    out.response = rpc_error_text(id, parse_error_code, problem);
  } else {
    return {};
  }
  return {std::move(out)};
}

// Programs print text without a line end, so that their next response continues that line.
std::vector<incoming> response_after_text(std::string_view line) {
  json::value value;
  std::vector<incoming> out;
  const auto start = line.find('{');
  if (start != std::string_view::npos && !parse_json(line.substr(start), {}, value, deepest_message) &&
      value.as_object().contains("jsonrpc") && !value.as_object().contains("method"))
    add_message(value, out);
  return out;
}

} // namespace

std::string request_text(int64_t id, std::string_view method, json::object parameters) {
  auto& meta = parameters["_meta"];
  if (!meta.is_object())
    meta.emplace_object();
  meta.get_object()["progressToken"] = id;
  return json_of(json::object{{"jsonrpc", "2.0"}, {"id", id}, {"method", method}, {"params", std::move(parameters)}});
}

std::string notification_text(std::string_view method, json::object parameters) {
  return json_of(json::object{{"jsonrpc", "2.0"}, {"method", method}, {"params", std::move(parameters)}});
}

std::string too_large_text() { return "it is larger than " + std::to_string(longest_message >> 20U) + " MiB"; }

reply unreadable_reply(std::string problem) {
  reply out;
  out.what = reply::fate::unreadable;
  out.problem = std::move(problem);
  return out;
}

void message_reader::feed(std::string_view piece) {
  envelope_.feed(piece);
  too_large_ = too_large_ || text_.size() + piece.size() > longest_message;
  text_.append(piece.substr(0, longest_message - text_.size()));
}

std::vector<incoming> message_reader::finish() {
  const auto text = std::exchange(text_, {});
  const auto found = std::exchange(envelope_, {});
  json::value value;
  if (std::exchange(too_large_, false))
    problem_ = too_large_text();
  else
    problem_ = parse_json(text, {}, value, deepest_message).value_or(syntax_error{}).message;
  if (!problem_.empty()) {
    const auto start = text.find_first_not_of(" \t\r\n");
    const auto is_json = start != std::string::npos && (text[start] == '{' || text.compare(start, 2, "[{") == 0);
    return is_json ? unparsed_message(found, problem_) : response_after_text(text);
  }
  std::vector<incoming> out;
  if (auto* batch = value.if_array())
    for (auto& one : *batch)
      add_message(one, out);
  else
    add_message(value, out);
  return out;
}

std::optional<int64_t> progress_of(const incoming& x) {
  const auto* token = x.method == "notifications/progress" ? x.parameters.if_contains("progressToken") : nullptr;
  return token == nullptr ? std::nullopt : integer_of(*token);
}

} // namespace overwatch::mcp
