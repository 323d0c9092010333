#include "runtime/cli/commands/node/drain_wait.hpp"

#include "runtime/cli/client/interrupt.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <ostream>

namespace overwatch::cli {

namespace {

constexpr auto drain_poll_interval = std::chrono::milliseconds{500};

uint64_t attempts_on(const command_context& context, const std::string& node) {
  const auto count = [](const boost::json::value& x, const char* field) {
    return static_cast<uint64_t>(number_of(x, field).value_or(0));
  };
  std::optional<uint64_t> attempts;
  const auto pools = content_of(context.client().request("GET", "/pools"));
  for (const auto& pool : list_of(pools, "pools"))
    if (text_of(pool, "node") == node && text_of(pool, "worker").empty())
      attempts = attempts.value_or(0) + count(pool, "busy") + count(pool, "waiting");
  if (attempts)
    return *attempts;
  // The pools of an edge node or an unreachable server are not listed.
  const auto resources = content_of(context.client().request("GET", "/resources"));
  for (const auto& one : list_of(resources, "nodes"))
    if (text_of(one, "node") == node)
      return count(one, "running");
  return 0;
}

} // namespace

void wait_until_drained(const command_context& context, const std::string& node) {
  const interrupt stop;
  for (uint64_t shown = 0;;) {
    if (stop.wait_for(drain_poll_interval)) // a task that started just before the drain has to reach its pool
      throw command_failure{exit_code::failed,
                            "interrupted: " + printable(node) + " stays drained and may still run tasks"};
    const auto attempts = attempts_on(context, node);
    if (attempts == 0)
      return;
    if (attempts != shown)
      context.console.err << "waiting for the tasks on " << printable(node) << ": " << attempts << " running\n";
    shown = attempts;
  }
}

void report_stop_safety(const command_context& context, const std::string& node, bool is_idle) {
  constexpr int most_reads = 5; // during the handover of a leadership, nobody knows which voters have caught up
  const interrupt stop;
  for (int reads = 1;; ++reads) {
    const auto cluster = content_of(context.client().request("GET", "/cluster"));
    const auto& servers = list_of(cluster, "nodes");
    const auto server = std::ranges::find_if(servers, [&](const auto& x) { return text_of(x, "name") == node; });
    if (server == servers.end() || !server->is_object() || !server->get_object().contains("stop_obstacle"))
      return;
    const auto obstacle = text_of(*server, "stop_obstacle");
    if (obstacle.empty()) {
      if (!context.options.json)
        context.console.out << "it is safe to stop " << printable(node)
                            << (is_idle ? "\n" : " once its tasks have ended\n");
      return;
    }
    if (reads == most_reads || servers.size() < 3 || stop.wait_for(drain_poll_interval)) {
      context.console.err << "it is not safe to stop " << printable(node) << ": " << printable(obstacle) << '\n';
      return;
    }
  }
}

} // namespace overwatch::cli
