#include "actors/front/node_answers.hpp"

#include "actors/events/all_stats.hpp"
#include "actors/events/metrics.hpp"
#include "actors/events/runnable_metrics.hpp"
#include "actors/events/worker_metrics.hpp"
#include "actors/front/gateway_requests.hpp"
#include "messages/votes.hpp"

#include <algorithm>

namespace overwatch {

// Asks all `actors` and calls `done` with the answers of those that gave one.
template <class Reply, class Actors, class Request>
void node_answers::gather(const Actors& actors, const Request& x, std::function<void(std::vector<Reply>&)> done) {
  struct answers {
    std::vector<Reply> items;
    size_t missing = 0;
  };
  auto all = std::make_shared<answers>();
  all->missing = actors.size();
  if (all->missing == 0)
    done(all->items);
  auto count_down = [all, done] {
    if (--all->missing == 0)
      done(all->items);
  };
  for (const auto& one : actors)
    gateway_.self->request(one, gateway_.options.request_timeout, x)
      .then(
        [all, count_down](Reply& reply) {
          all->items.push_back(std::move(reply));
          count_down();
        },
        [count_down](const caf::error&) { count_down(); });
}

caf::result<node_status> node_answers::status() {
  auto status = gateway_.options.status;
  status.stopping = gateway_.leaving;
  status.disk = gateway_.disk.state;
  status.restarts = gateway_.links.restarts;
  if (!gateway_.links.replica) {
    status.problem = gateway_.links.waiting_for.empty() ? "the node is starting" : gateway_.links.waiting_for;
    return status;
  }
  auto promise = gateway_.self->make_response_promise<node_status>();
  auto with_journal = [this, promise, status](const scheduler_status& scheduler, const group_status& group) mutable {
    status.dispatching = scheduler.dispatching;
    auto follows = !group.leads && !group.leader.empty();
    const auto& waiting_for = gateway_.links.waiting_for;
    status.ready =
      (scheduler.leads || follows) && !gateway_.leaving && status.disk == disk_state::ok && waiting_for.empty();
    if (gateway_.leaving)
      status.problem = "the node is stopping";
    else if (!waiting_for.empty())
      status.problem = "the node is waiting for " + waiting_for;
    else if (group.leader.empty())
      status.problem =
        "partition " + std::to_string(group.partition) + " has no leader: a majority of its nodes must be up";
    else if (!scheduler.leads && !follows)
      status.problem = "the node is recovering its tasks";
    else if (status.disk != disk_state::ok)
      status.problem = "the disk is nearly full; new tasks are rejected";
    gateway_.ask(
      gateway_.links.journal, journal_stats_request{},
      [this, promise, status](const journal_stats& journal) mutable {
        status.disk_free_bytes = journal.disk.free_bytes;
        check_votes(std::move(status), promise);
      },
      promise);
  };
  gateway_.ask(
    gateway_.links.scheduler, scheduler_status_request{},
    [this, promise, with_journal](const scheduler_status& scheduler) mutable {
      gateway_.ask(
        gateway_.links.replica, group_request{},
        [scheduler, with_journal](const group_status& group) mutable { with_journal(scheduler, group); }, promise);
    },
    promise);
  return promise;
}

// A rolling restart stops the next node when this one is ready, so this one must count in every majority by then.
void node_answers::check_votes(node_status status, caf::typed_response_promise<node_status> promise) {
  if (!status.ready || votes_everywhere_) {
    promise.deliver(std::move(status));
    return;
  }
  const auto& links = gateway_.links;
  gather<group_status>(links.replicas, group_request{},
                       [this, promise, status, member = links.member,
                        partitions = links.replicas.size()](std::vector<group_status>& groups) mutable {
                         const auto votes = [member](const group_status& x) { return x.leads || votes_in(x, member); };
                         status.ready = groups.size() == partitions && std::all_of(groups.begin(), groups.end(), votes);
                         votes_everywhere_ = status.ready && partitions > 0;
                         if (!status.ready)
                           status.problem = "the node is catching up with the cluster, and does not vote yet";
                         promise.deliver(std::move(status));
                       });
}

caf::result<command_servers_reply> node_answers::command_servers(const command_servers_request& x) const {
  command_servers_reply reply;
  if (gateway_.links.commands.count(x.command) > 0)
    reply.servers.insert(gateway_.options.status.node);
  return reply;
}

caf::result<pools_reply> node_answers::pools() {
  auto promise = gateway_.self->make_response_promise<pools_reply>();
  gateway_.ask(
    gateway_.links.scheduler, scheduler_status_request{},
    [this, promise](const scheduler_status& scheduler) mutable {
      gateway_.learn_types(scheduler.settings);
      auto setting = scheduler.settings.find("max_concurrent_tasks");
      auto limit = setting == scheduler.settings.end() ? gateway_.options.max_concurrent_tasks
                                                       : static_cast<uint32_t>(std::stoul(setting->second));
      gather<pool_status>(gateway_.links.pools, pools_request{},
                          [this, promise, limit](std::vector<pool_status>& pools) mutable {
                            pools_reply reply;
                            reply.max_concurrent_tasks = limit;
                            reply.pools = std::move(pools);
                            with_attached(std::move(reply), promise);
                          });
    },
    promise);
  return promise;
}

// The slots of attached workers, too.
void node_answers::with_attached(pools_reply reply, caf::typed_response_promise<pools_reply> promise) {
  auto answer = [this, promise, reply](pools_reply&& attached) mutable {
    std::move(attached.pools.begin(), attached.pools.end(), std::back_inserter(reply.pools));
    auto without = gateway_.types;
    for (const auto& pool : reply.pools)
      without.erase(pool.task_type);
    reply.types_without_handler.assign(without.begin(), without.end());
    std::stable_sort(reply.pools.begin(), reply.pools.end(),
                     [](const auto& a, const auto& b) { return a.task_type < b.task_type; });
    promise.deliver(std::move(reply));
  };
  if (gateway_.links.sessions)
    gateway_.ask(
      gateway_.links.sessions, pools_request{},
      [answer](pools_reply& attached) mutable { answer(std::move(attached)); }, promise);
  else
    answer({});
}

caf::result<workers_reply> node_answers::workers() {
  auto promise = gateway_.self->make_response_promise<workers_reply>();
  gather<workers_reply>(gateway_.links.pools, workers_request{},
                        [this, promise](std::vector<workers_reply>& replies) mutable {
                          auto own = std::make_shared<std::vector<workers_reply>>(std::move(replies));
                          gateway_.ask(
                            gateway_.links.sessions, workers_request{},
                            [promise, own](workers_reply& all) mutable {
                              constexpr size_t max_listed = 1'000;
                              for (auto& reply : *own)
                                std::move(reply.workers.begin(), reply.workers.end(), std::back_inserter(all.workers));
                              auto busy_first = [](const auto& a, const auto& b) { return a.busy > b.busy; };
                              std::stable_sort(all.workers.begin(), all.workers.end(), busy_first);
                              all.workers.resize(std::min(all.workers.size(), max_listed));
                              promise.deliver(std::move(all));
                            },
                            promise);
                        });
  return promise;
}

caf::result<subsystems_reply> node_answers::subsystems() {
  auto promise = gateway_.self->make_response_promise<subsystems_reply>();
  gateway_.ask(
    gateway_.links.sessions, subsystems_request{},
    [this, promise](subsystems_reply& attached) mutable {
      attached.subsystems.insert(gateway_.options.subsystems.begin(), gateway_.options.subsystems.end());
      promise.deliver(std::move(attached));
    },
    promise);
  return promise;
}

caf::result<metrics_reply> node_answers::runnable() {
  auto promise = gateway_.self->make_response_promise<metrics_reply>();
  const auto& replicas = gateway_.links.replicas;
  gather<runnable_page>(
    replicas, runnable_request{}, [promise, partitions = replicas.size()](std::vector<runnable_page>& pages) mutable {
      if (partitions > 0 && pages.size() == partitions)
        promise.deliver(metrics_reply{runnable_families(pages, {})});
      else
        promise.deliver(make_error(ec::timed_out, "a partition of this node did not report its queues in time"));
    });
  return promise;
}

caf::result<metrics_reply> node_answers::metrics() {
  auto promise = gateway_.self->make_response_promise<metrics_reply>();
  auto add = [](std::vector<metric_family>& to, std::vector<metric_family> from) {
    std::move(from.begin(), from.end(), std::back_inserter(to));
  };
  auto with_journal = [this, promise, add](metrics_reply& reply, const journal_stats& journal) mutable {
    add(reply.families, families_of(journal));
    gather<pool_status>(gateway_.links.pools, pools_request{}, [=, this](std::vector<pool_status>& pools) mutable {
      add(reply.families, families_of(pools));
      add(reply.families, process_families());
      if (!gateway_.links.watcher) {
        promise.deliver(std::move(reply));
        return;
      }
      gateway_.ask(
        gateway_.links.watcher, metrics_request{},
        [promise, add, reply](metrics_reply& monitored) mutable {
          add(reply.families, std::move(monitored.families));
          promise.deliver(std::move(reply));
        },
        promise);
    });
  };
  auto with_workers = [this, promise, add, with_journal](metrics_reply& reply, const pools_reply& workers) mutable {
    add(reply.families, worker_families(workers.pools));
    gateway_.ask(
      gateway_.links.journal, journal_stats_request{},
      [with_journal, reply](const journal_stats& journal) mutable { with_journal(reply, journal); }, promise);
  };
  auto with_stats = [this, promise, add, with_workers](metrics_reply& reply, const stats_reply& stats) mutable {
    add(reply.families, families_of(stats));
    const auto& replicas = gateway_.links.replicas;
    gather<runnable_page>(
      replicas, runnable_request{}, [=, this, partitions = replicas.size()](std::vector<runnable_page>& pages) mutable {
        if (pages.size() == partitions) // a partial count would tell an autoscaler that there is less to do
          add(reply.families, runnable_families(pages, stats.counts));
        if (!gateway_.links.sessions)
          with_workers(reply, {});
        else
          gateway_.ask(
            gateway_.links.sessions, pools_request{},
            [with_workers, reply](const pools_reply& workers) mutable { with_workers(reply, workers); }, promise);
      });
  };
  gateway_.ask(
    gateway_.links.metrics, metrics_request{},
    [this, promise, with_stats](metrics_reply& reply) mutable {
      if (gateway_.links.replicas.empty()) {
        promise.deliver(make_error(node_not_ready()));
        return;
      }
      ask_all_stats(gateway_.self, gateway_.links.replicas, gateway_.options.request_timeout,
                    [promise, reply, with_stats](const std::optional<stats_reply>& stats) mutable {
                      if (stats)
                        with_stats(reply, *stats);
                      else
                        promise.deliver(
                          make_error(ec::timed_out, "a partition of this node did not report its counters in time"));
                    });
    },
    promise);
  return promise;
}

} // namespace overwatch
