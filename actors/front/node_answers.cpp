#include "actors/front/node_answers.hpp"

#include "actors/front/merged_replies.hpp"
#include "actors/state/documents/live_settings.hpp"
#include "actors/events/all_stats.hpp"
#include "actors/events/metrics.hpp"
#include "actors/events/runnable_metrics.hpp"
#include "actors/events/worker_metrics.hpp"
#include "actors/front/gateway_requests.hpp"
#include "messages/votes.hpp"

#include <algorithm>
#include <ranges>

namespace overwatch {

template <class Handle, class Request>
answer<std::vector<response_of<Handle, Request>>> node_answers::gather(std::vector<Handle> actors, Request x) {
  std::vector<answer<response_of<Handle, Request>>> pending;
  for (const auto& one : actors)
    pending.push_back(gateway_.request(one, x));
  std::vector<response_of<Handle, Request>> replies;
  for (auto& one : pending)
    if (auto reply = co_await std::move(one).or_error())
      replies.push_back(std::move(*reply));
  co_return replies;
}

answer<node_status> node_answers::status() {
  const auto& links = gateway_.links;
  auto status = gateway_.options.status;
  status.stopping = gateway_.leaving;
  status.disk = gateway_.disk.state;
  status.restarts = links.restarts;
  if (!links.replica) {
    status.problem = links.waiting_for.empty() ? "the node is starting" : links.waiting_for;
    co_return status;
  }
  const auto scheduler = co_await gateway_.ask(links.scheduler, scheduler_status_request{});
  const auto group = co_await gateway_.ask(links.replica, group_request{});
  status.dispatching = scheduler.dispatching;
  const auto follows = !group.leads && !group.leader.empty();
  status.ready =
    (scheduler.leads || follows) && !gateway_.leaving && status.disk == disk_state::ok && links.waiting_for.empty();
  if (gateway_.leaving)
    status.problem = "the node is stopping";
  else if (!links.waiting_for.empty())
    status.problem = "the node is waiting for " + links.waiting_for;
  else if (group.leader.empty())
    status.problem =
      "partition " + std::to_string(group.partition) + " has no leader: a majority of its nodes must be up";
  else if (!scheduler.leads && !follows)
    status.problem = "the node is recovering its tasks";
  else if (status.disk != disk_state::ok)
    status.problem = "the disk is nearly full; new tasks are rejected";
  status.disk_free_bytes = (co_await gateway_.ask(links.journal, journal_stats_request{})).disk.free_bytes;
  if (!status.ready || votes_everywhere_)
    co_return status;

  // A rolling restart stops the next node when this one is ready, so this one must count in every majority by then.
  const auto partitions = links.replicas.size();
  const auto votes = [member = links.member](const group_status& x) { return x.leads || votes_in(x, member); };
  const auto groups = co_await gather(links.replicas, group_request{});
  status.ready = groups.size() == partitions && std::ranges::all_of(groups, votes);
  votes_everywhere_ = status.ready && partitions > 0;
  if (!status.ready)
    status.problem = "the node is catching up with the cluster, and does not vote yet";
  co_return status;
}

caf::result<command_servers_reply> node_answers::command_servers(const command_servers_request& x) const {
  command_servers_reply reply;
  if (gateway_.links.commands.count(x.command) > 0)
    reply.servers.insert(gateway_.options.status.node);
  return reply;
}

answer<pools_reply> node_answers::attached_pools() {
  return gateway_.links.sessions ? gateway_.ask(gateway_.links.sessions, pools_request{}) : pools_reply{};
}

answer<pools_reply> node_answers::pools() {
  const auto scheduler = co_await gateway_.ask(gateway_.links.scheduler, scheduler_status_request{});
  gateway_.learn_types(scheduler.settings);
  pools_reply reply;
  reply.max_concurrent_tasks =
    max_concurrent_setting.in(scheduler.settings).value_or(gateway_.options.max_concurrent_tasks);
  reply.pools = co_await gather(gateway_.links.pools, pools_request{});
  reply.pools.append_range((co_await attached_pools()).pools);
  auto without = gateway_.types;
  for (const auto& pool : reply.pools)
    without.erase(pool.task_type);
  reply.types_without_handler.assign(without.begin(), without.end());
  std::ranges::stable_sort(reply.pools, {}, &pool_status::task_type);
  co_return reply;
}

answer<workers_reply> node_answers::workers() {
  constexpr size_t max_listed = 1'000;
  const auto own = co_await gather(gateway_.links.pools, workers_request{});
  auto all = co_await gateway_.ask(gateway_.links.sessions, workers_request{});
  for (const auto& reply : own)
    all.workers.append_range(reply.workers);
  std::ranges::stable_sort(all.workers, [](const auto& a, const auto& b) { return a.busy > b.busy; });
  all.workers.resize(std::min(all.workers.size(), max_listed));
  co_return all;
}

answer<subsystems_reply> node_answers::subsystems() {
  auto all = co_await gateway_.ask(gateway_.links.sessions, subsystems_request{});
  all.subsystems.insert_range(gateway_.options.subsystems);
  co_return all;
}

answer<metrics_reply> node_answers::runnable() {
  const auto partitions = gateway_.links.replicas.size();
  const auto pages = co_await gather(gateway_.links.replicas, runnable_request{});
  if (partitions == 0 || pages.size() != partitions)
    co_return make_error(ec::timed_out, "a partition of this node did not report its queues in time");
  co_return metrics_reply{runnable_families(pages, {})};
}

answer<metrics_reply> node_answers::metrics() {
  const auto& links = gateway_.links;
  auto reply = co_await gateway_.ask(links.metrics, metrics_request{});
  const auto add = [&reply](std::vector<metric_family> more) {
    reply.families.append_range(more | std::views::as_rvalue);
  };
  const auto replicas = links.replicas;
  if (replicas.empty())
    co_return make_error(node_not_ready());
  auto counters = co_await gather(replicas, stats_request{});
  if (counters.size() != replicas.size())
    co_return make_error(ec::timed_out, "a partition of this node did not report its counters in time");
  auto& stats = counters.front();
  for (auto& other : counters | std::views::drop(1))
    add_stats(stats, std::move(other));
  add(families_of(stats));
  const auto pages = co_await gather(replicas, runnable_request{});
  if (pages.size() == replicas.size()) // a partial count would tell an autoscaler that there is less to do
    add(runnable_families(pages, stats.counts));
  worker_versions_reply versions;
  for (auto& one : co_await gather(replicas, worker_versions_request{consistency::local}))
    add_versions(versions, std::move(one));
  const auto attached = (co_await attached_pools()).pools;
  add(worker_families(attached, versions));
  add_version_families(reply.families, attached, versions);
  add(families_of(co_await gateway_.ask(links.journal, journal_stats_request{})));
  add(families_of(co_await gather(links.pools, pools_request{})));
  add(process_families());
  if (links.watcher)
    add((co_await gateway_.ask(links.watcher, metrics_request{})).families);
  co_return reply;
}

} // namespace overwatch
