#include "http/compat/executor/workers.hpp"
#include "http/compat/compat_service.hpp"

#include <algorithm>
#include <set>

/// Internal workers: the slots of the pools that run the command of `executor.command`. How many there are is a live
/// setting; one that is cleared leaves none.
namespace overwatch::http::executor {

namespace {

constexpr int64_t most_internal_workers = 50;
constexpr std::string_view stopped_message = "All internal workers stopped";

response refuse_without_pools() {
  return refuse(400, "Internal workers not enabled: no node has a command for them (option executor.command)");
}

// On all nodes together, rounded up: each has as many.
caf::expected<uint32_t> scale_to(service& s, const internal_pools& pools, uint32_t workers) {
  auto each = (workers + pools.nodes - 1) / pools.nodes;
  settings_request change{{{std::string{slots_setting}, each == 0 ? std::string{} : std::to_string(each)}}};
  auto settings = s.ask<settings_reply>(change);
  if (!settings && describe(settings.error()).code == ec::not_found) {
    if (auto error = declare_type(s))
      return error;
    settings = s.ask<settings_reply>(change);
  }
  if (!settings)
    return std::move(settings.error());
  return each * pools.nodes;
}

// Says so when the nodes cannot run as many tasks at once; empty: they can.
std::string bound_of(service& s, uint32_t each) {
  auto settings = s.ask<settings_reply>(settings_request{});
  auto most = settings ? settings->values["max_concurrent_tasks"] : std::string{};
  if (most.empty() || std::strtoul(most.c_str(), nullptr, 10) >= each)
    return {};
  return "a node runs at most " + most +
         " tasks at once: PUT /api/overwatch/config {\"max_concurrent_tasks\": " + std::to_string(each) +
         "} lets all of them work";
}

// Remembers it, so that a node that starts leaves it so, and `start` knows how many there were.
caf::expected<key_record> remember(service& s, uint32_t workers) {
  return s.ask<key_record>(put_key_request{std::string{internal_workers_key}, std::to_string(workers), {}});
}

uint32_t number_in(const std::string& text) {
  return static_cast<uint32_t>(std::min<unsigned long>(std::strtoul(text.c_str(), nullptr, 10), most_internal_workers));
}

response show_status(service& s, const request&) {
  auto pools = find_internal_pools(s);
  if (!pools)
    return error_response(pools.error());
  response out;
  object_writer json{out.body};
  if (pools->nodes == 0)
    json.boolean("enabled", false)
      .text("message", "Internal workers not enabled: tasks wait for workers that register (option executor.command)");
  json.boolean("running", pools->slots > 0).integer("num_workers", pools->slots);
  object_writer workers{json.member("workers")};
  for (size_t i = 1; i <= pools->slots; ++i) {
    auto name = internal_worker(i);
    name.replace(name.rfind("kind"), 4, "internal");
    object_writer{workers.member(name)}.text("status", "running").boolean("has_executor", true).close();
  }
  workers.close();
  json.close();
  return out;
}

response scale(service& s, const request& x) {
  error_list errors;
  int64_t wanted = -1;
  if (x.parameters.find("num_workers") == nullptr)
    errors.add(place{place::document::query}.child("num_workers"), "missing", "Field required");
  x.parameters.read_integer("num_workers", 0, most_internal_workers, wanted, errors);
  if (!errors.empty())
    return error_response(errors);
  auto pools = find_internal_pools(s);
  if (!pools)
    return error_response(pools.error());
  if (pools->nodes == 0)
    return refuse_without_pools();
  if (auto kept = remember(s, static_cast<uint32_t>(wanted)); !kept)
    return error_response(kept.error());
  auto scaled = scale_to(s, *pools, static_cast<uint32_t>(wanted));
  if (!scaled)
    return error_response(scaled.error());
  response out;
  object_writer json{out.body};
  json.integer("previous_workers", pools->slots).integer("current_workers", *scaled).text("status", "scaled");
  if (auto bound = bound_of(s, *scaled / pools->nodes); !bound.empty())
    json.text("message", bound);
  json.close();
  return out;
}

response stop(service& s, const request&) {
  auto pools = find_internal_pools(s);
  if (!pools)
    return error_response(pools.error());
  if (pools->nodes == 0)
    return refuse_without_pools();
  if (pools->slots > 0)
    if (auto kept = remember(s, pools->slots); !kept)
      return error_response(kept.error());
  if (auto scaled = scale_to(s, *pools, 0); !scaled)
    return error_response(scaled.error());
  response out;
  object_writer{out.body}.text("status", "stopped").text("message", stopped_message).close();
  return out;
}

response start(service& s, const request&) {
  auto pools = find_internal_pools(s);
  if (!pools)
    return error_response(pools.error());
  if (pools->nodes == 0)
    return refuse_without_pools();
  auto running = pools->slots;
  if (running == 0) {
    auto kept = s.ask<key_record>(get_key_request{std::string{internal_workers_key}, {}});
    if (!kept && describe(kept.error()).code != ec::not_found)
      return error_response(kept.error());
    auto wanted = kept ? number_in(kept->value) : 0;
    auto scaled = scale_to(s, *pools, wanted > 0 ? wanted : compat_of(s).compat.executor.workers * pools->nodes);
    if (!scaled)
      return error_response(scaled.error());
    running = *scaled;
  }
  response out;
  object_writer{out.body}.text("status", "started").integer("workers", running).close();
  return out;
}

bool is_internal(const std::string& type, const std::string& attached) { return type == task_type && attached.empty(); }

// Internal workers have the lowest ids that no registered worker has, so an id never stands for two workers.
std::vector<std::string> name_internal_workers(const key_page& registered, size_t count) {
  std::set<std::string> taken;
  for (const auto& x : registered.keys)
    taken.insert(x.key.substr(worker_keys.size()));
  std::vector<std::string> out;
  for (size_t number = 1; out.size() < count; ++number)
    if (auto name = internal_worker(number); taken.count(name) == 0)
      out.push_back(std::move(name));
  return out;
}

} // namespace

caf::expected<std::string> first_internal_worker(service& s) {
  auto registered = list_worker_keys(s, false);
  if (!registered)
    return std::move(registered.error());
  return name_internal_workers(*registered, 1).front();
}

caf::expected<internal_pools> find_internal_pools(service& s) {
  auto reply = s.ask<pools_reply>(pools_request{});
  if (!reply)
    return std::move(reply.error());
  internal_pools out;
  for (const auto& pool : reply->pools)
    if (is_internal(pool.task_type, pool.worker)) {
      ++out.nodes;
      out.slots += pool.slots;
    }
  return out;
}

// The runtime makes workers as it needs them, and tells of the busy ones first. The one with the number 0 stands for
// all: which of them ended a task is not kept. A worker stays until its task has ended, also without a slot. Tasks name
// the first one, so it always exists, and is offline while there is none.
caf::expected<std::vector<shown_worker>> list_internal_workers(service& s, const key_page& registered) {
  auto pools = find_internal_pools(s);
  if (!pools)
    return std::move(pools.error());
  std::vector<shown_worker> out;
  if (pools->nodes == 0)
    return out;
  auto status = s.ask<node_status>(status_request{});
  if (!status)
    return std::move(status.error());
  auto reply = s.ask<workers_reply>(workers_request{});
  if (!reply)
    return std::move(reply.error());
  shown_worker idle;
  idle.internal = true;
  idle.is_stopping = pools->slots == 0;
  idle.record.backend_type = "internal";
  idle.record.capabilities = R"({"max_parallel_tasks":1,"supported_problems":[]})";
  idle.record.metadata = R"({"type":"internal"})";
  idle.record.registered_at = status->started_at;
  idle.record.last_heartbeat = now();
  const auto busy = std::count_if(reply->workers.begin(), reply->workers.end(),
                                  [](const auto& x) { return x.busy && is_internal(x.task_type, x.name); });
  const auto present = std::max<size_t>(pools->slots, static_cast<size_t>(busy));
  out.assign(std::max<size_t>(present, 1) + 1, idle);
  auto& all = out.front();
  size_t number = 0;
  for (const auto& worker : reply->workers) {
    if (!is_internal(worker.task_type, worker.name))
      continue;
    all.record.completed += worker.completed;
    all.record.failed += worker.failed;
    if (++number >= out.size())
      continue;
    auto& shown = out[number];
    shown.record.completed = worker.completed;
    shown.record.failed = worker.failed;
    shown.task = worker.task;
    shown.state = worker.busy ? worker_state::busy : worker_state::idle;
  }
  const auto names = name_internal_workers(registered, out.size() - 1);
  all.record.name = internal_worker(0);
  for (size_t i = 1; i < out.size(); ++i)
    out[i].record.name = names[i - 1];
  if (present == 0)
    out.back().state = worker_state::offline;
  return out;
}

std::vector<route> internal_worker_routes() {
  std::vector<route> rows{
    route{"GET", "/api/v1/workers/internal/status", needs::viewer, show_status}
      .named("executorInternalStatus", "Get the status of internal workers (Task Executor API)")
      .ignores_unknown_parameters()
      .returns(200, "ExecutorInternalWorkers", "The number of internal workers.")
      .never_returns({422}),
    route{"POST", "/api/v1/workers/internal/scale", needs::admin, scale}
      .named("executorScale", "Scale internal workers (Task Executor API)")
      .takes(in_query("num_workers", "integer", "Total across all nodes; each node gets the same number.")
               .between(0, 50)
               .required()
               .example("2"))
      .ignores_unknown_parameters()
      .returns(200, "ExecutorScaled", "The previous and new number of workers.")
      .fails_with({507}),
    route{"POST", "/api/v1/workers/internal/stop", needs::admin, stop}
      .named("executorStop", "Stop internal workers (Task Executor API)")
      .ignores_unknown_parameters()
      .returns(200, "ExecutorStopped", "Running tasks are allowed to finish.")
      .fails_with({507})
      .never_returns({422}),
    route{"POST", "/api/v1/workers/internal/start", needs::admin, start}
      .named("executorStart", "Start internal workers (Task Executor API)")
      .ignores_unknown_parameters()
      .returns(200, "ExecutorStarted", "The number of internal workers.")
      .fails_with({507})
      .never_returns({422}),
  };
  return tagged("task executor", std::move(rows));
}

} // namespace overwatch::http::executor
