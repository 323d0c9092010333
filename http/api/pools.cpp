#include "http/api/definitions.hpp"
#include "http/api/described_bodies.hpp"
#include "http/api/shared_parameters.hpp"
#include "messages/worker_identity.hpp"

#include <algorithm>

/// Pools and their workers.
namespace overwatch::http {

namespace {

constexpr int64_t max_slots = 10'000;

response pools(service& s, const request&) {
  auto reply = s.ask<pools_reply>(pools_request{});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer json{out.body};
  json.array("pools", reply->pools, with_fields(fields::pool_fields()));
  auto& without = reply->types_without_handler;
  without.erase(std::remove(without.begin(), without.end(), "custom"), without.end()); // nobody expects one
  json.texts("types_without_handler", without).integer("max_concurrent_tasks", reply->max_concurrent_tasks).close();
  return out;
}

constexpr std::array<field_rule<int64_t>, 1> pool_rules{{
  {"slots", [](const input& in, int64_t& slots) { read_integer(in, 1, max_slots, slots); }},
}};

response put_pool(service& s, const request& x) {
  const auto& type = x.values.front();
  int64_t slots = 0;
  auto check = [](int64_t read, error_list& errors) {
    if (read == 0)
      refuse_missing(place{}, errors, "slots");
  };
  if (auto error = read_body(x, pool_rules, slots, check))
    return std::move(*error);
  auto reply = s.ask<pools_reply>(pools_request{});
  if (!reply)
    return error_response(reply.error());
  auto of_type = [&](const pool_status& pool) { return pool.task_type == type; };
  if (std::none_of(reply->pools.begin(), reply->pools.end(), of_type))
    return error_response(404, "not_found",
                          "no pool serves the task type \"" + type +
                            "\"; GET /api/overwatch/pools "
                            "lists the pools");
  auto settings = change_settings(s, x, settings_request{{{"slots." + type, std::to_string(slots)}}});
  if (!settings)
    return error_response(settings.error());
  response out;
  object_writer json{out.body};
  auto is_attached = [&](const pool_status& pool) { return of_type(pool) && !pool.worker.empty(); };
  json.text("task_type", type)
    .raw("slots", settings->values["slots." + type])
    .integer("unaffected_workers", std::count_if(reply->pools.begin(), reply->pools.end(), is_attached))
    .close();
  return out;
}

void add_attached_worker(object_writer& json, const worker_status& x, const worker_versions_reply& known) {
  const auto identity = identity_of(x.id);
  const auto version = known.versions.find(identity.version);
  json.text("name", x.name)
    .text("address", x.address)
    .text_or_null("host", identity.host)
    .text_or_null("version", identity.version)
    .integer("running", x.running)
    .boolean("drained", known.drained_workers.contains(identity.name))
    .boolean("retired", version != known.versions.end() && version->second.retired_types.contains(x.task_type))
    .boolean("probation", known.probations.contains(x.id) && known.probations.at(x.id).contains(x.task_type));
}

response workers(service& s, const request&) {
  auto reply = s.ask<workers_reply>(workers_request{});
  if (!reply)
    return error_response(reply.error());
  // Like the list itself, this needs no leader.
  auto excluded = s.ask<worker_versions_reply>(worker_versions_request{consistency::local});
  auto known = excluded ? std::move(*excluded) : worker_versions_reply{};
  constexpr milliseconds leader_patience{1'000}; // only the leaders know of a probation
  if (std::ranges::any_of(reply->workers, [](const worker_status& x) { return !x.name.empty() && x.failed > 0; }))
    if (auto current = s.gateway.ask<worker_versions_reply>(worker_versions_request{}, leader_patience))
      known = std::move(*current);
  return list_response("workers", reply->workers, [&known](std::string& out, const worker_status& x) {
    object_writer worker{out};
    add_fields(worker, fields::worker_fields(), x);
    if (!x.name.empty())
      add_attached_worker(worker, x, known);
    worker.close();
  });
}

} // namespace

std::vector<route> pool_routes() {
  std::vector<route> rows{
    route{"GET", "/api/overwatch/workers", needs::viewer, workers}
      .named("listWorkers", "List workers")
      .returns(200, "Workers", "The workers."),
    route{"GET", "/api/overwatch/pools", needs::viewer, pools}
      .named("listPools", "List pools and the task types they serve")
      .returns(200, "Pools", "The pools."),
    route{"PUT", "/api/overwatch/pools/{type}", needs::admin, put_pool}
      .named("changePool", "Set a pool's slot count")
      .details(
        "Persists across restarts and overrides the configuration file. If-Match takes the ETag of `GET /config`.")
      .takes(in_path("type", "string", "The task type.").example(R"("system_health")"))
      .takes(if_match_parameter())
      .needs_body("PoolChange")
      .example("two", R"({"slots": 2})")
      .returns(200, "PoolReply", "The settings now in effect.")
      .fails_with({404, 412, 507}),
  };
  return tagged("node", std::move(rows));
}

} // namespace overwatch::http
