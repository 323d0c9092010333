#include "actors/front/router.hpp"

#include "actors/events/all_stats.hpp"
#include "actors/front/actor_probe.hpp"
#include "actors/front/merged_replies.hpp"
#include "actors/front/request_handlers.hpp"
#include "actors/front/router_requests.hpp"
#include "messages/message_ids.hpp"
#include "messages/worker.hpp"

/// Which request goes where.
namespace overwatch {

namespace {

using effect = router_state::effect;

template <class Request>
effect effect_of(const Request&) {
  if (only_reads<Request>::value)
    return effect::none;
  return is_resent_by<Request>(resender::router) ? effect::repeatable : effect::once;
}
effect effect_of(const settings_request& x) { return x.set.empty() ? effect::none : effect::once; }

} // namespace

// This node's own gateway is bypassed, because it may be the actor that does not answer.
caf::result<actors_reply> router_state::actors(const actors_request& x) {
  auto to = caf::actor_cast<actor_probe>(gateway_of(x.node, control_partition));
  if (x.node.empty() || x.node == options_.node)
    to = spawn_actor_probe(self_->system(), options_.node);
  else if (peers_.count(x.node) == 0)
    return make_error(ec::not_found, "no server is named \"" + x.node + "\"; `overwatch cluster status` lists them");
  else if (!to)
    return make_error(ec::unavailable, "node " + x.node + " is unreachable; try again when it is up");
  auto promise = self_->make_response_promise<actors_reply>();
  on_reply(
    self_->request(to, options_.request_timeout, x),
    [promise](actors_reply& reply) mutable { promise.deliver(std::move(reply)); },
    [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

router_state::interface::behavior_type router(router_state::pointer self, router_options options) {
  auto& state = self->state;
  std::function<void()> on_change;
  if (options.on_change)
    on_change = [self, observer = options.on_change] { observer(self->current_sender()); };
  state.set_up(self, std::move(options));
  auto to_task = [&state](auto& x, auto reply) {
    if constexpr (std::is_same_v<std::decay_t<decltype(x)>, signal_request>)
      if (x.message_id.empty()) // it may be forwarded twice
        x.message_id = random_message_id();
    return state.to_task<typename decltype(reply)::type>(x, effect_of(x), patience_of(x));
  };
  auto to_control = [&state](auto& x, auto reply) {
    using Reply = typename decltype(reply)::type;
    if constexpr (std::is_same_v<std::decay_t<decltype(x)>, put_monitor_request> ||
                  std::is_same_v<std::decay_t<decltype(x)>, put_schedule_request>)
      state.propose_home(x.definition);
    if constexpr (std::is_same_v<std::decay_t<decltype(x)>, submit_workflow_request>)
      for (auto& member : x.tasks)
        state.place_here(member.task);
    if constexpr (std::is_same_v<std::decay_t<decltype(x)>, declare_request>)
      if (x.declared.schedules)
        for (auto& [name, definition] : *x.declared.schedules)
          state.propose_home(definition);
    if constexpr (has_level<std::decay_t<decltype(x)>>::value)
      return state.read<Reply>(control_partition, x);
    else
      return state.to_leader<Reply>(control_partition, x, effect_of(x));
  };
  auto to_worker = [&state](auto& x, auto reply) { return state.to_worker<typename decltype(reply)::type>(x); };
  auto here = [&state](auto& x, [[maybe_unused]] auto reply) {
    if constexpr (std::is_same_v<std::decay_t<decltype(x)>, try_monitor_request>)
      return state.test_monitor(x);
    else
      return state.here<typename decltype(reply)::type>(x);
  };
  return behavior_of<router_state::interface::behavior_type>(
    observe_changes(std::move(on_change)),
    handle_requests(
      [&state](submit_request& x) { return state.submit(x); }, [&state](import_request& x) { return state.import(x); },
      [&state](get_request& x) { return state.get(x); }, [&state](log_request& x) { return state.log(x); },
      [&state](output_request& x) { return state.output(x); },
      [&state](get_snapshot_request& x) { return state.snapshot(x); },
      [&state](const task_statuses_request& x) { return state.statuses(x); },
      [&state](list_request& x) { return state.list(x); }, [&state](failures_request& x) { return state.failures(x); },
      [&state](search_tasks_request& x) { return state.list(x); },
      [&state](search_failures_request& x) { return state.failures(x); },
      [&state](retry_task_request& x) { return state.to_task<submit_receipt>(x, effect::once); },
      [&state](type_health_request& x) { return state.from_partitions<type_health_reply>(x, add_type_health); },
      [&state](worker_versions_request& x) { return state.from_partitions<worker_versions_reply>(x, add_versions); },
      [&state](stats_request& x) { return state.from_partitions<stats_reply>(x, add_stats); },
      [&state](status_request& x) { return state.status(x); },
      [&state](pools_request& x) { return state.from_all<pools_reply>(x, add_pools); },
      [&state](workers_request& x) { return state.from_all<workers_reply>(x, add_workers); },
      [&state](subsystems_request& x) {
        auto merge = [](subsystems_reply& all, subsystems_reply&& one) { all.subsystems.merge(one.subsystems); };
        return state.from_all<subsystems_reply>(x, merge);
      },
      [&state](series_request& x) { return state.series(x); },
      [&state](dispatch_request& x) { return state.dispatch(x); },
      [&state](test_receiver_request& x) { return state.test_receiver(x); },
      [&state](receiver_files_request& x) {
        auto merge = [](receiver_files_reply& all, receiver_files_reply&& one) {
          all.servers.insert(all.servers.end(), one.servers.begin(), one.servers.end());
        };
        return state.from_all<receiver_files_reply>(x, merge);
      },
      [&state](lag_request& x) {
        auto merge = [](lag_reply& all, lag_reply&& one) {
          all.members.insert(all.members.end(), one.members.begin(), one.members.end());
        };
        return state.from_all<lag_reply>(x, merge);
      },
      [&state](command_servers_request& x) {
        auto merge = [](command_servers_reply& all, command_servers_reply&& one) { all.servers.merge(one.servers); };
        return state.from_all<command_servers_reply>(x, merge);
      },
      [&state](actors_request& x) { return state.actors(x); },
      [&state](cluster_request& x) {
        return x.confirmed ? state.to_leader<cluster_status>(*x.confirmed, x, effect::none)
                           : state.here<cluster_status>(x);
      },
      [&state](transfer_request& x) { return state.to_leader<group_status>(x.partition, x, effect::once); }),
    handle_all<task_requests>(to_task), handle_all<control_requests>(to_control),
    handle_all<worker_requests>(to_worker), handle_all<local_requests>(here),
    handle_requests(
      [&state](mirror_request& x) { return state.to_leader<mirror_reply>(x.partition, x, effect::repeatable); },
      [&state](statuses_request& x) { return state.to_leader<statuses_reply>(x.partition, x, effect::none); },
      [&state](receipts_request& x) { return state.to_leader<submit_reply>(x.partition, x, effect::none); },
      [&state](series_parts_request& x) { return state.here<series_parts_reply>(x); },
      // The series keeper retries by itself.
      [&state](store_series_request& x) {
        return state.to_leader<store_series_reply>(control_partition, x, effect::once);
      },
      [&state](put_edge_document_request& x) {
        return state.to_leader<edge_receipt>(control_partition, x, effect::once);
      },
      // The session of the edge node retries these.
      [&state](edge_run_request& x) { return state.to_leader<edge_receipt>(control_partition, x, effect::once); },
      [&state](edge_watch_request& x) { return state.to_leader<watch_orders>(control_partition, x, effect::once); },
      [&state](edge_slots_request& x) { return state.to_leader<edge_receipt>(control_partition, x, effect::once); }),
    handle_others(
      [&state](caf::join_atom, partition_id partition, const caf::strong_actor_ptr& own) {
        state.connect(partition, caf::actor_cast<partition_gateway_actor>(own));
      },
      [&state](caf::connect_atom, const caf::strong_actor_ptr& sessions) {
        state.set_sessions(caf::actor_cast<caf::actor>(sessions));
      },
      [&state](const disk_report& x) { state.set_disk(x); }, [&state](const leader_report& x) { state.set_leader(x); },
      [&state](const peer_report& x) { state.set_peer(x); }, [&state](caf::tick_atom) { state.tick(); }));
}

router_interface spawn_router(caf::actor_system& system, router_options options) {
  return system.spawn(router, std::move(options));
}

} // namespace overwatch
