#include "runtime/cli/commands/doctor/node_answers.hpp"

#include "runtime/cli/client/access_key.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdlib>

namespace overwatch::cli::doctor {

namespace {

using steady = std::chrono::steady_clock;

constexpr milliseconds longest_answer{4'000};
constexpr milliseconds longest_talk{10'000};
constexpr const char* health_path = "/health";
constexpr std::array further_paths{"/status",    "/cluster",   "/config",           "/pools",
                                   "/stats",     "/rules",     "/alerts?limit=100", "/monitors",
                                   "/edges",     "/receivers", "/routing/gaps",     "/receiver-differences",
                                   "/schedules", "/gates",     "/task-types"};

double seconds_between(timestamp from, timestamp to) { return std::chrono::duration<double>(to - from).count(); }

void compare_clocks(node_answers& answers, timestamp asked, timestamp answered) {
  const auto there = parse_api_time(text_of(answers.at(health_path), "timestamp"));
  if (!there)
    return;
  answers.clock_doubt = seconds_between(asked, answered) / 2;
  answers.clock_ahead = seconds_between(asked, *there) - answers.clock_doubt;
}

// What the client says of a time that has run out is about requests that change something.
rest_reply get(const rest_client& client, const std::string& path) {
  try {
    return client.send("GET", path);
  } catch (const command_failure& failure) {
    if (failure.code != exit_code::server)
      throw;
    throw command_failure{exit_code::server, client.url() + " accepted the request but did not respond in time"};
  }
}

void ask(const rest_client& client, const std::string& path, node_answers& answers) {
  const auto reply = get(client, path);
  if (!reply.good() && path == health_path)
    throw failure_of(reply);
  if (!reply.good())
    return; // a key that may not see it, or nobody leads: then /health says so
  auto content = parse_json(reply.body);
  if (!content)
    throw command_failure{exit_code::server, "the server at this URL is not an overwatch node"};
  answers.by_path[path] = std::move(*content);
}

// Only this gauge is kept, as `{"ready_queues": N}`. The check is optional, so a slow response is no finding.
void ask_ready_queues(const rest_client& client, node_answers& answers) {
  constexpr std::string_view sample = "\noverwatch_ready_queues ";
  try {
    const auto reply = get(client, "/metrics");
    if (const auto at = reply.body.find(sample); reply.good() && at != std::string::npos)
      answers.by_path["/metrics"] = {{"ready_queues", std::strtoull(&reply.body[at + sample.size()], nullptr, 10)}};
  } catch (const command_failure&) {
    answers.by_path.erase("/metrics");
  }
}

} // namespace

const boost::json::value& node_answers::at(const std::string& path) const {
  static const boost::json::value nothing;
  const auto found = by_path.find(path);
  return found == by_path.end() ? nothing : found->second;
}

node_answers ask_node(const global_options& options, const std::string& url) {
  node_answers result;
  result.url = url;
  const milliseconds limit{std::min<int64_t>(longest_answer.count(), std::llround(options.timeout_seconds * 1'000))};
  const auto end = steady::now() + longest_talk;
  try {
    const rest_client client{url, limit, find_access_key(options.key_file), options.ca_file};
    ask(client, "/actors", result); // first, because an actor that is stuck may hold up all other responses
    const auto asked = now();
    ask(client, health_path, result);
    compare_clocks(result, asked, now());
    for (const auto* path : further_paths) {
      result.missing = path;
      if (steady::now() > end)
        return result;
      try {
        ask(client, path, result);
      } catch (const command_failure&) {
        return result;
      }
    }
    result.missing.clear();
    if (count_of(result.at("/stats"), "queue_size") > many_ready_queues && steady::now() < end)
      ask_ready_queues(client, result);
  } catch (const command_failure& failure) {
    result.code = failure.code;
    result.problem = failure.what();
  }
  return result;
}

} // namespace overwatch::cli::doctor
