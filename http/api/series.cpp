#include "http/api/described_bodies.hpp"

#include <algorithm>

/// The history of a metric.
namespace overwatch::http {

namespace {

constexpr milliseconds usual_range = std::chrono::hours{6};
constexpr milliseconds longest_step = std::chrono::hours{24 * 366};

// `disk//var` is the resource `/var` of type `disk`.
void read_resource(const query& parameters, series_request& out, error_list& errors) {
  place root{place::document::query};
  const auto* text = parameters.find("resource");
  if (text == nullptr) {
    refuse_missing(root, errors, "resource");
    return;
  }
  auto slash = text->find('/');
  if (slash == 0 || slash == std::string::npos || slash + 1 == text->size()) {
    const json::value value(*text);
    auto at = root.child("resource");
    input{value, at, errors}.refuse("TYPE/ID, such as system/node-1");
    return;
  }
  out.resource_type = text->substr(0, slash);
  out.resource_id = text->substr(slash + 1);
}

void read_range(const query& parameters, series_request& out, error_list& errors) {
  std::optional<timestamp> from;
  std::optional<timestamp> to;
  parameters.read_time("from", from, errors);
  parameters.read_time("to", to, errors);
  out.to = to.value_or(now());
  out.from = from.value_or(out.to - usual_range);
  place root{place::document::query};
  if (errors.empty() && out.from >= out.to)
    errors.add(root.child("from"), "value_error", "expected a time before `to` (default: now)");
  if (const auto* step = parameters.find("step")) {
    const json::value value(*step);
    auto at = root.child("step");
    read_duration({value, at, errors}, milliseconds{0}, longest_step, out.step);
  }
}

/// The members that were down at some time since `began`. The router uses replicas in their place.
std::vector<std::string> unreachable_members(const cluster_status& cluster, timestamp began) {
  std::vector<std::string> result;
  for (const auto& member : cluster.partitions.front().members) {
    auto was_up = [&](const node_summary& x) {
      return x.node == member.node && x.up && (x.since <= began || x.since > now()); // or the clock was set back
    };
    if (member.node != cluster.node && std::none_of(cluster.nodes.begin(), cluster.nodes.end(), was_up))
      result.push_back(member.node);
  }
  return result;
}

response history_unavailable(const std::string& reason) {
  return error_response(make_error(ec::unavailable, "the metric history is not available: " + reason));
}

} // namespace

response metric_series(service& s, const request& x) {
  series_request asked;
  error_list errors;
  read_resource(x.parameters, asked, errors);
  if (const auto* name = x.parameters.find("name"))
    asked.metric = *name;
  else
    refuse_missing(place{place::document::query}, errors, "name");
  read_range(x.parameters, asked, errors);
  if (!errors.empty())
    return error_response(errors);
  auto began = now();
  auto reply = s.ask<series_reply>(asked);
  if (!reply)
    return error_response(reply.error());
  auto cluster = s.ask<cluster_status>(cluster_request{});
  if (!cluster)
    return error_response(cluster.error());
  if (cluster->partitions.empty() || cluster->partitions.front().members.empty())
    return history_unavailable("this node has not joined its cluster yet; try again, or use another node");
  auto unreachable = unreachable_members(*cluster, began);
  if (reply->points.empty() && !unreachable.empty())
    return history_unavailable("the reachable nodes have no points, and node " + unreachable.front() +
                               " is unreachable; start it, or remove it from the cluster");
  response out;
  object_writer json{out.body};
  json.text("resource", asked.resource_type + "/" + asked.resource_id)
    .text("name", asked.metric)
    .text("unit", reply->unit)
    .time("from", asked.from)
    .time("to", asked.to)
    .seconds("step", reply->step)
    .time("full_at", reply->full_at)
    .boolean("partial", !unreachable.empty())
    .texts("unreachable_nodes", unreachable);
  json.array("points", reply->points, with_fields(fields::series_point_fields())).close();
  return out;
}

} // namespace overwatch::http
