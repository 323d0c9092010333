#include "actors/front/gateway.hpp"

#include "actors/state/documents/live_settings.hpp"
#include "actors/front/actor_probe.hpp"
#include "actors/front/gateway_requests.hpp"
#include "actors/front/request_handlers.hpp"
#include "actors/state/values/shared_limit.hpp"
#include "actors/state/values/submission_rules.hpp"

namespace overwatch {

namespace {

// What a singleton refuses is refused for what is there or is not.
template <class Owner, class Request>
auto pass_to_singleton(gateway_state& state, const Owner& owner, Request& x) {
  if constexpr (requires { state.gates.pass(x); })
    return state.gates.pass(std::move(x));
  else
    return state.context.read(owner, std::move(x));
}

} // namespace

void gateway_state::connect(gateway_links links) {
  auto other_journal = links.journal != context.links.journal;
  context.links = std::move(links);
  if (const auto& configured = context.links.configured) {
    context.options.settings = *configured;
    context.options.max_concurrent_tasks = max_concurrent_setting.in(*configured).value();
  }
  if (other_journal) // it keeps its listeners for good
    context.self->send(context.links.journal, caf::subscribe_atom::value,
                       caf::actor_cast<caf::strong_actor_ptr>(context.self));
}

answer<submit_reply> gateway_state::generate(generate_request x) {
  if (auto fault = intake.cannot_take(0, 0))
    return make_error(fault);
  return context.ask(context.links.generator, std::move(x));
}

answer<store_series_reply> gateway_state::store_series(store_series_request x) {
  if (auto fault = intake.cannot_take(0, 0))
    co_return make_error(fault);
  co_await context.change(std::move(x.changes));
  co_return store_series_reply{};
}

answer<limit_page> gateway_state::change_limit(change_limit_request x) {
  const auto reason = reason_of_limit(x.kind, x.key);
  co_await context.change(x);
  const auto page = co_await context.ask(context.links.replica, limits_request{reason, {}, 1});
  const auto is_listed = !page.limits.empty() && page.limits.front().key == x.key;
  co_return limit_page{{is_listed ? page.limits.front() : record_of_limit(reason)}};
}

answer<rollout_record> gateway_state::create_rollout(create_rollout_request x) {
  if (auto fault = intake.cannot_take(0, 0))
    return make_error(fault);
  if (auto fault = context.check_task(x.definition.task))
    return make_error(fault);
  return gates.pass(std::move(x));
}

// -- the actor -----------------------------------------------------------------

gateway_state::interface::behavior_type gateway(gateway_state::pointer self, gateway_options options) {
  auto& state = self->state;
  auto& context = state.context;
  context.set_up(self, std::move(options));
  state.intake.set_up();
  auto by_gates = [&state](auto& x, auto) { return pass_to_singleton(state, state.context.links.gates, x); };
  auto by_health = [&state](auto& x, auto) { return pass_to_singleton(state, state.context.links.health, x); };
  auto by_generator = [&state](auto& x, auto) { return pass_to_singleton(state, state.context.links.generator, x); };
  auto by_sessions = [&context](auto& x, auto) {
    const auto patience = patience_of(x);
    return context.ask(context.links.sessions, std::move(x), patience);
  };
  return behavior_of<gateway_state::interface::behavior_type>(
    handle_requests(
      [&state](submit_request& x) { return state.intake.submit(x); },
      [&state](import_request& x) { return state.imports.import(std::move(x)); },
      [&context](const get_request& x) { return context.read(context.links.replica, x, x.level); },
      [&state](const log_request& x) { return state.partition.log(x); },
      [&state](const output_request& x) { return state.partition.output(x); },
      [&state](const get_snapshot_request& x) { return state.partition.snapshot(x); },
      [&context](const task_statuses_request& x) { return context.read(context.links.replica, x); },
      [&state](const list_request& x) { return state.partition.list(x); },
      [&state](const failures_request& x) { return state.partition.failures(x); },
      [&state](const search_tasks_request& x) { return state.partition.list(x); },
      [&state](const search_failures_request& x) { return state.partition.failures(x); },
      [&state](const retry_task_request& x) { return state.retries.retry(x); },
      [&state](const type_health_request& x) { return state.partition.type_health(x); },
      [&state](const worker_versions_request& x) { return state.versions.list(x); },
      [&context](const stats_request& x) { return context.read(context.links.replica, x, x.level); },
      [&state](const status_request&) { return state.node.status(); },
      [&state](const pools_request&) { return state.node.pools(); },
      [&state](const workers_request&) { return state.node.workers(); },
      [&state](const subsystems_request&) { return state.node.subsystems(); },
      [&context](const series_request& x) { return context.ask(context.links.watcher, x); },
      [&state](const dispatch_request& x) { return state.settings.dispatch(x); },
      [&context](const test_receiver_request& x) { return context.ask(context.links.notifier, x); },
      [&context](const receiver_files_request& x) { return context.ask(context.links.notifier, x); },
      [&state](const lag_request&) { return state.cluster.lag(); },
      [&state](const command_servers_request& x) { return state.node.command_servers(x); },
      [&context](const actors_request& x) {
        const auto probe = spawn_actor_probe(context.self->system(), context.options.status.node);
        return context.ask(probe, x);
      },
      [&state](const cluster_request& x) { return state.cluster.status(x); },
      [&context](const transfer_request& x) { return context.ask(context.links.replica, x); },
      // task_requests
      [&context](const wait_request& x) {
        return context.read(context.links.replica, x, consistency::current, x.limit);
      },
      [&state](const cancel_request& x) {
        return state.partition.change(cancel_command{x.id, x.reason}, x.id);
      },
      [&state](const retry_request& x) { return state.retries.retry(retry_task_request{x.id}); },
      [&state](const delayed_retry_request& x) { return state.retries.retry(x); },
      [&state](const remove_request& x) { return state.partition.remove(x); },
      [&state](const why_request& x) { return state.gates.explain(x); },
      [&state](const patch_request& x) {
        return state.partition.change(patch_command{x.id, x.importance, x.scheduled_at, x.deadline, x.tags}, x.id);
      },
      [&state](const approve_request& x) { return state.partition.approve(x); },
      [&state](const rollback_request& x) { return state.partition.roll_back(x); },
      [&state](const give_up_undo_request& x) { return state.partition.change(x, x.id); },
      [&state](const run_now_request& x) { return state.partition.change(x, x.id); },
      [&state](const unpin_request& x) { return state.partition.change(x, x.id); },
      [&state](drive_request& x) { return state.driving.drive(std::move(x)); },
      [&state](write_steps_request& x) { return state.steps.write(x); },
      [&context](const steps_request& x) { return context.read(context.links.replica, x); },
      [&state](signal_request& x) { return state.steps.signal(x); },
      [&context](const values_request& x) {
        return context.read(context.links.replica, x, consistency::current, x.wait);
      },
      // cluster_requests
      [&state](submit_workflow_request& x) { return state.workflows.submit(std::move(x)); },
      [&context](const get_workflow_request& x) { return context.read(context.links.replica, x, x.level); },
      [&state](const cancel_workflow_request& x) { return state.workflows.cancel(x); },
      [&state](const retry_workflow_request& x) { return state.retries.retry(x); },
      [&context](const list_workflows_request& x) { return context.read(context.links.replica, x, x.level); },
      [&state](const get_key_request& x) { return state.keys.get(x); },
      [&state](put_key_request& x) { return state.keys.put(std::move(x)); },
      [&state](const remove_key_request& x) { return state.keys.remove(x); },
      [&state](const list_keys_request& x) { return state.keys.list(x); },
      [&context](const limits_request& x) { return context.read(context.links.replica, x); },
      [&state](const change_limit_request& x) { return state.change_limit(x); },
      [&state](const pause_tenant_request& x) { return state.tenants.pause(x); },
      [&state](const paused_tenants_request& x) { return state.tenants.list(x); },
      [&state](const retire_version_request& x) { return state.versions.retire(x); },
      [&state](const drain_worker_request& x) { return state.versions.drain(x); },
      [&state](declare_request& x) { return state.versions.declare(std::move(x)); },
      [&state](const settings_request& x) { return state.settings.settings(x); },
      [&state](const generate_request& x) { return state.generate(x); },
      [&context](const resources_request& x) { return context.ask(context.links.scheduler, x); },
      [&state](const add_node_request& x) { return state.cluster.add(x); },
      [&state](const remove_node_request& x) { return state.cluster.remove(x); },
      [&state](const drain_node_request& x) { return state.cluster.drain(x); }),
    handle_all<gate_requests>(by_gates), handle_all<schedule_requests>(by_generator),
    handle_all<rule_requests>(by_generator), handle_all<health_requests>(by_health),
    handle_requests(
      // access_requests
      [&state](const access_request&) { return state.access.list(); },
      [&state](create_access_key_request& x) { return state.access.create(std::move(x)); },
      [&state](const revoke_access_key_request& x) { return state.access.revoke(x); },
      [&state](const set_access_mode_request& x) { return state.access.set_mode(x); },
      // edge_requests
      [&state](const edges_request& x) { return state.edges.list(x); },
      [&state](const create_join_token_request& x) { return state.edges.create_token(x); },
      [&state](const change_edge_request& x) { return state.edges.change(x); },
      [&state](const remove_edge_request& x) { return state.edges.remove(x); },
      // join_token_requests
      [&state](const join_tokens_request& x) { return state.edges.list_tokens(x); },
      [&state](const revoke_join_token_request& x) { return state.edges.revoke_token(x); },
      // rollout_requests
      [&state](create_rollout_request& x) { return state.create_rollout(std::move(x)); },
      [&context](const rollout_request& x) { return context.read(context.links.rollouts, x); },
      [&context](const rollouts_request& x) { return context.read(context.links.rollouts, x); },
      [&context](const control_rollout_request& x) { return context.read(context.links.rollouts, x); }),
    handle_all<worker_requests>(by_sessions),
    handle_requests(
      // local_requests
      [&context](const event_request& x) { return context.ask(context.links.events, x, x.wait); },
      [&state](const metrics_request& x) { return x.only_runnable ? state.node.runnable() : state.node.metrics(); },
      [&context](const register_worker_request& x) { return context.ask(context.links.sessions, x); },
      [&context](const register_for_subsystems_request& x) { return context.ask(context.links.sessions, x); },
      [&context](const attach_request& x) { return context.ask(context.links.sessions, x); },
      [&context](const try_monitor_request& x) { return context.ask(context.links.watcher, x); },
      [&context](const try_receiver_request& x) { return context.ask(context.links.notifier, x); },
      // Of other partitions, and of the node.
      [&state](mirror_request& x) { return state.partition.mirror(std::move(x)); },
      [&state](const statuses_request& x) { return state.partition.statuses(x); },
      [&context](const receipts_request& x) { return context.read(context.links.replica, x); },
      [&context](const series_parts_request& x) { return context.ask(context.links.watcher, x); },
      [&state](store_series_request& x) { return state.store_series(std::move(x)); },
      [&state](put_edge_document_request& x) { return state.edges.put(std::move(x)); },
      [&state](edge_run_request& x) { return state.runs.store(std::move(x)); },
      [&context](const edge_watch_request& x) { return context.ask(context.links.health, x); },
      [&context](const edge_slots_request& x) { return context.ask(context.links.generator, x); }),
    handle_others(
      [&state](gateway_links& x) { state.connect(std::move(x)); },
      [&context](const disk_report& x) { context.disk = x; }, [&context](caf::leave_atom) { context.leaving = true; },
      [&context](caf::tick_atom) { context.end_pause(); }, [&state](caf::update_atom) { state.intake.end_overdue(); }));
}

gateway_interface spawn_gateway(caf::actor_system& system, gateway_options options) {
  return system.spawn(gateway, std::move(options));
}

} // namespace overwatch
