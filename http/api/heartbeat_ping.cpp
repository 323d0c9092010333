#include "http/api/heartbeat_ping.hpp"

#include "config/text/encoding.hpp"
#include "config/monitors/monitor_options.hpp"
#include "http/json/json_text.hpp"
#include "messages/heartbeat.hpp"

#include <sodium.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <iterator>

namespace overwatch::http {

namespace {

bool is_ping_token_of(const monitor_record& x, const std::string& token) {
  auto stored = x.definition.options.find(ping_token_option);
  return x.definition.kind == monitor_kind::heartbeat && stored != x.definition.options.end() &&
         stored->second.size() == token.size() && sodium_memcmp(stored->second.data(), token.data(), token.size()) == 0;
}

struct ping_path_parts {
  std::string name; ///< empty: the path has only the token
  std::string token;
  std::optional<std::string> signal{};
};

// Two segments are a token and a signal, or a name and a token. A name may look like a token, but a signal cannot.
ping_path_parts read_ping_path(const std::vector<std::string>& x) {
  constexpr size_t token_length = 32;
  if (x.size() == 1)
    return {{}, x[0]};
  if (x.size() > 2)
    return {x[0], x[1], x[2]};
  if (x[0].size() == token_length && x[1].size() != token_length)
    return {{}, x[0], x[1]};
  return {x[0], x[1]};
}

caf::expected<std::vector<monitor_record>> heartbeats_at(service& s, const ping_path_parts& path) {
  auto found = s.ask<monitors_reply>(
    monitors_request{path.name.empty() ? std::string{ping_token_lookup} + path.token : path.name});
  if (!found && describe(found.error()).code != ec::not_found)
    return std::move(found.error());
  std::vector<monitor_record> result;
  if (found)
    std::copy_if(found->monitors.begin(), found->monitors.end(), std::back_inserter(result),
                 [&path](const monitor_record& x) { return is_ping_token_of(x, path.token); });
  return result;
}

// False: `signal` is not `start`, `fail`, `log` or an exit code.
bool read_ping_signal(const std::string& signal, ping_request& out) {
  if (signal == "start" || signal == "fail" || signal == "log") {
    out.kind = signal == "start" ? ping_kind::start : signal == "fail" ? ping_kind::failure : ping_kind::log;
    return true;
  }
  auto& code = out.exit_code.emplace();
  const auto* last = signal.data() + signal.size();
  auto [end, error] = std::from_chars(signal.data(), last, code);
  out.kind = code == 0 ? ping_kind::success : ping_kind::failure;
  return error == std::errc{} && end == last;
}

// The last lines, as valid UTF-8. As much as the alert of a schedule has.
std::string end_of_ping_body(std::string_view body) {
  constexpr size_t max_bytes = 1'500;
  constexpr size_t max_lines = 20;
  body = body.substr(0, body.find_last_not_of(" \t\r\n") + 1);
  body.remove_prefix(body.size() - std::min(body.size(), max_bytes));
  auto text = replace_invalid_utf8(body, '?'); // U+FFFD would make it longer
  std::erase(text, '\r');
  std::ranges::replace(text, '\0', '?');
  for (auto lines = static_cast<size_t>(std::count(text.begin(), text.end(), '\n')); lines >= max_lines; --lines)
    text.erase(0, text.find('\n') + 1);
  return text;
}

// `rid` is a parameter of healthchecks.io, and the others are those of Uptime Kuma, which ignores a wrong `ping` too.
void read_ping_parameters(const request& x, ping_request& out) {
  out.run = x.parameters.text("rid");
  if (const auto* status = x.parameters.find("status"); status && *status != "up" && out.kind == ping_kind::success)
    out.kind = ping_kind::failure;
  const auto latency = x.parameters.text("ping");
  if (double ms = 0;
      std::from_chars(latency.data(), latency.data() + latency.size(), ms).ec == std::errc{} && std::isfinite(ms))
    out.latency_ms = ms;
  if (out.kind == ping_kind::failure || out.kind == ping_kind::log)
    out.output = end_of_ping_body(x.body);
  if (out.output.empty())
    out.output = end_of_ping_body(x.parameters.text("msg"));
}

// The clients of each service expect its response, and those of earlier releases expect 204.
response ping_response(const request& x, const ping_request& ping) {
  if (x.parameters.find("status") || x.parameters.find("msg") || x.parameters.find("ping"))
    return json_response(R"({"ok":true})");
  response out;
  if (ping.run.empty() && ping.kind != ping_kind::log && !x.parameters.find("create")) {
    out.status = 204;
  } else {
    out.body = "OK";
    out.content_type = "text/plain; charset=utf-8";
  }
  return out;
}

const std::string& heartbeat_id_of(const monitor_record& x) {
  return x.definition.target.empty() ? x.name : x.definition.target;
}

void append_ping(std::string& out, const ping_record& x) {
  object_writer json{out};
  json.time("time", x.time).text("kind", name_of(x.kind)).text_or_null("run", x.run);
  if (x.exit_code)
    json.integer("exit_code", *x.exit_code);
  else
    json.null("exit_code");
  json.number_or_null("duration", x.duration_s).text_or_null("message", x.message).close();
}

} // namespace

response ping_heartbeat(service& s, const request& x) {
  const auto path = read_ping_path(x.values);
  const auto found = heartbeats_at(s, path);
  if (!found)
    return error_response(found.error());
  if (found->empty())
    return error_response(404, "not_found", "no heartbeat has this ping URL; `overwatch monitors show NAME` prints it");
  if (found->size() > 1) // the report of one program must not hide that another is missing
    return error_response(404, "not_found",
                          "several heartbeats were given this ping token; remove all but one, or use /ping/NAME/TOKEN");
  ping_request ping;
  ping.resource_id = heartbeat_id_of(found->front());
  if (path.signal && !read_ping_signal(*path.signal, ping))
    return error_response(404, "not_found",
                          "\"" + path.signal->substr(0, 64) +
                            "\" is not a signal; append /start, /fail, /log or an exit code from 0 to 255, or nothing");
  read_ping_parameters(x, ping);
  if (ping.run.size() > max_run_id_bytes) {
    error_list errors;
    errors.add(place{place::document::query}.child("rid"), "value_error",
               "expected a run id of at most " + std::to_string(max_run_id_bytes) + " bytes, such as a UUID");
    return error_response(errors);
  }
  const auto taken = s.ask<resources_state_reply>(ping);
  return taken ? ping_response(x, ping) : error_response(taken.error());
}

std::string heartbeat_json(service& s, const monitor_record& x) {
  if (x.definition.kind != monitor_kind::heartbeat)
    return {};
  const auto reply = s.ask<pings_reply>(pings_request{heartbeat_id_of(x)});
  if (!reply)
    return {};
  std::string out;
  object_writer json{out};
  json.time("due_at", reply->due_at).time("deadline", reply->deadline);
  append_array(json.member("running"), reply->running, [&out](const unfinished_run& run) {
    object_writer{out}
      .text_or_null("run", run.run)
      .time("started_at", run.started_at)
      .time("deadline", run.deadline)
      .close();
  });
  append_array(json.member("pings"), reply->pings, [&out](const ping_record& ping) { append_ping(out, ping); });
  json.close();
  return out;
}

std::string ping_path_for(const monitor_record& x, const caller& who) {
  auto token = x.definition.options.find(ping_token_option);
  if (token == x.definition.options.end() || !who.role || !permits(*who.role, needs::operator_) ||
      exceeds_limits(who, needs::operator_))
    return {};
  return std::string{api_root} + "/ping/" + token->second;
}

} // namespace overwatch::http
